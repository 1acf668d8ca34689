// Salts, headers and seals.
#include "gateway/tenants/isolation.h"

#include <gmock/gmock.h>

namespace dynamod::gateway {
namespace {

TEST(Isolation, NoSaltOfOneTenantIsAnothers) {
  EXPECT_NE(tenant_salt("a", "b"), tenant_salt("ab", ""));
  EXPECT_NE(tenant_salt("a", ""), tenant_salt("b", tenant_salt("a", "")));
  EXPECT_NE(tenant_salt("a", ""), tenant_salt("a", "x"));
}

TEST(Isolation, OnlyAnIdChangesATenantsIdentity) {
  EXPECT_EQ(tenant_identity("a", ""), "a");
  EXPECT_EQ(tenant_identity("a", "1"), "a/1");  // Seals depend on it across upgrades.
  EXPECT_NE(tenant_identity("a", "b1"), tenant_identity("ab", "1"));
}

TEST(Isolation, RemovesTheHeadersThatSteerTheEngine) {
  http::Headers headers{{"X-Vllm-Priority", "-9"},
                        {"x-session-id", "s"},
                        {"X-data-parallel-rank", "1"},
                        {"x-override-priority", "9"}};
  remove_control_headers(headers);
  EXPECT_THAT(headers.fields(), ::testing::ElementsAre(::testing::Pair("x-session-id", "s")));
}

TEST(Isolation, ASealFitsOneTenantOneWorkerAndOneId) {
  const std::string sealed = seal_response_id("resp_1", {"a", "uid"});
  EXPECT_EQ(sealed, "resp_1_t46aeeeb3e3f5");  // clients keep it across upgrades
  EXPECT_EQ(without_seal(sealed), "resp_1");
  EXPECT_TRUE(has_valid_seal(sealed, {"a", "uid"}));
  EXPECT_FALSE(has_valid_seal(sealed, {"b", "uid"}));
  EXPECT_FALSE(has_valid_seal(sealed, {"a", "other"}));
  EXPECT_FALSE(has_valid_seal("resp_2" + sealed.substr(6), {"a", "uid"}));
  for (const char* id : {"", "_t", "resp_1", "_t0123456789ab"})
    EXPECT_FALSE(has_valid_seal(id, {"a", "uid"}));
}

}  // namespace
}  // namespace dynamod::gateway
