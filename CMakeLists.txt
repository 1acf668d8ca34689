# dynamod: one binary, one folder a layer, one CMake function for each layer (cmake/Layer.cmake).
cmake_minimum_required(VERSION 3.25)
project(dynamod VERSION 0.5.0 LANGUAGES C CXX)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "dynamod needs Clang 19 (GCC 12 miscompiles its coroutines without a warning): "
                      "apt-get install clang-19, then cmake --preset dev")
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Toolchain)
include(Libraries)
include(Layer)

enable_testing()
add_subdirectory(src)
include(SingleProgram)
add_subdirectory(tests)
add_subdirectory(bench)
include(Install)
