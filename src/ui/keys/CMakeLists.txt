dynamod_layer(ui/keys
  USES base gateway/tenants kinds kube kube/client protocol/inference ui
  LIBRARIES OpenSSL::Crypto
  SOURCES key_list.cc keys_edit.cc keys_secret.cc keys_store.cc keys_text.cc new_key.cc
  TESTS keys_edit_test.cc keys_store_test.cc
  TEST_USES kube/runtime testing)
