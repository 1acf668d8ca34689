# The agent with a simulated engine and disk. See docs/internals/simulation.md.
add_executable(agent_sim_test ../seeds.cc agent_world.cc sim_process.cc workloads_test.cc)
target_include_directories(agent_sim_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(agent_sim_test PRIVATE dynamod_agent dynamod_testing GTest::gmock_main)
dynamod_compile(agent_sim_test)
add_test(NAME sim/agent COMMAND agent_sim_test)
set_tests_properties(sim/agent PROPERTIES TIMEOUT 900)
dynamod_core_test(agent_sim_test sim/agent)
