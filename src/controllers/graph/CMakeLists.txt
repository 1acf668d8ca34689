dynamod_layer(controllers/graph
  USES base http kinds kinds/worker kube kube/client kube/runtime protocol/engines protocol/lora protocol/placement protocol/weights protocol/worker
  SOURCES
    adapter_controller.cc caches.cc component_controller.cc graph_controller.cc graph_operator.cc names.cc
    admission/admission_plan.cc admission/dry_run.cc admission/field_names.cc admission/pod_rules.cc
    apply/applier.cc apply/children.cc apply/documents.cc apply/past.cc apply/pod_upkeep.cc apply/restart.cc
    apply/upkeep.cc render/accounts.cc render/agent_sidecar.cc render/container.cc render/engine.cc render/env.cc
    render/labels.cc render/pod_parts.cc render/pod_template.cc render/pull_secrets.cc
    render/render_component.cc render/render_graph.cc render/volumes.cc render/wanted.cc status/managed_pods.cc
    status/pod_trouble.cc status/report_component.cc status/report_graph.cc status/rolling_update.cc status/tally.cc
    injection/agent_access.cc injection/engine_flags.cc injection/engine_keys.cc
    injection/agent_role.cc injection/dynamo_port.cc injection/slot_flags.cc
    injection/parallel_settings.cc injection/trace_variables.cc injection/worker_drain.cc injection/planned_stop.cc
    injection/agent_auth.cc injection/engine_loopback.cc injection/engine_probes.cc injection/port_takeover.cc
    injection/agent_resources.cc injection/cache_volume.cc
    generations/compatibility.cc generations/edit_review.cc generations/generation_plan.cc generations/observed_workers.cc
    generations/pacing.cc generations/suffix.cc injection/data_mounts.cc
    generations/frontend_evidence.cc generations/handover.cc generations/update_plan.cc generations/updated_role.cc
    idle/demand_watch.cc idle/idle_gauges.cc idle/idle_plan.cc idle/idle_step.cc idle/role_start.cc status/update_report.cc
    multinode/group_pod.cc multinode/group_templates.cc multinode/launch_plan.cc multinode/parallelism.cc
    gateway/gateway_applier.cc gateway/gateway_args.cc gateway/dynamo_gateway.cc gateway/gateway_plan.cc gateway/render_gateway.cc
    render/disruption_budget.cc render/dynamo_settings.cc status/outdated_pods.cc
    apply/extensions.cc picker/endpoint_picker.cc workload/leader_worker_set.cc workload/workload.cc
    weights/base_weights_change.cc weights/weights_choice.cc weights/weights_engine.cc weights/weights_pod.cc weights/weights_rollout.cc
    idle/idle_review.cc gateway/frontend_guard.cc generations/overlap.cc injection/default_agent.cc
  TESTS
    injection/injection_test.cc gateway/gateway_applier_test.cc gateway/render_gateway_test.cc
    graph_operator_test.cc operator_fixture.cc apply/documents_test.cc apply/restart_test.cc apply/upkeep_test.cc
    render/dynamo_objects_test.cc render/engine_test.cc render/render_fixture.cc render/render_property_test.cc
    render/render_test.cc status/report_test.cc admission/dry_run_test.cc render/completion_test.cc
    generations/edit_review_test.cc generations/generations_test.cc generations/pacing_test.cc generations/update_plan_test.cc injection/data_mounts_test.cc
    admission/pod_rules_test.cc injection/platform_test.cc injection/planned_stop_test.cc
    multinode/group_templates_test.cc multinode/real_shell_test.cc
    workload/workload_test.cc render/dynamo_settings_test.cc day_two_test.cc weights/weights_test.cc weights/base_weights_change_test.cc
    idle/idle_review_test.cc gateway/frontend_guard_test.cc injection/default_agent_test.cc
    idle/demand_watch_test.cc idle/idle_step_test.cc idle/role_start_test.cc
  TEST_USES local/apiserver testing
  TEST_LIBRARIES rapidcheck)
