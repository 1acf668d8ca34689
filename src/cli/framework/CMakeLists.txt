dynamod_layer(cli/framework
  USES base http protocol/telemetry ui
  LIBRARIES CLI11::CLI11
  SOURCES command.cc command_line.cc completion.cc flags.cc help.cc split_words.cc
  TESTS command_line_test.cc
  TEST_USES testing)
