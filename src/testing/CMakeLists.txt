dynamod_layer(testing
  USES base http kube local/apiserver/store protocol/lora protocol/worker
  SOURCES
    fake_pods.cc fake_worker.cc fake_worker_text.cc pipe_stream.cc raw_server.cc real_loop.cc scripted_answers.cc
    scripted_api.cc scripted_json.cc scripted_store.cc scripted_watch.cc short_yaml.cc sim_journal.cc sim_loop.cc
    sim_net.cc
  TESTS fake_worker_test.cc scripted_api_test.cc scripted_json_test.cc sim_net_test.cc)
