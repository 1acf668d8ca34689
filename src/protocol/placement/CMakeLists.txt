dynamod_layer(protocol/placement
  USES base
  SOURCES choice.cc holdings.cc peers.cc rendezvous.cc version.cc
  TESTS choice_test.cc holdings_test.cc peers_test.cc rendezvous_test.cc version_test.cc)
