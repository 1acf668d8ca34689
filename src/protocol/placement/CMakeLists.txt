dynamod_layer(protocol/placement
  USES base http protocol/lora
  LIBRARIES xxHash::headers
  SOURCES drain_request.cc holdings.cc peers.cc prompt.cc recent_keys.cc rendezvous.cc speeds.cc version.cc work_meter.cc
    refusal.cc retention.cc stage.cc window_shares.cc
    queue/admission_window.cc queue/answer_times.cc queue/batch_cap.cc queue/departures.cc queue/engine_pace.cc queue/fair_queue.cc
    queue/fair_queue_overload.cc queue/fair_queue_slots.cc queue/pause_watch.cc
  TESTS holdings_test.cc peers_test.cc rendezvous_test.cc speeds_test.cc version_test.cc work_meter_test.cc
    refusal_test.cc retention_test.cc stage_test.cc window_shares_test.cc
    queue/admission_window_test.cc queue/departures_test.cc queue/engine_pace_test.cc queue/fair_queue_test.cc
    queue/fair_queue_load_test.cc queue/fair_queue_overload_test.cc queue/pause_watch_test.cc)
