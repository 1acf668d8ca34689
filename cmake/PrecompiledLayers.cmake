# Adds pch_layers.h to the precompiled header. Like a unity group it hides missing includes, so one option turns off both.
if(NOT DYNAMOD_UNITS)
  return()
endif()
target_precompile_headers(dynamod_pch PRIVATE ${CMAKE_CURRENT_LIST_DIR}/pch_layers.h)

# Without optimisation, every object would get its own copy of each inline function and template that it calls.
# With Clang's -fpch-codegen, those of the precompiled header are compiled once, into the library dynamod_pch.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug" OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  return()
endif()
list(APPEND CMAKE_CXX_COMPILE_OPTIONS_CREATE_PCH -fpch-codegen)
# Unoptimised, that library takes half of the tests' time, so it alone is optimised. The sanitizers still apply to it. The
# header was precompiled without -O1, which Clang would refuse.
set_source_files_properties(pch.cc PROPERTIES COMPILE_OPTIONS "-Xclang;-building-pch-with-obj;-O1;-Xclang;-fno-validate-pch")
if(NOT BUILD_SHARED_LIBS)
  # Some of its functions that nothing calls refer to symbols that libstdc++ does not export.
  target_link_options(dynamod_common INTERFACE -Wl,--gc-sections)
endif()
target_link_options(dynamod_pch PRIVATE -Wl,-Bsymbolic-functions)
# That library then refers to the layers of pch_layers.h, so every program needs them.
target_link_libraries(dynamod_common INTERFACE
  $<LINK_ONLY:$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:dynamod_kube_runtime>>)
# It also holds inline functions that nothing calls, with symbols that conda-forge's GoogleTest and Boost.JSON do not export.
foreach(symbol ${DYNAMOD_UNEXPORTED_SYMBOLS})
  target_link_options(dynamod_pch PRIVATE -Wl,--defsym=${symbol}=0)
endforeach()
