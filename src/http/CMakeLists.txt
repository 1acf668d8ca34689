dynamod_layer(http
  USES base
  LIBRARIES CURL::libcurl OpenSSL::SSL ZLIB::ZLIB
  SOURCES
    byte_queue.cc certificate.cc content_length.cc curl_error.cc curl_multi.cc curl_request.cc curl_transfer.cc curl_transport.cc dialer.cc
    handler_call.cc handler_transport.cc listener.cc message.cc observability.cc openssl.cc parsed_answer.cc pour.cc request_parser.cc response_head.cc server.cc
    server_connection.cc socket_stream.cc spdy_frames.cc spdy_session.cc tls.cc watchdog.cc web_socket.cc
    connector.cc curl_setup.cc stream_call.cc
  TESTS
    certificate_test.cc curl_limits_test.cc curl_network_test.cc curl_transport_test.cc handler_transport_test.cc message_test.cc
    observability_test.cc parsed_answer_test.cc request_parser_test.cc response_head_test.cc server_test.cc
    spdy_test.cc tls_test.cc web_socket_test.cc
  TEST_USES testing)
