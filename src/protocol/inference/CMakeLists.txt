dynamod_layer(protocol/inference
  USES base http protocol/engines protocol/placement
  SOURCES
    api_error.cc body_edit.cc event_framer.cc header_parameters.cc json_body.cc model_rewriter.cc multipart_body.cc
    aborted_answer.cc client_id.cc media_members.cc
    finish_reader.cc prompt_reader.cc request_body.cc response_id.cc routes.cc session.cc stream_events.cc usage_reader.cc
  TESTS api_error_test.cc event_framer_test.cc model_rewriter_test.cc prompt_reader_test.cc request_body_test.cc
    aborted_answer_test.cc body_edit_test.cc client_id_test.cc finish_reader_test.cc routes_test.cc stream_events_test.cc usage_reader_test.cc
  TEST_USES testing)
