dynamod_layer(ui
  USES adapter base http kinds kinds/worker kube kube/client kube/runtime protocol/engines protocol/lora protocol/placement
  SOURCES
    ask.cc chat_stream.cc check_report.cc console.cc engine_names.cc model_routes.cc object_state.cc object_watch.cc readiness.cc
    model_summary.cc table_text.cc tables.cc terminal_text.cc up_view.cc view_text.cc
    shell_command.cc target_choice.cc plugin/model_lookup.cc plugin/output_text.cc plugin/base_models.cc plugin/new_model.cc
    plugin/newer_files.cc
  TESTS
    ask_test.cc chat_stream_test.cc check_report_test.cc model_routes_test.cc object_state_test.cc readiness_test.cc
    model_summary_test.cc table_text_test.cc target_choice_test.cc terminal_text_test.cc view_text_test.cc
    plugin/model_lookup_test.cc plugin/new_model_test.cc plugin/newer_files_test.cc plugin/output_text_test.cc
  TEST_USES testing)
