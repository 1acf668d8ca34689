# The server that kubectl and the Python client are tried on by `make test-streams`.
if(NOT DYNAMOD_UNIT_TESTS)
  return()
endif()

add_executable(streams_server EXCLUDE_FROM_ALL host_pods.cc host_session.cc server.cc)
target_include_directories(streams_server PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(streams_server PRIVATE dynamod_local_apiserver dynamod_kube_client dynamod_testing util)
target_precompile_headers(streams_server REUSE_FROM dynamod_pch)
