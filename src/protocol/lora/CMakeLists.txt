dynamod_layer(protocol/lora
  USES base
  SOURCES adapter_summary.cc plain_message.cc reason.cc trust_bundle.cc
    base_model.cc blake3.cc discovery_slug.cc endpoint_reason.cc lora_id.cc source_spelling.cc source_uri.cc
    worker_text.cc log_excerpt.cc source_terms.cc store_uri.cc
    listing.cc source_prefix.cc
  TESTS adapter_summary_test.cc plain_message_test.cc source_prefix_test.cc trust_bundle_test.cc
    base_model_test.cc discovery_slug_test.cc endpoint_reason_test.cc lora_id_test.cc source_uri_test.cc
    source_spelling_test.cc worker_text_test.cc log_excerpt_test.cc source_terms_test.cc store_uri_test.cc)
