// Follows version 1.0 of the OpenSSF Model Signing specification.
#include "adapter/signature/bundle.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/cache/digest.h"
#include "adapter/signature/signature_file.h"
#include "adapter/sources/offered_digest.h"
#include "adapter/verify/findings.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kBundleType = "application/vnd.dev.sigstore.bundle.v0.3+json";
constexpr std::string_view kPayloadType = "application/vnd.in-toto+json";
constexpr std::string_view kStatementType = "https://in-toto.io/Statement/v1";
constexpr std::string_view kPredicateType = "https://model_signing/signature/v1.0";
constexpr JsonLimits kSignatureJsonLimits = {kSignatureBytesMax, 32};

std::unexpected<Error> sign_again(std::string_view fault) {
  return fail(Error::Kind::kInvalid,
              fmt::format("{}: sign the adapter's directory with `model_signing sign key` or "
                          "`model_signing sign certificate`, version 1.0 or later",
                          fault));
}

Result<json::object> signature_object(std::string_view text, std::string_view fault) {
  auto value = decode_json(text, kSignatureJsonLimits);
  if (!value || !value->is_object()) return sign_again(fault);
  return std::move(value->get_object());
}

Result<> expect_text(const json::object& object, std::string_view path, std::string_view wanted) {
  const std::string_view found = text_at(object, path);
  if (found == wanted) return {};
  return sign_again(
      fmt::format(R"(has the {} "{}", and only "{}" is supported)", path, excerpt(found), wanted));
}

Result<std::string> base64_member(const json::value& holder, std::string_view name) {
  auto bytes = decode_base64(string_at(holder, name));
  if (!bytes || bytes->empty()) return sign_again(fmt::format("has no valid {}", name));
  return bytes;
}

// Bundles before v0.3 put the short-lived certificate into a chain.
bool is_keyless(const json::object& material) {
  return value_in(material, "certificate") != nullptr ||
         (value_in(material, "x509CertificateChain") != nullptr &&
          !array_in(material, "tlogEntries").empty());
}

// The hint of the key method is not signed, so it is not read: each trusted key is tried.
Result<std::vector<std::string>> bundle_certificates(const json::object& material) {
  const json::array& chain = array_at(material, "x509CertificateChain.certificates");
  if (chain.empty() == (value_in(material, "publicKey") == nullptr)) {
    return sign_again("must name either a public key or a certificate chain");
  }
  if (chain.size() > kChainLengthMax) {
    return sign_again(
        fmt::format("has {} certificates, and the limit is {}", chain.size(), kChainLengthMax));
  }
  std::vector<std::string> certificates;
  for (const json::value& certificate : chain) {
    TRY(certificates.emplace_back(), base64_member(certificate, "rawBytes"));
  }
  return certificates;
}

}  // namespace

Result<SignatureBundle> parse_signature_bundle(std::string_view text) {
  TRY(const json::object object, signature_object(text, "is not a Sigstore bundle"));
  const json::object& material = object_in(object, "verificationMaterial");
  if (is_keyless(material)) {
    return sign_again("is a keyless Sigstore signature, which is not supported");
  }
  CHECK_OK(expect_text(object, "mediaType", kBundleType));
  CHECK_OK(expect_text(object, "dsseEnvelope.payloadType", kPayloadType));
  const json::array& signatures = array_at(object, "dsseEnvelope.signatures");
  if (signatures.size() != 1) {
    return sign_again(fmt::format("has {} signatures instead of one", signatures.size()));
  }
  SignatureBundle bundle;
  TRY(bundle.statement, base64_member(object.at("dsseEnvelope"), "payload"));
  TRY(bundle.signature, base64_member(signatures.front(), "sig"));
  TRY(bundle.certificates, bundle_certificates(material));
  return bundle;
}

std::string signed_message(std::string_view statement) {
  return fmt::format("DSSEv1 {} {} {} {}", kPayloadType.size(), kPayloadType, statement.size(),
                     statement);
}

Result<SignedManifest> parse_signed_statement(std::string_view statement) {
  TRY(const json::object object, signature_object(statement, "has no in-toto statement"));
  CHECK_OK(expect_text(object, "_type", kStatementType));
  CHECK_OK(expect_text(object, "predicateType", kPredicateType));
  CHECK_OK(expect_text(object, "predicate.serialization.method", "files"));
  CHECK_OK(expect_text(object, "predicate.serialization.hash_type", "sha256"));
  SignedManifest manifest;
  Sha256 root;
  for (const json::value& resource : array_at(object, "predicate.resources")) {
    const std::string name = string_at(resource, "name");
    const std::string digest = string_at(resource, "digest");
    if (name.empty() || !is_digest(digest) || string_at(resource, "algorithm") != "sha256") {
      return sign_again("lists a file without a name or a SHA-256");
    }
    if (!manifest.emplace(name, digest).second) {
      return sign_again(fmt::format("lists {} twice", excerpt(name)));
    }
    root.add(from_hex(digest));
  }
  if (manifest.empty()) return sign_again("lists no files");
  const json::array& subjects = array_in(object, "subject");
  if (subjects.size() != 1 || string_at(subjects.front(), "digest.sha256") != root.hex()) {
    return sign_again("has a subject that does not match its list of files");
  }
  return manifest;
}

}  // namespace dynamod::adapter
