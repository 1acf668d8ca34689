dynamod_layer(controllers/model
  USES base kinds kinds/worker kube kube/client kube/runtime protocol/engines protocol/lora protocol/placement protocol/weights protocol/worker
  SOURCES
    state/applied.cc state/debt_record.cc state/describe.cc state/loaded_content.cc state/mode.cc state/name_owner.cc state/record.cc state/revisions.cc
    state/served_models.cc state/trial.cc state/version.cc state/versions.cc state/witness.cc
    workers/adapter_record.cc workers/demand_reports.cc workers/members.cc workers/worker_pool.cc
    workers/worker_queue.cc
    watch/caches.cc watch/policy_watch.cc
    planning/accepted.cc planning/accepted_copies.cc planning/annotation.cc planning/canary_plan.cc planning/check.cc planning/copy_rules.cc
    planning/desire.cc planning/diff.cc planning/handover.cc planning/inspect.cc planning/model_plan.cc planning/pace.cc
    planning/peers.cc planning/source_plan.cc planning/update_trial.cc planning/tracking.cc planning/trial_round.cc
    status/adapter_status.cc
    status/canary_report.cc status/degraded.cc status/endpoint_status.cc status/events.cc status/model_gauges.cc
    status/model_status.cc status/pruned_status.cc status/readiness.cc status/source_status.cc status/spares.cc
    status/status_pacing.cc status/status_size.cc status/writes.cc
    calls/follower.cc state/source_watch.cc status/gone_source.cc
    calls/frontend_lists.cc placement/generation_copies.cc planning/listing.cc
    calls/resolver.cc calls/named_digests.cc calls/retention_log.cc calls/trials.cc calls/second_copies.cc planning/second_copy.cc
    placement/copies.cc placement/fleet.cc placement/fleet_summary.cc placement/ledger.cc placement/placer.cc placement/substitutes.cc
    placement/newcomers.cc placement/placer_refresh.cc
    gate/adapter_gate.cc gate/served_adapters.cc calls/frontend_counts.cc
    weights/weights_fleet.cc weights/weights_plan.cc weights/weights_reconciler.cc
    idle/idle_bases.cc status/idle_status.cc idle/model_needs.cc
    debts.cc history_recorder.cc model_controller.cc model_operator.cc model_service.cc observer.cc
  TESTS
    state/applied_test.cc state/name_owner_test.cc state/revisions_test.cc state/served_models_test.cc
    state/witness_test.cc planning/update_test.cc
    workers/adapter_record_test.cc workers/demand_reports_test.cc workers/engine_state_test.cc workers/members_test.cc
    workers/worker_pool_test.cc workers/worker_port_test.cc workers/worker_queue_test.cc
    planning/canary_plan_test.cc planning/handover_test.cc planning/last_good_test.cc planning/peers_test.cc
    planning/plan_test.cc planning/source_plan_test.cc planning/tracking_test.cc planning/trials_test.cc
    status/adapter_status_test.cc
    status/degraded_test.cc status/model_gauges_test.cc status/pruned_status_test.cc status/report_test.cc
    status/status_pacing_test.cc status/status_size_test.cc status/writes_test.cc
    placement/copies_test.cc placement/substitutes_test.cc placement/fleet_test.cc placement/fleet_update_test.cc
    gate/adapter_gate_test.cc calls/frontend_counts_test.cc calls/second_copies_test.cc calls/named_digests_test.cc calls/resolver_test.cc
    calls/follower_test.cc state/source_watch_test.cc status/gone_source_test.cc
    idle/idle_test.cc
    debts_test.cc model_service_test.cc
  TEST_USES testing)
