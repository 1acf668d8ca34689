# A build with shared libraries can also link their objects into one program, single/dynamod. It starts faster, and the end-to-end
# tests can copy it to another user or into a pod. So those tests and the unit tests need only one compilation.
if(NOT BUILD_SHARED_LIBS)
  return()
endif()

add_executable(dynamod-single EXCLUDE_FROM_ALL $<TARGET_OBJECTS:dynamod> $<TARGET_OBJECTS:dynamod_pch>)
set_target_properties(dynamod-single PROPERTIES
  LINKER_LANGUAGE CXX OUTPUT_NAME dynamod RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/single)
target_link_libraries(dynamod-single PRIVATE GTest::gmock)
# Some functions of the precompiled header that nothing calls refer to symbols that libstdc++ does not export.
target_link_options(dynamod-single PRIVATE -Wl,--gc-sections)

# It gets the objects of each of our libraries that the program uses, however indirectly, and links the other libraries.
get_target_property(pending dynamod LINK_LIBRARIES)
set(seen "")
while(pending)
  list(POP_FRONT pending library)
  if(library IN_LIST seen OR library MATCHES "^\\$<LINK_ONLY:")
    continue()
  endif()
  list(APPEND seen ${library})
  if(NOT library MATCHES "^dynamod_")
    target_link_libraries(dynamod-single PRIVATE ${library})
    continue()
  endif()
  get_target_property(type ${library} TYPE)
  if(type STREQUAL "INTERFACE_LIBRARY")
    get_target_property(used ${library} INTERFACE_LINK_LIBRARIES)
  else()
    get_target_property(used ${library} LINK_LIBRARIES)
    target_sources(dynamod-single PRIVATE $<TARGET_OBJECTS:${library}>)
  endif()
  if(used)
    list(APPEND pending ${used})
  endif()
endwhile()

# kubectl finds the plugin and its completion under these names.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/single)
foreach(name kubectl-dynamo kubectl_complete-dynamo)
  file(CREATE_LINK dynamod ${CMAKE_BINARY_DIR}/single/${name} SYMBOLIC)
endforeach()
