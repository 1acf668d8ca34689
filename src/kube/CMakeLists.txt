dynamod_layer(kube
  USES base
  SOURCES
    condition.cc decode.cc event.cc metadata.cc pod.cc quantity.cc resource.cc secret.cc selector.cc validation.cc
    wire/admission.cc wire/api_error.cc wire/conversion_review.cc wire/go_json_error.cc wire/go_text.cc
    wire/item_splitter.cc wire/json_path.cc wire/json_path_parser.cc wire/merge_difference.cc wire/watch_event.cc
  TESTS
    condition_test.cc fields_test.cc kinds_test.cc quantity_test.cc resource_test.cc selector_test.cc
    validation_test.cc wire/admission_test.cc wire/api_error_test.cc wire/conversion_review_test.cc
    wire/go_json_error_test.cc wire/go_text_test.cc wire/item_splitter_test.cc wire/json_path_test.cc
    wire/merge_difference_test.cc wire/watch_event_test.cc
  TEST_LIBRARIES rapidcheck)
