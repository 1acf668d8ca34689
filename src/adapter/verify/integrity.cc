#include "adapter/verify/integrity.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/signature/signer.h"
#include "adapter/sources/source.h"

namespace dynamod::adapter {

namespace {

// Its message continues a sentence about the signature file.
std::unexpected<Error> signature_fault(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

Result<SignedManifest> trusted_manifest(const std::vector<std::string>& trust,
                                        const SignatureFile& signature, WallTime now) {
  if (trust.empty()) return signature_fault("cannot be verified: no signer is trusted");
  if (signature.size_bytes == 0) {
    return signature_fault(
        "is missing or empty, and a signature is required: run `model_signing sign` on the "
        "model's directory, and store its output beside the weights");
  }
  if (signature.size_bytes > kSignatureBytesMax) {
    return signature_fault(fmt::format("has {} bytes, and the limit is {}: sign the adapter alone",
                                       signature.size_bytes, kSignatureBytesMax));
  }
  TRY(const SignatureBundle bundle, parse_signature_bundle(signature.bytes));
  for (const std::string& pem : trust) {
    const auto signers = lora::parse_trust_bundle(pem);
    if (!signers) {
      return signature_fault("cannot be verified: the list of signers " + signers.error().message);
    }
    Result<> verified = verify_signer(bundle, *signers, now);
    if (!verified && trust.size() > 1) {
      verified.error().message += "; both spec.source.verify and the source policy must trust it";
    }
    CHECK_OK(std::move(verified));
  }
  return parse_signed_statement(bundle.statement);
}

// The statement's ignore_paths are not honoured: an engine reads a file whether or not the signer
// left it out.
Result<> apply_manifest(const SignedManifest& manifest, std::vector<FileDigest>& files,
                        bool (*is_needed)(std::string_view)) {
  for (FileDigest& file : files) {
    const auto entry = manifest.find(file.name);
    if (entry == manifest.end()) {
      return signature_fault(fmt::format(
          "does not cover {}: remove that file, or sign the directory that holds it", file.name));
    }
    if (!file.sha256.empty() && file.sha256 != entry->second) {
      return signature_fault(fmt::format(
          "does not match {}, whose SHA-256 is {} and was signed as {}: restore the file, or "
          "sign the directory again",
          file.name, file.sha256, entry->second));
    }
    file.sha256 = entry->second;
  }
  for (const auto& [name, sha256] : manifest) {
    if (is_needed(name) && std::ranges::count(files, name, &FileDigest::name) == 0) {
      return signature_fault(fmt::format(
          "covers {}, which the source does not provide: restore the file, or sign the directory "
          "without it; an http(s) directory provides only the files that dynamod asks for by name",
          name));
    }
  }
  return {};
}

std::optional<Problem> check_pinned_digest(const lora::SourceTerms& terms,
                                           const std::vector<FileDigest>& files) {
  if (terms.digest.empty()) return std::nullopt;
  const std::string found = "sha256:" + content_digest(files);
  if (found == terms.digest) return std::nullopt;
  return Problem{lora::EndpointReason::kDigestMismatch,
                 fmt::format("the adapter has the digest {}, and {} is required: restore the "
                             "files, or review the new content and pin its digest",
                             found, terms.digest)};
}

}  // namespace

std::optional<Problem> check_integrity(const lora::SourceTerms& terms,
                                       const std::vector<FileDigest>& files,
                                       const SignatureFile& signature, WallTime now) {
  if (auto mismatch = check_pinned_digest(terms, files)) return mismatch;
  if (terms.trust.empty()) return std::nullopt;
  auto covered = signed_files(terms, files, signature, now);
  if (!covered) return std::move(covered).error();
  if (*covered == files) return std::nullopt;
  return Problem{lora::EndpointReason::kSignatureInvalid,
                 "a file's SHA-256 is not known: clear the adapter cache"};
}

std::expected<std::vector<FileDigest>, Problem> signed_files(const lora::SourceTerms& terms,
                                                             std::vector<FileDigest> listed,
                                                             const SignatureFile& signature,
                                                             WallTime now,
                                                             bool (*is_needed)(std::string_view)) {
  const Result<SignedManifest> manifest = trusted_manifest(terms.trust, signature, now);
  const Result<> covered =
      manifest ? apply_manifest(*manifest, listed, is_needed) : std::unexpected(manifest.error());
  if (!covered) {
    return std::unexpected(Problem{lora::EndpointReason::kSignatureInvalid,
                                   fmt::format("{} {}", kSignatureName, covered.error().message)});
  }
  if (auto mismatch = check_pinned_digest(terms, listed)) return std::unexpected(*mismatch);
  return listed;
}

}  // namespace dynamod::adapter
