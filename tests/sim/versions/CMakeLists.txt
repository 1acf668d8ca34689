# A simulated cluster with real caches, which tests/versions drives through standard input.
add_executable(versions_sim ../graph/deployments.cc driven_cluster.cc main.cc model_commands.cc real_disk.cc timed_bucket.cc)
target_link_libraries(versions_sim PRIVATE gateway_sim)
dynamod_compile(versions_sim)
if(NOT DYNAMOD_UNIT_TESTS)
  set_target_properties(versions_sim PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
