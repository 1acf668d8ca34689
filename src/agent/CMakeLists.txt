dynamod_layer(agent
  USES adapter agent/engine base http protocol/engines protocol/inference protocol/lora protocol/placement
    protocol/telemetry protocol/weights protocol/worker
  SOURCES
    carrier/answer.cc carrier/background_responses.cc carrier/carrier.cc carrier/client_port.cc carrier/engine_pages.cc carrier/faults.cc
    carrier/rules.cc carrier/stage_reporter.cc carrier/wait_record.cc mock_answers.cc
    adapter_record.cc adapters.cc answers.cc effects.cc engine_watch.cc journal.cc journal_file.cc
    lora_server.cc mock_completions.cc record_views.cc storage.cc base_config.cc
    agent.cc lease.cc slot_report.cc
    copies/copy_index.cc copies/demand_names.cc copies/engine_names.cc copies/engine_slots.cc copies/engine_slots_demand.cc
    copies/engine_slots_list.cc copies/eviction.cc copies/lifecycle.cc copies/resident_table.cc
    copies/work_tracker.cc
    demand/demand_loader.cc demand/drain.cc demand/holdings_feed.cc demand/leases.cc demand/load_line.cc demand/placement_server.cc
    fetch/cache_keeper.cc fetch/failure_log.cc fetch/fetcher.cc fetch/file_holds.cc fetch/room_wait.cc
    group/group_cache.cc group/group_engine.cc group/group_follower.cc group/group_leader.cc group/members.cc group/sync_api.cc
    progress/engine_checks.cc progress/engine_reporter.cc progress/judge.cc progress/progress_monitor.cc progress/watched_transport.cc
    queue/admission.cc queue/waiting_requests.cc
    weights/hub_cache.cc weights/weights_keeper.cc weights/weights_server.cc
  TESTS adapter_record_test.cc agent_test.cc answers_test.cc engine_trouble_test.cc journal_test.cc mock_completions_test.cc
    base_config_test.cc slot_report_test.cc carrier/carrier_test.cc carrier/client_port_test.cc carrier/stage_reporter_test.cc fetch/fetch_test.cc fetch/cache_keeper_test.cc group/group_test.cc
    copies/copies_test.cc copies/lifecycle_test.cc demand/churn_test.cc demand/demand_test.cc demand/names_test.cc demand/placement_server_test.cc
    demand/drain_test.cc demand/terms_test.cc demand/replacement_test.cc demand/canary_test.cc demand/work_test.cc
    progress/judge_test.cc progress/progress_monitor_test.cc
    demand/busy_slots_test.cc demand/sweep_test.cc demand/turns_test.cc queue/admission_test.cc
  TEST_USES testing)
