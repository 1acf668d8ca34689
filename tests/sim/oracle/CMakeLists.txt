# Work of real size, compared with the same engines without dynamod. See docs/internals/simulation.md.
add_executable(oracle_sim_test
  ${CMAKE_SOURCE_DIR}/src/controllers/graph/render/render_fixture.cc
  bare_fleet.cc checks.cc dynamod_fleet.cc job.cc random_workload.cc stop_times.cc
  bare_fleet_test.cc oracle_test.cc random_workload_test.cc)
target_link_libraries(oracle_sim_test PRIVATE gateway_sim dynamod_controllers_graph)
dynamod_compile(oracle_sim_test)
# `make test` builds only this simulation, and leaves out the tests whose names start with sim/.
set_target_properties(oracle_sim_test PROPERTIES EXCLUDE_FROM_ALL OFF)
add_test(NAME real_size COMMAND oracle_sim_test --gtest_filter=BareFleet.*:Quick/*)
add_test(NAME sim/oracle COMMAND oracle_sim_test --gtest_filter=-BareFleet.*:Quick/*)
set_tests_properties(real_size PROPERTIES TIMEOUT 900 COST 100)
set_tests_properties(sim/oracle PROPERTIES TIMEOUT 2700 COST 150)
dynamod_core_test(oracle_sim_test real_size sim/oracle)
