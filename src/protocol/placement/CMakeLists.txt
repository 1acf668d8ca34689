dynamod_layer(protocol/placement
  USES base
  LIBRARIES xxHash::headers
  SOURCES choice.cc holdings.cc peers.cc prompt.cc recent_keys.cc rendezvous.cc speeds.cc version.cc work_meter.cc
  TESTS choice_test.cc holdings_test.cc peers_test.cc rendezvous_test.cc speeds_test.cc version_test.cc work_meter_test.cc)
