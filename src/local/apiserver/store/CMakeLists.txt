dynamod_layer(local/apiserver/store
  USES base kube
  LIBRARIES SQLite3::SQLite3
  SOURCES
    history.cc live_cursor.cc live_store.cc live_store_writer.cc log_room.cc null_journal.cc sqlite.cc
    sqlite_journal.cc sqlite_log.cc
  TESTS sqlite_journal_test.cc store_model_test.cc store_test.cc watch_test.cc
  TEST_USES testing
  TEST_LIBRARIES rapidcheck rapidcheck_gtest)
