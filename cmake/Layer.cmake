# dynamod_layer(<name>
#   USES <layers>       the layers it may include; tests/tidy compares this with the includes
#   LIBRARIES <targets> libraries from outside that its sources need
#   SOURCES <files>     its .cc files, by name
#   TESTS <files>       its *_test.cc files
#   TEST_USES <layers>  what only the tests need (mostly `testing`)
#   TEST_LIBRARIES <targets>  libraries from outside that only the tests need
# )
# Makes the library dynamod_<name> and the test program <name>_test.
function(dynamod_layer name)
  cmake_parse_arguments(L "" "" "USES;LIBRARIES;SOURCES;TESTS;TEST_USES;TEST_LIBRARIES" ${ARGN})
  string(REPLACE "/" "_" target ${name})
  add_library(dynamod_${target} ${L_SOURCES})
  target_include_directories(dynamod_${target} PUBLIC ${CMAKE_SOURCE_DIR}/src)
  target_link_libraries(dynamod_${target} PUBLIC dynamod_common ${L_LIBRARIES})
  foreach(used ${L_USES})
    string(REPLACE "/" "_" used ${used})
    target_link_libraries(dynamod_${target} PUBLIC dynamod_${used})
  endforeach()
  dynamod_compile(dynamod_${target})

  if(NOT DYNAMOD_UNIT_TESTS OR NOT L_TESTS)
    return()
  endif()
  add_executable(${target}_test ${L_TESTS})
  target_link_libraries(${target}_test PRIVATE dynamod_${target} GTest::gmock_main ${L_TEST_LIBRARIES})
  foreach(used ${L_TEST_USES})
    string(REPLACE "/" "_" used ${used})
    target_link_libraries(${target}_test PRIVATE dynamod_${used})
  endforeach()
  dynamod_compile(${target}_test)
  add_test(NAME ${name} COMMAND ${target}_test WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES TIMEOUT 900)
  if(NOT name MATCHES "^local/|^cli$")
    dynamod_core_test(${target}_test ${name})
  endif()
endfunction()

# dynamod_core_test(<program> <tests>): `make test-core` builds the program and runs these tests.
add_custom_target(core_tests)
function(dynamod_core_test program)
  add_dependencies(core_tests ${program})
  set_tests_properties(${ARGN} PROPERTIES LABELS core)
endfunction()

# dynamod_compile(<target>): with the precompiled header, and several sources as one where they get along, which halves the
# time to build. "redefinition of" a name that is local to another source: run cmake again.
function(dynamod_compile target)
  target_precompile_headers(${target} REUSE_FROM dynamod_pch)
  set_target_properties(${target} PROPERTIES DEFINE_SYMBOL "")  # the header's macros are those of all
  if(DYNAMOD_UNITS)
    get_target_property(sources ${target} SOURCES)
    execute_process(COMMAND ${Python_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/units.py ${sources}
                    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} OUTPUT_VARIABLE units COMMAND_ERROR_IS_FATAL ANY)
    foreach(source unit IN ZIP_LISTS sources units)
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${target}_${unit})
    endforeach()
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  endif()
endfunction()
