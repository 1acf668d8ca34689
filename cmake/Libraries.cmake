# Everything that comes from outside, each with its reason in docs/dependencies.md.
find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(OpenSSL REQUIRED)
find_package(CURL REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(CLI11 REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED COMPONENTS core)
find_package(SQLite3 REQUIRED)
find_library(DYNAMOD_RE2 re2 REQUIRED)  # Debian 12 ships no CMake package for it
add_library(re2::re2 UNKNOWN IMPORTED)
set_target_properties(re2::re2 PROPERTIES IMPORTED_LOCATION ${DYNAMOD_RE2})
find_library(DYNAMOD_NGHTTP2 nghttp2 REQUIRED)  # nor for this one
add_library(nghttp2::nghttp2 UNKNOWN IMPORTED)
set_target_properties(nghttp2::nghttp2 PROPERTIES IMPORTED_LOCATION ${DYNAMOD_NGHTTP2})
find_library(DYNAMOD_ALLOCATOR NAMES jemalloc libjemalloc.so.2 REQUIRED)
add_library(jemalloc::jemalloc UNKNOWN IMPORTED)
set_target_properties(jemalloc::jemalloc PROPERTIES IMPORTED_LOCATION ${DYNAMOD_ALLOCATOR})
find_package(ZLIB REQUIRED)
find_package(LibArchive REQUIRED)
find_package(pugixml REQUIRED)
find_path(DYNAMOD_XXHASH xxhash.h REQUIRED)  # it is compiled in, with XXH_INLINE_ALL
add_library(xxHash::headers INTERFACE IMPORTED)
set_target_properties(xxHash::headers PROPERTIES INTERFACE_INCLUDE_DIRECTORIES ${DYNAMOD_XXHASH})
if(DYNAMOD_UNIT_TESTS)
  find_package(GTest REQUIRED)
  find_package(rapidcheck CONFIG REQUIRED)
  # Its templates use std::aligned_storage, which libstdc++ 13 and later mark as deprecated.
  set_property(TARGET rapidcheck APPEND PROPERTY INTERFACE_COMPILE_OPTIONS -Wno-deprecated-declarations)
else()
  find_package(GTest QUIET)  # for `make test-sim`
endif()

# Headers of libraries are not ours to warn about.
foreach(lib Boost::headers Boost::json fmt::fmt spdlog::spdlog yaml-cpp prometheus-cpp::core re2::re2 SQLite::SQLite3 ZLIB::ZLIB LibArchive::LibArchive pugixml::pugixml)
  if(TARGET ${lib})
    get_target_property(dirs ${lib} INTERFACE_INCLUDE_DIRECTORIES)
    if(dirs)
      set_target_properties(${lib} PROPERTIES INTERFACE_SYSTEM_INCLUDE_DIRECTORIES "${dirs}")
    endif()
  endif()
endforeach()
