// PEM text with the public keys and CA certificates that a signature is verified against. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::lora {

// Each key may cost one signature verification.
inline constexpr std::size_t kTrustBlocksMax = 128;

struct TrustBundle {
  std::vector<std::string> public_keys = {};   // DER SubjectPublicKeyInfo
  std::vector<std::string> certificates = {};  // DER
};

enum class TrustContent : std::uint8_t { kAny, kPublicKeys, kCertificates };

// Checks the syntax only; text between the blocks is ignored. Error kInvalid if there is no block,
// or one that `content` does not allow. The message continues a sentence that starts with the name
// of the field or file, and quotes nothing, because the text may be a private key.
[[nodiscard]] Result<TrustBundle> parse_trust_bundle(std::string_view pem,
                                                     TrustContent content = TrustContent::kAny);

}  // namespace dynamod::lora
