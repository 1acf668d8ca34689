dynamod_layer(protocol/jwt
  USES base http
  LIBRARIES OpenSSL::Crypto
  SOURCES key_set.cc token.cc
  TESTS key_set_test.cc)
