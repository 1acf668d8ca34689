dynamod_layer(gateway/routing
  USES base protocol/placement
  SOURCES
    affinity_index.cc breaker.cc fleet.cc fleet_choice.cc fleet_health.cc work_estimates.cc worker_filter.cc
    worker_sets.cc
  TESTS affinity_index_test.cc breaker_test.cc fleet_choice_test.cc fleet_test.cc worker_filter_test.cc)
