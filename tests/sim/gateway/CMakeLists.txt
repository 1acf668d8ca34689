# Gateways, agents and operators together, under traffic and faults. See docs/internals/simulation.md.
add_library(gateway_sim STATIC EXCLUDE_FROM_ALL
  ../pod_reporter.cc ../seeds.cc ../sim_operator.cc
  ailing_routes.cc batch_routes.cc batch_scheduler.cc cluster.cc dynamo_frontend.cc engine_process.cc environment.cc
  gateway_process.cc kubelets.cc models.cc pipe_net.cc source.cc status_check.cc traffic.cc worker_pod.cc)
target_include_directories(gateway_sim PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(gateway_sim PUBLIC
  dynamod_agent dynamod_agent_auth dynamod_controllers_graph dynamod_controllers_model dynamod_gateway dynamod_testing
  dynamod_ui_overview dynamod_ui_rollout GTest::gmock_main)
dynamod_compile(gateway_sim)

add_executable(gateway_sim_test
  canary_test.cc chaos_test.cc service_test.cc sick_engine_test.cc tenants_test.cc
  edits_test.cc excuses.cc guarantees.cc probes.cc random_actions_test.cc readiness_test.cc version_cluster.cc
  detours_test.cc full_slots_test.cc overload_test.cc scale_to_zero_test.cc status_test.cc
  shedding_test.cc tenant_load.cc trainer.cc)
target_link_libraries(gateway_sim_test PRIVATE gateway_sim)
dynamod_compile(gateway_sim_test)
add_test(NAME sim/gateway COMMAND gateway_sim_test)
# One seed keeps `make test` short. Run the program itself for more. It is the longest test, so it starts first.
set_tests_properties(sim/gateway PROPERTIES TIMEOUT 900 COST 200 ENVIRONMENT DYNAMOD_SIM_SEEDS=1)
dynamod_core_test(gateway_sim_test sim/gateway)
