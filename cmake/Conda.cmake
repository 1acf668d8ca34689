# The toolchain file for the compiler and the libraries from conda-forge, which tools/conda-toolchain puts in build/conda.
# Their C library is glibc 2.28, so the program runs on every Linux that has this version or a later one.
get_filename_component(conda ${CMAKE_CURRENT_LIST_DIR}/../build/conda ABSOLUTE)

# The preset has named the compilers.
foreach(language C CXX)
  if(CMAKE_${language}_COMPILER)  # CMake's own trial builds have only one language
    cmake_path(ABSOLUTE_PATH CMAKE_${language}_COMPILER BASE_DIRECTORY ${conda}/bin)
  endif()
endforeach()
if(CMAKE_CXX_COMPILER MATCHES "clang[^/]*$")
  set(DYNAMOD_LINKER lld)
else()
  set(DYNAMOD_LINKER bfd)
endif()
set(Python_ROOT_DIR ${conda})
foreach(tool ar ranlib strip)
  string(TOUPPER ${tool} name)
  file(GLOB path ${conda}/bin/*-conda-linux-gnu-${tool})
  set(CMAKE_${name} ${path} CACHE FILEPATH "")
endforeach()
set(CMAKE_CXX_FLAGS_INIT "-isystem ${conda}/include")
foreach(kind EXE SHARED)
  set(CMAKE_${kind}_LINKER_FLAGS_INIT "-L${conda}/lib -Wl,-rpath,${conda}/lib")
endforeach()

# No header or library of the host may be used: it would need the host's glibc.
file(GLOB sysroot ${conda}/*-conda-linux-gnu/sysroot)
set(CMAKE_PREFIX_PATH ${conda})
set(CMAKE_FIND_ROOT_PATH ${conda} ${sysroot})
foreach(kind INCLUDE LIBRARY PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()

# See PrecompiledLayers.cmake.
set(DYNAMOD_UNEXPORTED_SYMBOLS
  _ZN7testing8internal15PrintU8StringToERKNSt7__cxx1112basic_stringIDuSt11char_traitsIDuESaIDuEEEPSo
  _ZN7testing8internal7PrintToEPKDuPSo
  _ZTVN5boost4json6detail21error_code_category_tE
  _ZTVN5boost4json6detail26error_condition_category_tE)
