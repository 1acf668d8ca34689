dynamod_layer(local/apiserver/streams
  USES base http kube
  SOURCES exec_spdy.cc exec_upgrade.cc exec_web_socket.cc port_forward.cc stream_wire.cc
  TESTS exec_test.cc port_forward_test.cc
  TEST_USES testing)
