// Pinned digests, and signatures that model-signing made.
#include "adapter/verify/integrity.h"

#include <array>
#include <functional>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/err.h>

#include "adapter/signature/bundle.h"
#include "adapter/signature/signature_fixture.h"
#include "base/document/json.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class IntegrityTest : public ::testing::Test {
 protected:
  IntegrityTest() {
    for (const std::string name :
         {"adapter_config.json", "adapter_model.safetensors", "vocab.json"}) {
      const std::string content = recorded("adapter/" + name);
      files.push_back({name, content.size(), sha256_hex(content)});
    }
  }

  // "" or the reason and the message.
  [[nodiscard]] std::string verdict() const {
    const auto problem = check_integrity(terms, files, signature, now);
    return problem ? fmt::format("{}: {}", to_string(problem->reason), problem->message) : "";
  }

  void edit_bundle(const std::string& name, const std::function<void(json::value&)>& edit) {
    json::value bundle = json::parse(recorded(name));
    edit(bundle);
    signature = signature_of(encode_json(bundle));
  }

  std::vector<FileDigest> files;
  lora::SourceTerms terms{.trust = {recorded("p256.pub")}};
  SignatureFile signature = signature_of(recorded("p256.sig"));
  WallTime now = parse_time("2026-01-01T00:00:00Z").value();
};

TEST_F(IntegrityTest, WithoutTermsNothingIsChecked) {
  terms = {};
  signature = signature_of("damaged");
  EXPECT_EQ(verdict(), "");
  EXPECT_FALSE(signed_files(terms, files, signature_of(recorded("p256.sig")), now));
}

TEST_F(IntegrityTest, APinAcceptsOnlyItsContent) {
  terms = {.digest = "sha256:" + content_digest(files)};
  EXPECT_EQ(verdict(), "");
  files.pop_back();
  EXPECT_THAT(verdict(), StartsWith(fmt::format(
                             "DigestMismatch: the adapter has the digest sha256:{}, and {} is",
                             content_digest(files), terms.digest)));
}

TEST_F(IntegrityTest, APinAndASignatureMustBothHold) {
  terms.digest = "sha256:" + content_digest(files);
  EXPECT_EQ(verdict(), "");
  signature = {};
  EXPECT_THAT(verdict(), StartsWith("SignatureInvalid: model.sig is missing"));
  signature = signature_of(recorded("p256.sig"));
  terms.digest = "sha256:" + std::string(64, '0');
  EXPECT_THAT(verdict(), StartsWith("DigestMismatch"));
}

TEST_F(IntegrityTest, AcceptsOnlyTrustedSigners) {
  const std::vector<std::array<std::string, 3>> cases = {
      {"p256.sig", "p256.pub", ""},
      {"p384.sig", "p384.pub", ""},
      {"p521.sig", "p521.pub", ""},
      {"leaf.sig", "root.crt", ""},
      {"leaf.sig", "intermediate.crt", ""},
      {"leaf.sig", "leaf.pub", ""},
      {"code-signing.sig", "root.crt", ""},
      {"p256.sig", "other.pub", "matches no trusted public key"},
      {"p256.sig", "p384.pub", "matches no trusted public key"},
      {"p256.sig", "ed25519.pub", "keys must be ECDSA"},
      {"p256.sig", "root.crt", "has no certificate"},
      {"leaf.sig", "p384.pub", "matches no trusted public key"},
      {"leaf.sig", "other-root.crt", "is not trusted"},
      {"code-signing.sig", "intermediate.crt", "is not trusted"},
      {"below-leaf.sig", "root.crt", "is not trusted"},
      {"expired.sig", "root.crt", "certificate has expired"},
      {"no-usage.sig", "root.crt", "may not sign"},
      {"wrong-usage.sig", "root.crt", "may not sign"},
      {"without-vocab.sig", "p256.pub", "does not cover vocab.json"},
      {"shards.sig", "p256.pub", R"("shards", and only "files" is supported: sign)"},
      {"blake2.sig", "p256.pub", R"("blake2b", and only "sha256" is supported: sign)"}};
  for (const auto& [name, signer, message] : cases) {
    SCOPED_TRACE(name + " under " + signer);
    signature = signature_of(recorded(name));
    terms.trust = {recorded(signer)};
    const std::string found = verdict();
    EXPECT_EQ(found.starts_with("SignatureInvalid: model.sig "), !message.empty()) << found;
    EXPECT_THAT(found, HasSubstr(message));
    EXPECT_EQ(ERR_peek_error(), 0U);
  }
}

TEST_F(IntegrityTest, NeedsOneSignerOfEachBundle) {
  terms.trust = {recorded("ed25519.pub") + recorded("root.crt") + recorded("p256.pub")};
  EXPECT_EQ(verdict(), "");
  terms.trust.push_back(recorded("other.pub") + recorded("root.crt"));
  EXPECT_THAT(verdict(), HasSubstr("both spec.source.verify and the source policy"));
  signature = signature_of(recorded("leaf.sig"));
  EXPECT_EQ(verdict(), "");
  terms.trust.front() = "no PEM";
  EXPECT_THAT(verdict(), HasSubstr("the list of signers has no -----BEGIN line"));
  terms.trust.front() = "-----BEGIN CERTIFICATE-----\nMAEC\n-----END CERTIFICATE-----";
  EXPECT_THAT(verdict(), HasSubstr("a trusted CA certificate is damaged"));
}

TEST_F(IntegrityTest, CertificatesAreValidatedAtTheGivenTime) {
  terms.trust = {recorded("root.crt")};
  signature = signature_of(recorded("expired.sig"));
  now = parse_time("2000-06-01T00:00:00Z").value();
  EXPECT_EQ(verdict(), "");
  now = parse_time("1999-06-01T00:00:00Z").value();
  EXPECT_THAT(verdict(), HasSubstr("not yet valid"));
}

TEST_F(IntegrityTest, TheFilesMustBeExactlyTheSignedOnes) {
  const std::vector<FileDigest> original = files;
  files[1].sha256 = sha256_hex("other weights");
  EXPECT_THAT(verdict(), HasSubstr("does not match adapter_model.safetensors"));
  files[1].sha256.clear();
  EXPECT_THAT(verdict(), StartsWith("SignatureInvalid"));
  files = original;
  files.push_back({"added_tokens.json", 2, sha256_hex("{}")});
  EXPECT_THAT(verdict(), HasSubstr("does not cover added_tokens.json"));
  files.resize(2);
  EXPECT_THAT(verdict(), HasSubstr("covers vocab.json, which the source does not provide"));
  signature = signature_of(recorded("without-vocab.sig"));
  EXPECT_EQ(verdict(), "");
}

TEST_F(IntegrityTest, TheSignatureNamesTheContentBeforeADownload) {
  std::vector<FileDigest> listed = files;
  for (FileDigest& file : listed) file.sha256.clear();
  EXPECT_EQ(signed_files(terms, listed, signature, now).value(), files);
  terms.digest = "sha256:" + std::string(64, '0');
  EXPECT_EQ(signed_files(terms, listed, signature, now).error().reason,
            lora::EndpointReason::kDigestMismatch);
}

TEST_F(IntegrityTest, RefusesAStatementOrACertificateOfAnotherSignature) {
  const auto borrow = [](const char* pointer, const char* name) {
    return [=](json::value& bundle) {
      bundle.at_pointer(pointer) = json::parse(recorded(name)).at_pointer(pointer);
    };
  };
  edit_bundle("without-vocab.sig", borrow("/dsseEnvelope/payload", "p256.sig"));
  EXPECT_THAT(verdict(), HasSubstr("matches no trusted public key"));
  terms.trust = {recorded("root.crt")};
  edit_bundle("p384.sig", borrow("/verificationMaterial", "leaf.sig"));
  EXPECT_THAT(verdict(), HasSubstr("does not match its certificate"));
}

TEST_F(IntegrityTest, RefusesMalformedBundles) {
  const std::string chain = "/verificationMaterial/x509CertificateChain/certificates";
  const std::vector<std::array<std::string, 3>> cases = {
      {"", "[]", "is not a Sigstore bundle"},
      {"/mediaType", R"("a\u001b[2Jb")", "has the mediaType"},
      {"/dsseEnvelope", "1", "has the dsseEnvelope.payloadType"},
      {"/dsseEnvelope/payload", R"("!")", "has no valid payload"},
      {"/dsseEnvelope/signatures", "[]", "has 0 signatures"},
      {"/dsseEnvelope/signatures", "[{},{}]", "has 2 signatures"},
      {"/dsseEnvelope/signatures", "[1]", "has no valid sig"},
      {"/verificationMaterial", "{}", "either a public key or a certificate chain"},
      {"/verificationMaterial", R"({"certificate":{"rawBytes":"MAEC"}})", "keyless"},
      {"/verificationMaterial/tlogEntries", "[{}]", "keyless"},
      {chain, "[1,2,3,4,5,6,7,8,9]", "the limit is 8"},
      {chain, R"([{"rawBytes":"MAEC"}])", "has a damaged certificate"}};
  terms.trust = {recorded("root.crt")};
  for (const auto& row : cases) {
    edit_bundle("leaf.sig",
                [&row](json::value& bundle) { bundle.at_pointer(row[0]) = json::parse(row[1]); });
    EXPECT_THAT(verdict(), HasSubstr(row[2]));
    EXPECT_FALSE(verdict().contains('\x1b'));
  }
  signature = {.size_bytes = kSignatureBytesMax + 1};
  EXPECT_THAT(verdict(), HasSubstr("the limit is 1048576"));
}

TEST(SignedStatement, MustBeConsistent) {
  const std::string original = parse_signature_bundle(recorded("p256.sig")).value().statement;
  EXPECT_EQ(parse_signed_statement(original).value().size(), 4U);
  const std::vector<std::array<std::string, 3>> cases = {
      {"", "1", "has no in-toto statement"},
      {"/_type", R"("https://in-toto.io/Statement/v0.1")", "has the _type"},
      {"/predicateType", R"("https://model_signing/Digests/v0.1")", "version 1.0 or later"},
      {"/predicate/resources", "[]", "lists no files"},
      {"/predicate/resources/0", "1", "without a name or a SHA-256"},
      {"/predicate/resources/0/digest", R"("")", "without a name or a SHA-256"},
      {"/predicate/resources/0/algorithm", R"("blake3")", "without a name or a SHA-256"},
      {"/predicate/resources/0/name", R"("vocab.json")", "lists vocab.json twice"},
      {"/subject", "[]", "has a subject that does not match"},
      {"/subject/0/digest/sha256", R"("00")", "has a subject that does not match"}};
  for (const auto& [pointer, value, message] : cases) {
    json::value statement = json::parse(original);
    statement.at_pointer(pointer) = json::parse(value);
    const auto manifest = parse_signed_statement(encode_json(statement));
    ASSERT_FALSE(manifest) << pointer;
    EXPECT_THAT(manifest.error().message, HasSubstr(message));
  }
}

}  // namespace
}  // namespace dynamod::adapter
