dynamod_layer(gateway/tenants
  USES base http kube protocol/inference protocol/lora
  SOURCES accounts.cc client_keys.cc isolation.cc keys_file.cc model_access.cc rate_limiter.cc
  TESTS accounts_test.cc client_keys_test.cc isolation_test.cc keys_file_test.cc model_access_test.cc
    rate_limiter_test.cc)
target_compile_options(dynamod_gateway_tenants PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
