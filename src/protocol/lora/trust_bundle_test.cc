// The PEM text that is accepted as trusted keys and CAs.
#include "protocol/lora/trust_bundle.h"

#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::lora {
namespace {

std::string pem_block(const std::string& label, const std::string& body = "MAEC") {
  return "-----BEGIN " + label + "-----\r\n" + body + "\r\n-----END " + label + "-----\n";
}

TEST(TrustBundle, SeparatesKeysFromCertificatesAndIgnoresComments) {
  const auto bundle = parse_trust_bundle("# team a\n" + pem_block("PUBLIC KEY") + "subject=x\n" +
                                         pem_block("CERTIFICATE", "MA\n  ED"));
  ASSERT_TRUE(bundle) << bundle.error().message;
  EXPECT_THAT(bundle->public_keys, ::testing::ElementsAre("0\1\2"));
  EXPECT_THAT(bundle->certificates, ::testing::ElementsAre("0\1\3"));
}

TEST(TrustBundle, SaysWhatIsWrongWithoutQuotingIt) {
  using enum TrustContent;
  std::string many;
  for (std::size_t i = 0; i <= kTrustBlocksMax; ++i) many += pem_block("PUBLIC KEY");
  const std::vector<std::tuple<std::string, TrustContent, std::string>> cases = {
      {"", kAny, "has no -----BEGIN line"},
      {"MAEC", kPublicKeys, "with PUBLIC KEY blocks"},
      {pem_block("PUBLIC KEY") + pem_block("EC PRIVATE KEY"), kAny, "has a private key"},
      {pem_block("PUBLIC KEY"), kCertificates, "has a public key"},
      {pem_block("CERTIFICATE"), kPublicKeys, "has a certificate"},
      {pem_block("X509 CRL"), kAny, "another type"},
      {"-----BEGIN PUBLIC KEY", kAny, "no end"},
      {"-----BEGIN PUBLIC KEY-----END PUBLIC KEY-----", kAny, "no end"},
      {pem_block("PUBLIC KEY", "MAEC!"), kAny, "damaged"},
      {pem_block("PUBLIC KEY", ""), kAny, "damaged"},
      {many, kAny, "more than 128 blocks"}};
  for (const auto& [pem, content, message] : cases) {
    const auto bundle = parse_trust_bundle(pem, content);
    ASSERT_FALSE(bundle) << message;
    EXPECT_THAT(bundle.error().message, ::testing::HasSubstr(message));
    EXPECT_FALSE(bundle.error().message.contains("MAEC"));
  }
}

}  // namespace
}  // namespace dynamod::lora
