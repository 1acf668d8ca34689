// The two JSON layers of an OpenSSF model-signing signature: the Sigstore bundle with its DSSE
// envelope, and the in-toto statement inside it. Pure, and without cryptography (see signer.h).
// Errors are kInvalid, with a message that continues a sentence about the signature file.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

// The signer's certificate and its CAs. Real chains have up to four.
inline constexpr std::size_t kChainLengthMax = 8;

struct SignatureBundle {
  std::string statement = {};
  std::string signature = {};                  // DER ECDSA, over signed_message()
  std::vector<std::string> certificates = {};  // DER, the signer's first; none for the key method
};

// Refuses keyless signatures.
[[nodiscard]] Result<SignatureBundle> parse_signature_bundle(std::string_view text);

// DSSE's pre-authentication encoding of a statement.
[[nodiscard]] std::string signed_message(std::string_view statement);

// The hexadecimal SHA-256 of each signed file, by its path in the signed directory.
using SignedManifest = std::map<std::string, std::string, std::less<>>;

// Accepts only whole files hashed with SHA-256, which is what `model_signing sign` writes.
[[nodiscard]] Result<SignedManifest> parse_signed_statement(std::string_view statement);

}  // namespace dynamod::adapter
