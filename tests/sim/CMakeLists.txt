# Whole-system simulation of the operator in one thread, in virtual time, from seeds. See docs/internals/simulation.md.
if(NOT TARGET GTest::gmock_main)
  return()
endif()

add_executable(sim_test
  invariants.cc model_cluster.cc played_nodes.cc pod_reporter.cc seeds.cc sim_operator.cc sim_test.cc watched_worker.cc
  api_trouble_test.cc conflict_test.cc deletion_test.cc everyday_test.cc gate_test.cc kill_test.cc leaders_test.cc update_test.cc
  history_test.cc idle_models_test.cc newcomers_test.cc placement_test.cc scripted_agent.cc serving_facts_test.cc source_terms_test.cc status_scale_test.cc worker_trouble_test.cc)
target_include_directories(sim_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(sim_test PRIVATE dynamod_controllers_graph dynamod_controllers_model dynamod_testing GTest::gmock_main)
dynamod_compile(sim_test)
# This long test program runs in shards, which start early, so that no processor is idle at the end.
foreach(shard RANGE 3)
  add_test(NAME sim/operator/${shard} COMMAND sim_test)
  set_tests_properties(sim/operator/${shard} PROPERTIES
    TIMEOUT 2700 COST 100 ENVIRONMENT "GTEST_TOTAL_SHARDS=4;GTEST_SHARD_INDEX=${shard}")
  dynamod_core_test(sim_test sim/operator/${shard})
endforeach()

add_subdirectory(agent)
add_subdirectory(gateway)
add_subdirectory(graph)
add_subdirectory(oracle)
add_subdirectory(versions)
add_subdirectory(weights)

set(programs sim_test agent_sim_test gateway_sim_test graph_sim_test oracle_sim_test weights_sim_test)
add_custom_target(simulations)
add_dependencies(simulations ${programs} versions_sim)

# `make test-sim-short` runs three seeds of the workloads in which the seed decides most, and of those that cost little.
function(dynamod_short_simulation program filter)
  add_test(NAME short/${program} CONFIGURATIONS short COMMAND ${program} --gtest_brief=1 --gtest_filter=${filter})
  set_tests_properties(short/${program} PROPERTIES TIMEOUT 2700 ENVIRONMENT DYNAMOD_SIM_SEEDS=3)
endfunction()
dynamod_short_simulation(sim_test "*/EverydaySim.*:*/UpdateSim.*:*/GateSim.*:*/ServingFactsSim.*:*.KilledAtRandomMoments*")
dynamod_short_simulation(agent_sim_test "*")
dynamod_short_simulation(gateway_sim_test "*ActionsSim.*:*/CanarySim.*:*/ChaosSim.*:*/EditSim.*")
dynamod_short_simulation(graph_sim_test "*/RandomDaysSim.*:*.FirstRequestsThroughTwoGateways*:*.OverwrittenFilesRollOut*")
dynamod_short_simulation(oracle_sim_test "Seeds/*")
dynamod_short_simulation(weights_sim_test "*ColdFleet*:*ColdWorkers*")

# The release build has these programs only for `make test-sim`, which sets the number of seeds.
if(NOT DYNAMOD_UNIT_TESTS)
  foreach(program ${programs})
    set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
    foreach(shard RANGE 7)
      add_test(NAME seeds/${program}/${shard} COMMAND ${program} --gtest_brief=1)
      set_tests_properties(seeds/${program}/${shard} PROPERTIES
        TIMEOUT 14400 ENVIRONMENT "GTEST_TOTAL_SHARDS=8;GTEST_SHARD_INDEX=${shard}")
    endforeach()
  endforeach()
endif()
