// The PEM framing of RFC 7468. The content of a block is parsed where it is used.
#include "protocol/lora/trust_bundle.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"

namespace dynamod::lora {

namespace {

constexpr std::string_view kPemBegin = "-----BEGIN ";
constexpr std::string_view kPemDashes = "-----";
constexpr std::string_view kKeyLabel = "PUBLIC KEY";
constexpr std::string_view kCertificateLabel = "CERTIFICATE";
constexpr char kDerSequence = 0x30;

std::unexpected<Error> expected_blocks(std::string_view found, TrustContent content) {
  const std::string_view wanted = content == TrustContent::kAny ? "PUBLIC KEY or CERTIFICATE"
                                  : content == TrustContent::kPublicKeys ? kKeyLabel
                                                                         : kCertificateLabel;
  return fail(Error::Kind::kInvalid,
              fmt::format("{}: it must be PEM text with {} blocks", found, wanted));
}

Result<> check_pem_label(std::string_view label, TrustContent content) {
  if (label.ends_with("PRIVATE KEY")) {
    return fail(Error::Kind::kInvalid,
                "has a private key: keep that secret, and use the output of "
                "`openssl pkey -in KEY -pubout`");
  }
  if (label == kKeyLabel) {
    if (content != TrustContent::kCertificates) return {};
    return expected_blocks("has a public key", content);
  }
  if (label != kCertificateLabel) return expected_blocks("has a block of another type", content);
  if (content != TrustContent::kPublicKeys) return {};
  return expected_blocks("has a certificate", content);
}

}  // namespace

Result<TrustBundle> parse_trust_bundle(std::string_view pem, TrustContent content) {
  TrustBundle bundle;
  std::size_t blocks = 0;
  for (auto begin = pem.find(kPemBegin); begin != std::string_view::npos;
       begin = pem.find(kPemBegin)) {
    if (++blocks > kTrustBlocksMax) {
      return fail(Error::Kind::kInvalid, fmt::format("has more than {} blocks", kTrustBlocksMax));
    }
    pem.remove_prefix(begin + kPemBegin.size());
    const std::string_view label = pem.substr(0, pem.find(kPemDashes));
    CHECK_OK(check_pem_label(label, content));
    const std::size_t start = label.size() + kPemDashes.size();
    const std::size_t end = pem.find(fmt::format("-----END {}-----", label), start);
    if (end == std::string_view::npos) return expected_blocks("has a block with no end", content);
    auto der = decode_base64(pem.substr(start, end - start));
    if (!der || !der->starts_with(kDerSequence)) {
      return expected_blocks("has a damaged block", content);
    }
    (label == kKeyLabel ? bundle.public_keys : bundle.certificates).push_back(*std::move(der));
    pem.remove_prefix(end);
  }
  if (blocks == 0) return expected_blocks("has no -----BEGIN line", content);
  return bundle;
}

}  // namespace dynamod::lora
