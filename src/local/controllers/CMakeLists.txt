dynamod_layer(local/controllers
  USES base kube kube/client kube/runtime
  SOURCES
    caches.cc controllers.cc cron_job.cc cron_jobs.cc cron_schedule.cc daemon_set.cc daemon_sets.cc deployments.cc
    disruption_budget.cc disruption_budgets.cc endpoint_slices.cc endpoints.cc garbage_collector.cc job.cc jobs.cc
    namespace_basics.cc namespaces.cc node_watch.cc nodes.cc owned.cc owner_graph.cc placement.cc pod.cc
    pod_control.cc replica_plan.cc replica_sets.cc resources.cc revisions.cc rollout.cc rollout_sets.cc scheduler.cc
    slice_plan.cc stateful_set.cc stateful_sets.cc workloads.cc
  TESTS cluster_parts_test.cc cluster_test.cc cluster_workloads_test.cc cron_test.cc plans_test.cc rollout_test.cc
  TEST_USES local/apiserver testing)
# A whole cluster in each test, with sanitizers: long on a loaded machine.
