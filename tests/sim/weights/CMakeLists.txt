# Cold fleets that fetch a base model: the real operator, and real agents' stores on temporary directories.
add_executable(weights_sim_test
  ../invariants.cc ../model_cluster.cc ../played_nodes.cc ../pod_reporter.cc ../seeds.cc ../sim_operator.cc
  ../watched_worker.cc cold_fleet.cc cold_fleet_test.cc pin_test.cc)
target_include_directories(weights_sim_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(weights_sim_test PRIVATE dynamod_agent dynamod_controllers_graph dynamod_controllers_model dynamod_testing GTest::gmock_main)
dynamod_compile(weights_sim_test)
add_test(NAME sim/weights COMMAND weights_sim_test)
set_tests_properties(sim/weights PROPERTIES TIMEOUT 2700 COST 50)
dynamod_core_test(weights_sim_test sim/weights)
