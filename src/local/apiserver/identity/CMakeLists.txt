dynamod_layer(local/apiserver/identity
  USES base http kube local/apiserver/store protocol/jwt
  LIBRARIES OpenSSL::Crypto
  SOURCES
    authenticator.cc authorizer.cc bootstrap_roles.cc bound_objects.cc certificate_user.cc escalation.cc
    impersonation.cc rbac.cc rbac_cover.cc rbac_objects.cc service_account_token.cc token_table.cc user.cc
  TESTS
    authenticator_test.cc authorizer_test.cc escalation_test.cc impersonation_test.cc service_account_token_test.cc
    token_table_test.cc
  TEST_USES testing)
