# Compiler, warnings, sanitizers, linker and cache: the same for every target.
option(DYNAMOD_LTO "Link-time optimisation" OFF)
option(DYNAMOD_UNIT_TESTS "Build the unit tests of each layer" ON)
option(DYNAMOD_FUZZ "Build the libFuzzer targets" OFF)
option(DYNAMOD_UNITS "Compile several sources as one" ON)
set(DYNAMOD_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them")
option(CMAKE_COMPILE_WARNING_AS_ERROR "Stop at a warning" ON)
find_package(Python 3.14 REQUIRED COMPONENTS Interpreter)
# It runs once for each target, and a version manager's shim would take longer than the script.
execute_process(COMMAND ${Python_EXECUTABLE} -c "import sys; print(sys.executable, end='')"
                OUTPUT_VARIABLE Python_EXECUTABLE COMMAND_ERROR_IS_FATAL ANY)
set(DYNAMOD_PYTHON ${CMAKE_SOURCE_DIR}/tools/python)  # it also has the packages that tests need

# GCC 16 calls its support of C++26 experimental, and the standard a draft.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")

add_compile_options(-Wall -Wextra -Wpedantic -Wconversion -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # GCC's -Wshadow also reports scoped enumerators, which hide nothing.
  add_compile_options(-Wshadow)
  # Every compiler has __COUNTER__, which Clang reports as an extension.
  add_compile_options(-Wno-c2y-extensions)
  # One precompiled header for all layers: no time stamp in it, so that ccache can keep it.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
else()
  # GCC reports a coroutine's own frame in a unity group, where it takes every source for a header.
  add_compile_options(-Wno-subobject-linkage)
  # It also reports GoogleTest's macros under an `if`, and any lookup that returns a reference for a temporary key.
  add_compile_options(-Wno-dangling-else -Wno-dangling-reference)
endif()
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
if(DYNAMOD_LTO AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
elseif(DYNAMOD_LTO)
  add_compile_options(-flto=thin)
  add_link_options(-flto=thin -Wl,--thinlto-cache-dir=${CMAKE_BINARY_DIR}/lto)  # linking again takes seconds
  # Archives without an index: lld needs none, and an llvm-ar of another version cannot read our bitcode to make one.
  set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcS <TARGET> <LINK_FLAGS> <OBJECTS>")
  set(CMAKE_CXX_ARCHIVE_APPEND "<CMAKE_AR> qS <TARGET> <LINK_FLAGS> <OBJECTS>")
  set(CMAKE_CXX_ARCHIVE_FINISH "")
endif()

# mold is the faster linker, lld the one that knows Clang's LTO, and GCC's own the one that knows GCC's.
# A toolchain file may name its own.
find_program(DYNAMOD_MOLD mold)
if(DYNAMOD_LINKER)
  add_link_options(-fuse-ld=${DYNAMOD_LINKER})
elseif(DYNAMOD_MOLD AND NOT DYNAMOD_LTO)
  add_link_options(-fuse-ld=mold)
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_link_options(-fuse-ld=lld-22)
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
