// The wire form of terms, and what is refused.
#include "protocol/lora/source_terms.h"

#include <gtest/gtest.h>

namespace dynamod::lora {
namespace {

SourceTerms every_term() {
  return {.secret = "team-a.s3",
          .digest = "sha256:" + std::string(64, 'a'),
          .trust = {"first", "second"},
          .allowed = {"https://models.example/team-a/"}};
}

TEST(SourceTerms, AreReadBack) {
  EXPECT_EQ(parse_source_terms(encode_source_terms(every_term())), every_term());
  EXPECT_TRUE(encode_source_terms({}).empty());
  EXPECT_EQ(parse_source_terms(json::object()), SourceTerms());
}

TEST(SourceTerms, RefuseWhatCannotBeEnforced) {
  for (const char* text :
       {R"([])", R"({"later":true})", R"({"secret":"../pods"})", R"({"secret":""})",
        R"({"secret":1})", R"({"digest":"sha256:abc"})", R"({"trust":"pem"})", R"({"trust":[""]})",
        R"({"trust":["a","b","c"]})", R"({"allowed":[null]})"}) {
    const auto terms = parse_source_terms(json::parse(text));
    ASSERT_FALSE(terms) << text;
    EXPECT_EQ(terms.error().kind, Error::Kind::kInvalid);
  }
}

TEST(SourceTerms, OnlyDigestAndTrustChangeTheIntegrityHash) {
  const SourceTerms terms = every_term();
  EXPECT_EQ(integrity_hash({.secret = terms.secret, .allowed = terms.allowed}), "");
  EXPECT_EQ(integrity_hash({.digest = terms.digest, .trust = terms.trust}), integrity_hash(terms));
  EXPECT_NE(integrity_hash({.digest = terms.digest}), integrity_hash(terms));
  EXPECT_NE(integrity_hash({.trust = terms.trust}), integrity_hash(terms));
}

}  // namespace
}  // namespace dynamod::lora
