// What the policy file may say.
#include "kinds/model/source_policy_yaml.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::kinds {
namespace {

std::string repeated_text(const std::string& text, int times) {
  std::string all;
  for (int i = 0; i < times; ++i) all += text;
  return all;
}

TEST(ParseSourcePolicy, ReadsEveryKey) {
  const auto policy = parse_source_policy(R"(
allow:
  - s3://models/{namespace}/
requireSignature: true
namespaces:
  a:
    allow: []
    requireSignature: false
    signers: |
      -----BEGIN PUBLIC KEY-----
      MAEC
      -----END PUBLIC KEY-----
  b: {}
)");
  const SourcePolicy expected{
      .cluster = {.allow = std::vector<std::string>{"s3://models/{namespace}/"},
                  .require_signature = true},
      .namespaces = {{"a",
                      {.allow = std::vector<std::string>{},
                       .require_signature = false,
                       .signers = "-----BEGIN PUBLIC KEY-----\nMAEC\n-----END PUBLIC KEY-----\n"}},
                     {"b", {}}}};
  EXPECT_EQ(policy, expected);
  EXPECT_EQ(parse_source_policy("{}"), SourcePolicy());
}

TEST(ParseSourcePolicy, NamesWhatIsWrong) {
  const std::string forty = "[" + repeated_text("'s3://b',", 40) + "]";
  const std::string keys =
      repeated_text(R"(-----BEGIN PUBLIC KEY-----\nMAEC\n-----END PUBLIC KEY-----\n)", 70);
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "must be one YAML map"},
      {"# nothing", "must be one YAML map"},
      {"{}\n---\nallow: []", "must be one YAML map"},
      {"allow: [", "line"},
      {"allow: []\nallow: []", "allow"},
      {"alow: []", "\"alow\" is an unknown key"},
      {"namespaces: {a: {namespaces: {}}}", "\"namespaces.a.namespaces\" is an unknown key"},
      {"allow:", "allow must be a list"},
      {"allow: [1]", "allow[0] must be a string"},
      {"allow: ['s3://b', 's3://b/{team}']", "allow[1] must not have"},
      {"allow: ['s3://b/" + repeated_text("{namespace}", 9) + "']", "at most 512 bytes"},
      {"requireSignature: 'true'", "requireSignature must be true or false"},
      {"signers: ''", "signers has no"},
      {"namespaces: [a]", "namespaces must map"},
      {"namespaces: {'team-*': {}}", "no namespace's name: \"team-*\""},
      {"namespaces:\n  a:", "namespaces.a must be a map"},
      {"allow: " + forty + "\nnamespaces: {a: {allow: " + forty + "}}",
       "namespaces.a.allow has more than 64 prefixes, with the cluster's"},
      {"signers: &k \"" + keys + "\"\nnamespaces: {a: {signers: *k}}",
       "namespaces.a.signers has more than"},
      {std::string(kSourcePolicyBytesMax + 1, '#'), "262144"}};
  for (const auto& [yaml, message] : cases) {
    const auto policy = parse_source_policy(yaml);
    ASSERT_FALSE(policy) << message;
    EXPECT_THAT(policy.error().message, ::testing::HasSubstr(message));
  }
}

}  // namespace
}  // namespace dynamod::kinds
