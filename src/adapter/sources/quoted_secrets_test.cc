// What counts as a request's secret, and the spellings in which a server may quote it.
#include "adapter/sources/quoted_secrets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

TEST(QuotedSecrets, AreFoundInEachKindOfAuthorization) {
  const std::pair<const char*, std::vector<std::string>> rows[] = {
      {"Bearer t", {"t"}},
      {"Basic dTpw", {"dTpw", "p"}},
      {"Basic dDo=", {"dDo=", "t"}},
      {"AWS4-HMAC-SHA256 Credential=K/d/eu-west-1/s3, SignedHeaders=host, Signature=5e", {"5e"}},
      {"SharedKey account:c2ln", {"c2ln"}},
      {"any text", {"any text"}},
  };
  for (const auto& [value, secrets] : rows)
    EXPECT_EQ(secrets_of({.secret = {{"Authorization", value}}}), secrets);
}

TEST(QuotedSecrets, AreFoundInHeadersQueriesAndForms) {
  const WebRequest request{
      .url = parse_url("https://s.test/a?sp=r&sig=b%2B").value(),
      .secret = {{"X-Amz-Security-Token", "a"}, {"Range", "bytes=0-0"}},
      .body = "grant_type=refresh_token&client_secret=c&refresh_token=d&client_assertion=e"};
  EXPECT_THAT(secrets_of(request), ::testing::ElementsAre("a", "b+", "c", "d", "e"));
}

TEST(QuotedSecrets, AreRemovedInAnySpelling) {
  const struct {
    std::string secret;
    const char* text;
    const char* shown;
  } rows[] = {
      {"a/b+c", R"(a/b+c, a%2fb%2Bc, "\na\/b\u002bc")", R"(***, ***, "\n***")"},
      {"a&\"b", "<M>a&amp;&#34;b a&#x26;&quot;b &lt;</M>", "<M>*** *** &lt;</M>"},
      {"größe", R"(gr\u00f6\u00dfe gr%C3%B6%C3%9Fe \u00f6)", R"(*** *** \u00f6)"},
      {"50%25x", "50%25x 50%2525x", "*** ***"},
      {"0123456789abcdefghij", "id0123456789abcd... has expired", "id***... has expired"},
      {"Token", "ExpiredToken: Token", "ExpiredToken: ***"},
      {"", "100% &#; \\u", "100% &#; \\u"},
  };

  for (const auto& row : rows) EXPECT_EQ(without_secrets(row.text, {&row.secret, 1}), row.shown);
}

}  // namespace
}  // namespace dynamod::adapter
