# dynamod: one binary, one folder a layer, one CMake function for each layer (cmake/Layer.cmake).
cmake_minimum_required(VERSION 4.4)
project(dynamod VERSION 0.6.0 LANGUAGES C CXX)

if(NOT (CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 16) AND
   NOT (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 22))
  message(FATAL_ERROR "dynamod needs GCC 16 or Clang 22, and ${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}: "
                      "put one of them on PATH, run make clean, and build again")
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
