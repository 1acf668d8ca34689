dynamod_layer(http
  USES base
  LIBRARIES CURL::libcurl OpenSSL::SSL ZLIB::ZLIB nghttp2::nghttp2 ${CMAKE_DL_LIBS}
  SOURCES
    certificate.cc message.cc openssl.cc client/connector.cc client/content_length.cc client/curl_error.cc
    client/curl_multi.cc client/curl_request.cc client/curl_setup.cc client/curl_transfer.cc client/curl_transport.cc
    client/dialer.cc client/handler_call.cc client/handler_transport.cc client/parsed_answer.cc streams/stream_call.cc
    server/listener.cc server/observability.cc server/pour.cc server/request_parser.cc server/response_head.cc
    server/server.cc server/server_connection.cc server/socket_stream.cc server/tls.cc server/watchdog.cc
    streams/byte_queue.cc streams/spdy_frames.cc streams/spdy_session.cc streams/tunnel.cc streams/web_socket.cc
    buffered_body.cc pool/pooled_connection.cc client/pooled_transport.cc pool/request_head.cc
    client/resolving_dialer.cc pool/response_reader.cc server/shared_listener.cc
    client/curl_address.cc body/body_reader.cc body/memory_budget.cc body/memory_limits.cc body/upload_pace.cc
    server/outbox.cc multiplex/multiplexed_server.cc multiplex/multiplexed_transport.cc multiplex/session.cc
    multiplex/stream_body.cc pool/read_gatherer.cc
  TESTS
    client/curl_address_test.cc body/memory_budget_test.cc multiplex/multiplexed_test.cc server/relay_test.cc
    pool/read_gatherer_test.cc
    certificate_test.cc message_test.cc client/curl_limits_test.cc client/curl_network_test.cc
    client/curl_transport_test.cc client/handler_transport_test.cc client/parsed_answer_test.cc
    client/curl_upload_test.cc client/connector_test.cc streams/stream_call_test.cc
    server/observability_test.cc server/request_parser_test.cc server/response_head_test.cc server/server_test.cc
    server/tls_test.cc streams/spdy_test.cc streams/web_socket_test.cc
    buffered_body_test.cc client/pooled_transport_test.cc client/resolving_dialer_test.cc server/shared_listener_test.cc
  TEST_USES testing)
