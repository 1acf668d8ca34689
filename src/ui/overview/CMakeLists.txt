dynamod_layer(ui/overview
  USES base kinds kinds/worker kube protocol/telemetry ui ui/view
  SOURCES add_progress.cc live_screen.cc activity_text.cc overview_document.cc status_table.cc status_text.cc top_text.cc
    model_list.cc model_set_wait.cc weights_text.cc
  TESTS add_progress_test.cc model_list_test.cc model_set_wait_test.cc
    status_text_test.cc top_text_test.cc weights_text_test.cc)
