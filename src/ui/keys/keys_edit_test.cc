// Edits of keys files in many layouts, and what is listed of them.
#include "ui/keys/keys_edit.h"

#include <boost/algorithm/string/replace.hpp>
#include <gmock/gmock.h>

#include "base/text/hash.h"
#include "ui/keys/key_list.h"

namespace dynamod::keys {
namespace {

using boost::algorithm::replace_all_copy;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using Pairs = std::initializer_list<std::pair<std::string, std::string>>;

NewKey key_for(std::string tenant) {
  return {.tenant = std::move(tenant), .digest = sha256("new")};
}

// The new text, in which NEW is the new key, or the error.
std::string outcome(const Result<EditedKeys>& edited) {
  if (!edited) return edited.error().message;
  return replace_all_copy(edited->text, stored_form(sha256("new")), "NEW");
}

Revocation by_key(std::string_view key) {
  return {.key_id = gateway::key_id(sha256(key))};
}

TEST(AddKey, ANewTenantNeedsItsModelsOnceAnotherIsRestricted) {
  const auto beside = [](const std::string& settings, const NewKey& key) {
    return add_key("version: 1\ntenants:\n  - name: old\n" + settings, key);
  };
  NewKey all = key_for("a");
  all.models = {"*"};
  for (const char* restriction : {"    models: [old/*]\n", "    selector: team=old\n"}) {
    EXPECT_THAT(outcome(beside(restriction, key_for("a"))), HasSubstr("--model '*'"));
    EXPECT_TRUE(beside(restriction, all));
    EXPECT_TRUE(beside(restriction, key_for("old")));
  }
  EXPECT_TRUE(beside("", key_for("a")));
  EXPECT_TRUE(beside("    models: ['*']\n", key_for("a")));
}

TEST(AddKey, OnlyANewTenantGetsAnId) {
  NewKey key = key_for("a");
  key.tenant_id = "1e3";
  EXPECT_THAT(outcome(add_key("", key)), HasSubstr(R"(id: "1e3")"));
  for (const std::string id : {"", "  id: old\n"}) {
    EXPECT_THAT(outcome(add_key("version: 1\ntenants:\n- name: a\n" + id, key)),
                ::testing::AllOf(HasSubstr("NEW"), HasSubstr(id), Not(HasSubstr("1e3"))));
  }
}

TEST(AddKey, WritesEverySetting) {
  const NewKey key{"null", sha256("new"), {"a/b", "*-x", "1e3"}, "t in (a)", 2, {3, 4, 5}};
  const EditedKeys edited = add_key("", key).value();
  EXPECT_EQ(outcome(edited), R"x(version: 1
tenants:
  - name: "null"
    keys:
      - NEW
    models:
      - a/b
      - "*-x"
      - "1e3"
    selector: "t in (a)"
    weight: 2
    limits:
      parallelRequests: 3
      requestsPerMinute: 4
      tokensPerMinute: 5
)x");
  EXPECT_THAT(edited.warnings, ElementsAre());
  EXPECT_TRUE(add_key(edited.text, {"null", sha256("second"), {"1e3", "*-x", "a/b"}, "t=a", 2}));
}

TEST(AddKey, ChangesNothingElse) {
  const std::string entry = "  - name: a\n    keys:\n      - NEW\n";
  for (const auto& [before, after] :
       Pairs{{"", "tenants:\n" + entry},
             {"keys: [k] # c\n# end", "keys: [k] # c\n# end\ntenants:\n" + entry},
             {"...\n", "tenants:\n" + entry + "...\n"},
             {"tenants: [] # c\nkeys:\n", "tenants: # c\n" + entry + "keys:\n"},
             {"tenants:\n\n# c\nkeys:\n", "tenants:\n" + entry + "\n# c\nkeys:\n"},
             {"tenants:\n- {name: b}\n  # c\n",
              "tenants:\n- {name: b}\n  # c\n- name: a\n  keys:\n    - NEW\n"},
             {"tenants:\n- name: a # c\n  weight: 2",
              "tenants:\n- name: a # c\n  keys:\n    - NEW\n  weight: 2"},
             {"tenants:\n- keys:\n  name: a\n", "tenants:\n- keys:\n    - NEW\n  name: a\n"},
             {"tenants:\n- name: a\n  keys:\n  - k # c",
              "tenants:\n- name: a\n  keys:\n  - k # c\n  - NEW\n"},
             {"tenants: [{name: a}]\n", "tenants: [{\"keys\": [\"NEW\"], name: a}]\n"},
             {"tenants: [{name: a, keys: []}]\n", "tenants: [{name: a, keys: [\"NEW\"]}]\n"},
             {"tenants: [{name: a, keys: ['k'']']}]\n",
              "tenants: [{name: a, keys: ['k'']', \"NEW\"]}]\n"}}) {
    const auto windows = [](const std::string& text) {
      return "\xEF\xBB\xBF" + replace_all_copy("version: 1\n" + text, "\n", "\r\n");
    };
    EXPECT_EQ(outcome(add_key("version: 1\n" + before, key_for("a"))), "version: 1\n" + after);
    EXPECT_EQ(outcome(add_key(windows(before), key_for("a"))), windows(after));
  }
}

TEST(AddKey, ConvertsTheReleasedForm) {
  const auto edited = add_key("# one\n it's \n\nnull\nit's\nsha256:0", key_for("a"));
  EXPECT_EQ(outcome(edited), "version: 1\nkeys:\n# one\n  - 'it''s'\n\n  - 'null'\n  - '" +
                                 stored_form(sha256("sha256:0")) +
                                 "'\ntenants:\n  - name: a\n    keys:\n      - NEW\n");
  EXPECT_THAT(outcome(add_key(std::string("\xFF\xFEk\0", 4), key_for("a"))), HasSubstr("- 'k'\n"));
}

TEST(AddKey, RefusesWhatItCannotDoSafely) {
  for (const auto& [text, expected] : Pairs{
           {R"({"version": 1, "keys": ["SECRET"]})", "- name: a\n    keys:\n      - sha256:DIGEST"},
           {"version: 1\ntenants: [{name: b, keys: [SECRET]}]", "under `tenants:`"},
           {"version: 1\nkeys: &none []\ntenants:\n- name: a\n  keys: *none", "tenant on line 4"},
           {"version: 1\ntenants:\n- name: a\n  keys:\n  - >-\n    SECRET", "tenant on line 3"},
           {"version: 1\nSECRET: 1", "line 2: unknown field"}}) {
    const auto edited = add_key(text, key_for("a"));
    ASSERT_FALSE(edited) << edited->text;
    EXPECT_THAT(outcome(edited), AllOf(HasSubstr(expected), Not(HasSubstr("SECRET"))));
  }
}

TEST(AddKey, NamesTheWrongArgument) {
  const std::string file = "version: 1\ntenants:\n- {name: a, models: [m], weight: 2}\n";
  for (auto [key, expected] : std::initializer_list<std::pair<NewKey, std::string>>{
           {{.tenant = "a b"}, "TENANT must"},
           {{.tenant = "b", .models = {""}}, "--model must"},
           {{.tenant = "b", .selector = ""}, "--selector must"},
           {{.tenant = "a", .models = {"m", "n"}}, "Leave out --model to"},
           {{.tenant = "a", .selector = "x"}, "Leave out --selector to"},
           {{.tenant = "a", .allows_shared_cache = true}, "Leave out --allow-shared-cache to"},
           {{.tenant = "a", .weight = 1, .limits = {.tokens_per_minute = 1}},
            "Leave out --weight and --tokens-per-minute to"}}) {
    key.digest = sha256("new");
    EXPECT_THAT(outcome(add_key(file, key)), HasSubstr(expected));
  }
}

TEST(RevokeKeys, RemovesOnlyTheKey) {
  for (const auto& [before, after] :
       Pairs{{"# c\r\nk\r\nl\r\n k", "# c\r\nl\r\n"},
             {"\xEF\xBB\xBFk\nl\n", "\xEF\xBB\xBFl\n"},
             {"version: 1\nkeys:\n# c\n- k\n- l\n", "version: 1\nkeys:\n# c\n- l\n"},
             {"version: 1\nkeys: [k, l] # c", "version: 1\nkeys: [l] # c"},
             {R"({"version": 1, "keys": ["l", "k"]})", R"({"version": 1, "keys": ["l"]})"},
             {"version: 1\nkeys:\n- >-\n  k\n",
              "its layout cannot be edited safely, so nothing was revoked. Remove the key by hand "
              "from line 3"},
             {"l\n", "no key has that ID; see `key list`"}}) {
    EXPECT_EQ(outcome(revoke_keys(before, by_key("k"))), after);
  }
}

TEST(RevokeKeys, KeepsATenantsSettingsAndWarnsOfTheLastKey) {
  const std::string head = "version: 1\ntenants:\n- name: a\n  models: [m]\n  keys:";
  for (const auto& [before, after] : Pairs{{"\n  - k\n  - l\n", "\n"}, {" [k, l]", " []"}}) {
    const EditedKeys edited = revoke_keys(head + before, {.tenant = "a"}).value();
    EXPECT_EQ(edited.text, head + after);
    EXPECT_THAT(edited.warnings, ElementsAre(HasSubstr("refuse every request")));
    EXPECT_THAT(revoke_keys(head + before, by_key("k")).value().warnings, ElementsAre());
  }
  EXPECT_FALSE(revoke_keys("k\n", {}));
  EXPECT_THAT(outcome(revoke_keys("version: 1\nkyes: [k]\n", by_key("k"))),
              HasSubstr("Nothing was revoked"));
}

TEST(RevokeKeys, AnIdMustNameOneKey) {
  const std::string digits(63, 'a');
  const std::string file = "version: 1\nkeys:\n- sha256:" + digits + "0\n- sha256:" + digits + "1";
  EXPECT_THAT(outcome(revoke_keys(file, {digits.substr(0, 12)})), HasSubstr("lines 3, 4 share"));
  EXPECT_TRUE(revoke_keys(file, {digits + "1"}));
  EXPECT_EQ(parse_key_id("key:0123456789AB").value(), "0123456789ab");
  for (const char* bad : {"", "0123", "sk-SECRET-0123456789"})
    EXPECT_THAT(parse_key_id(bad).error().message, Not(HasSubstr("SECRET")));
}

TEST(AddKey, WritesAWaiver) {
  const auto edited =
      add_key("", {.tenant = "a", .digest = sha256("l"), .allows_shared_cache = true});
  EXPECT_THAT(edited.value().text, HasSubstr("  allowSharedCache: true\n"));
  const gateway::KeysFile file = gateway::parse_keys_file(edited->text).value();
  EXPECT_EQ(key_table(file, false),
            R"(TENANT   KEY ID         MODELS   WEIGHT   LIMITS   SHARED CACHE
a        acac86c0e609   all      1        none     allowed
)");
  EXPECT_EQ(key_document(file).at("keys").at(0).at("allowSharedCache"), true);
}

TEST(KeyList, HasARowForEachKeyAndForATenantWithoutOne) {
  const auto file = gateway::parse_keys_file(R"(version: 1
keys: [k]
tenants:
- {name: a, keys: [l], models: [p, q, r, "s*"], selector: t, limits: {tokensPerMinute: 9}}
- {name: b, models: [], weight: 2})");
  EXPECT_EQ(key_table(file.value(), false),
            R"(TENANT   KEY ID         MODELS                      WEIGHT   LIMITS
-        8254c329a928   all                         1        none
a        acac86c0e609   p,q,r,+1 more,selector(t)   1        9 tokens/min
b        -              none                        2        none
)");
  EXPECT_EQ(key_document(*file).at("keys").at(1), decode_json(R"({"tenant": "a",
    "id": "acac86c0e609", "models": ["p", "q", "r", "s*"], "selector": "t", "weight": 1, "limits":
    {"parallelRequests": null, "requestsPerMinute": null, "tokensPerMinute": 9}})")
                                                      .value());
}

}  // namespace
}  // namespace dynamod::keys
