dynamod_layer(gateway
  USES
    base gateway/routing gateway/tenants http kinds kinds/worker kube kube/client kube/runtime protocol/engines
    protocol/inference protocol/lora protocol/placement protocol/telemetry protocol/worker
  SOURCES
    agent_token.cc discovery.cc gateway.cc idle_watch.cc reloaded_files.cc router.cc
    catalogue/catalogue.cc catalogue/model.cc catalogue/version_choice.cc
    workers/assignment.cc workers/base_workers.cc workers/followers.cc workers/sick_report.cc
    workers/worker_engines.cc workers/worker_pod.cc
    requests/adapter_usage.cc requests/answer_body.cc requests/cors.cc requests/errors.cc
    requests/headers.cc requests/keep_alive.cc requests/local_callers.cc requests/model_list.cc requests/request_handler.cc requests/request_record.cc
    requests/required_digest.cc requests/stored_responses.cc requests/targets.cc requests/version_usage.cc
    publishing/agent_questions.cc publishing/cache_check.cc publishing/call.cc publishing/expiry.cc publishing/failures.cc publishing/keepers.cc
    publishing/engine_load.cc publishing/publication.cc publishing/publisher.cc publishing/sources.cc publishing/trainer_routes.cc
    folders/folder_models.cc folders/folder_target.cc folders/lookup_errors.cc folders/lookup_queue.cc
    folders/folder_reach.cc folders/source_lookups.cc
    records/activity_log.cc records/past_totals.cc records/request_summary.cc records/request_trace.cc records/timeline.cc
    attempts/agent_answer.cc attempts/agent_dispatcher.cc attempts/attempts.cc attempts/dispatcher.cc
    attempts/held_requests.cc attempts/move_watch.cc attempts/retry_policy.cc attempts/source_check.cc attempts/upstream_client.cc
    frontend/frontend_dispatcher.cc frontend/frontend_plan.cc frontend/frontend_retry.cc
    frontend/frontend_answer.cc frontend/frontend_body.cc frontend/frontend_fleet.cc frontend/frontend_upkeep.cc
    queue/gateway_queue.cc queue/queue_upkeep.cc queue/standby_window.cc
  TESTS
    agent_token_test.cc gateway_test.cc idle_watch_test.cc catalogue/catalogue_test.cc catalogue/version_choice_test.cc
    requests/adapter_usage_test.cc requests/awaited_models_test.cc requests/canary_test.cc requests/clients_test.cc
    requests/overload_test.cc requests/headers_test.cc requests/request_handler_test.cc requests/version_usage_test.cc
    requests/scale_from_zero_test.cc requests/stored_responses_test.cc requests/tenants_test.cc requests/usage_test.cc
    folders/folder_links_test.cc folders/folder_models_test.cc folders/folder_test.cc
    publishing/call_test.cc publishing/publisher_test.cc records/activity_log_test.cc records/request_trace_test.cc
    attempts/agent_answer_test.cc attempts/agent_dispatcher_test.cc attempts/held_requests_test.cc attempts/sick_workers_test.cc
    attempts/stages_test.cc attempts/detours_test.cc attempts/turns_test.cc
    frontend/frontend_dispatcher_test.cc frontend/frontend_plan_test.cc frontend/frontend_queue_test.cc frontend/frontend_retry_test.cc
    frontend/frontend_path_test.cc frontend/steering_test.cc frontend/versioned_names_test.cc queue/standby_window_test.cc queue/worker_queue_test.cc
  TEST_USES testing)
target_compile_options(dynamod_gateway PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
