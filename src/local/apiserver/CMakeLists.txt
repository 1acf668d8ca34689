dynamod_layer(local/apiserver
  USES
    base http kube kube/builtin kube/patch kube/schema local/apiserver/apply local/apiserver/builtin
    local/apiserver/identity local/apiserver/registry local/apiserver/store local/apiserver/streams
    local/apiserver/validation
  SOURCES
    api_server.cc body.cc body_type.cc bootstrap.cc crd_strategy.cc custom_resources.cc custom_strategy.cc
    delete_requests.cc event_expiry.cc field_selector.cc list_body.cc managed_fields.cc media_type.cc object_codec.cc
    open_api.cc options.cc own_request.cc patch.cc pod_requests.cc reader.cc refusal.cc render.cc resource_requests.cc
    response.cc root_paths.cc route.cc scale.cc selection.cc selector_words.cc table.cc watch_body.cc
    webhook_conversion.cc write_requests.cc writer.cc writer_create.cc writer_remove.cc
  TESTS
    api_server_test.cc custom_resources_test.cc media_type_test.cc options_test.cc pod_requests_test.cc route_test.cc
    writer_test.cc
  TEST_USES testing)
