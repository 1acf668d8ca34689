dynamod_layer(gateway/routing
  USES base protocol/lora protocol/placement
  SOURCES
    affinity_index.cc balancer.cc breaker.cc choice.cc fleet_health.cc fleet_view.cc held_versions.cc moves.cc work_estimates.cc
    worker_sets.cc
  TESTS affinity_index_test.cc balancer_test.cc breaker_test.cc choice_test.cc fleet_view_test.cc moves_test.cc)
target_compile_options(dynamod_gateway_routing PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
