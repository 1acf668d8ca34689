// The key file, and the two headers that carry a key.
#include "gateway/tenants/client_keys.h"

#include <gmock/gmock.h>

#include "base/text/hash.h"

namespace dynamod::gateway {
namespace {

TEST(ClientKeys, AdmitOnlyAWholeKeyInEitherHeader) {
  ClientKeys keys;
  EXPECT_EQ(keys.identify({}), TenantPtr());
  EXPECT_EQ(keys.replace("# team a\r\n sk-one \r\n\nsk-two"), 2);
  EXPECT_FALSE(keys.identify({}));
  for (const auto& [name, value, is_admitted] : {std::tuple("Authorization", "Bearer sk-one", true),
                                                 {"authorization", "bearer  sk-two", true},
                                                 {"X-Api-Key", "sk-two", true},
                                                 {"Authorization", "sk-one", false},
                                                 {"Authorization", "Bearer sk-on", false},
                                                 {"Authorization", "Bearer ", false},
                                                 {"x-api-key", "", false},
                                                 {"x-api-key", "# team a", false}}) {
    EXPECT_EQ(keys.identify({{name, value}}).has_value(), is_admitted) << name << ": " << value;
  }
}

TEST(ClientKeys, AFileWithoutKeysAdmitsNoOne) {
  ClientKeys keys;
  EXPECT_EQ(keys.replace("\n"), 0);
  EXPECT_FALSE(keys.identify({{"x-api-key", ""}}));
}

TEST(ClientKeys, ATenantKeepsItsAccountWhenItsKeyIsReplaced) {
  ClientKeys keys;
  const auto tenant_of = [&keys](const char* key) {
    return keys.identify({{"x-api-key", key}}).value_or(nullptr);
  };
  EXPECT_EQ(keys.replace("version: 1\nkeys: [abc]\ntenants: [{name: a, keys: [old]}]"), 2);
  EXPECT_EQ(tenant_of("abc")->name, "key:ba7816bf8f01");
  EXPECT_FALSE(tenant_of("abc")->is_named);
  const AccountPtr account = tenant_of("old")->account;
  EXPECT_EQ(keys.replace("version: 1\ntenants: [{name: a, keys: [new]}]"), 1);
  EXPECT_EQ(tenant_of("old"), nullptr);
  EXPECT_FALSE(keys.replace("version: 2\nkeys: [new]"));
  EXPECT_EQ(tenant_of("new")->account, account);
}

TEST(ClientKeys, AnIdHasTheFormOfAName) {
  for (const auto& [id, is_valid] : {std::pair("3f2a9c1b7d4e", true),
                                     {"0123", true},
                                     {"2027-01-09", true},
                                     {"''", false},
                                     {"null", false},
                                     {"a/b", false},
                                     {R"("a\nb")", false},
                                     {"[a]", false}}) {
    const std::string text = std::string("version: 1\ntenants: [{name: a, id: ") + id + "}]";
    EXPECT_EQ(ClientKeys().replace(text).has_value(), is_valid) << id;
  }
}

TEST(ClientKeys, AnInvalidFileKeepsOnlyTheKeysThatStandInIt) {
  ClientKeys keys;
  ASSERT_TRUE(keys.replace("version: 1\ntenants: [{name: a, keys: [sk-1, 'x,[y]', 'x,#y', //z]}]"));
  const std::string digest = "sha256:" + sha256_hex("sk-1");
  const std::tuple<std::string, const char*, bool> rows[] = {
      {"  - sk-1", "sk-1", true},
      {"keys: [other,sk-1]}", "sk-1", true},
      {"keys: [\"sk-1\", other] # a comment\r", "sk-1", true},
      {"  - " + digest, "sk-1", true},
      {"keys: ['x,[y]']", "x,[y]", true},
      {"  - x,[y]", "x,[y]", true},
      {"keys: [sk-1,# other", "sk-1", true},
      {"keys: ['sk-1',#other]", "sk-1", true},
      {"keys: [sk-1]# other", "sk-1", true},
      {"keys: ['x,#y', sk-1]", "sk-1", true},
      {"keys: ['x,#y']", "x,#y", true},
      {"  - //z", "//z", true},
      {"keys: [other,#sk-1]", "sk-1", false},
      {"keys: [other]# sk-1", "sk-1", false},
      {"keys: ['other'# sk-1", "sk-1", false},
      {"keys: [it's,#'sk-1']", "sk-1", false},
      {"  - //sk-1", "sk-1", false},
      {"", "sk-1", false},
      {"  - sk-12", "sk-1", false},
      {"  - old-sk-1", "sk-1", false},
      {"  # - sk-1", "sk-1", false},
      {"  - #" + digest, "sk-1", false},
      {"keys: [other] #, sk-1", "sk-1", false},
      {"keys: [#'sk-1']", "sk-1", false},
      {"keys: [other,# sk-1]", "sk-1", false},
      {"  // - sk-1", "sk-1", false},
      {"  - sk-2", "sk-2", false},
      {"sk-1", "sk-1", true}};
  for (const auto& [line, key, works] : rows) {
    ASSERT_FALSE(keys.replace("version: 1\ntypo: 1\n" + line)) << line;
    EXPECT_EQ(keys.identify({{"x-api-key", key}}).has_value(), works) << line;
    EXPECT_EQ(keys.find("a").has_value(), works) << line;
  }
}

TEST(ClientKeys, ATenantsPortClosesWithItsLastKey) {
  ClientKeys keys;
  ASSERT_TRUE(keys.replace("version: 1\ntenants: [{name: a, keys: [k]}, {name: b}]"));
  EXPECT_TRUE(keys.find("a"));
  EXPECT_FALSE(keys.find("b"));
}

}  // namespace
}  // namespace dynamod::gateway
