# Compiler, warnings, sanitizers, linker and cache: the same for every target.
option(DYNAMOD_LTO "Link-time optimisation (ThinLTO)" OFF)
option(DYNAMOD_UNIT_TESTS "Build the unit tests of each layer" ON)
option(DYNAMOD_FUZZ "Build the libFuzzer targets" OFF)
option(DYNAMOD_UNITS "Compile several sources as one" ON)
set(DYNAMOD_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them")
if(NOT DYNAMOD_PYTHON)
  set(DYNAMOD_PYTHON /usr/bin/python3)
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -gline-tables-only")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -gline-tables-only")

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror -fno-omit-frame-pointer)
# One precompiled header for all layers: no time stamp in it, so that ccache can keep it.
add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
# Assertions name their source file. In a release, that must not reveal where it was built.
add_compile_options($<$<CONFIG:Release>:-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=>)
# char is unsigned on Arm. The code is written and tested with a signed one.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-fsigned-char)
endif()

# With shared libraries (builds for tests) a change links one of them again, not fifty programs. All is compiled alike, for
# the sake of the one precompiled header.
if(BUILD_SHARED_LIBS)
  add_compile_options(-fPIC)
  set(CMAKE_CXX_COMPILE_OPTIONS_PIC "")
  set(CMAKE_BUILD_RPATH_USE_ORIGIN ON)
  set(CMAKE_LINK_DEPENDS_NO_SHARED ON)
endif()

if(DYNAMOD_SANITIZE)
  add_compile_options(-fsanitize=${DYNAMOD_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${DYNAMOD_SANITIZE})
  # These two look at every single access, for a tenth of the time to build. What is read or written through a null
  # pointer ends in ASan's report without them, and the fuzzers' build has both.
  if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    add_compile_options(-fno-sanitize=null,alignment)
  endif()
endif()
if(DYNAMOD_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(DYNAMOD_LTO)
  add_compile_options(-flto=thin)
  add_link_options(-flto=thin -Wl,--thinlto-cache-dir=${CMAKE_BINARY_DIR}/lto)  # linking again takes seconds
  # Archives without an index: lld needs none, and an llvm-ar of another version cannot read our bitcode to make one.
  set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcS <TARGET> <LINK_FLAGS> <OBJECTS>")
  set(CMAKE_CXX_ARCHIVE_APPEND "<CMAKE_AR> qS <TARGET> <LINK_FLAGS> <OBJECTS>")
  set(CMAKE_CXX_ARCHIVE_FINISH "")
endif()

# mold is the faster linker, lld the one that knows Clang's LTO. A toolchain file may name its own.
find_program(DYNAMOD_MOLD mold)
if(DYNAMOD_LINKER)
  add_link_options(-fuse-ld=${DYNAMOD_LINKER})
elseif(DYNAMOD_MOLD AND NOT DYNAMOD_LTO)
  add_link_options(-fuse-ld=mold)
else()
  add_link_options(-fuse-ld=lld-19)
endif()

# The compiler takes a tenth less time with memory in huge pages, which its own malloc does not ask for.
set(launcher ${CMAKE_COMMAND} -E env)
find_library(DYNAMOD_JEMALLOC NAMES libjemalloc.so.2)
if(DYNAMOD_JEMALLOC AND NOT CMAKE_CROSSCOMPILING)  # there, the library that is found is the target's
  list(APPEND launcher LD_PRELOAD=${DYNAMOD_JEMALLOC} MALLOC_CONF=thp:always,dirty_decay_ms:-1,muzzy_decay_ms:-1)
endif()
find_program(DYNAMOD_CCACHE ccache)
if(DYNAMOD_CCACHE)
  list(APPEND launcher CCACHE_SLOPPINESS=pch_defines,time_macros ${DYNAMOD_CCACHE})
endif()
set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
