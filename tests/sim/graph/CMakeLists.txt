# Folders and idling, on a graph that the real operator runs. See docs/internals/simulation.md.
add_executable(graph_sim_test
  deployments.cc graph_cluster.cc idle_rules.cc folder_test.cc idle_test.cc random_days_test.cc)
target_link_libraries(graph_sim_test PRIVATE gateway_sim)
dynamod_compile(graph_sim_test)
add_test(NAME sim/graph COMMAND graph_sim_test)
set_tests_properties(sim/graph PROPERTIES TIMEOUT 2700 COST 150 ENVIRONMENT DYNAMOD_SIM_SEEDS=1)
dynamod_core_test(graph_sim_test sim/graph)
