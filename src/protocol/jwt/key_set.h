// The public keys of a JSON Web Key Set (RFC 7517), as an API server publishes them.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "base/document/json.h"
#include "http/openssl.h"

namespace dynamod::jwt {

inline constexpr std::size_t kKeysMax = 256;  // clusters publish a few

// Maps a key ID to its public key.
using KeySet = std::map<std::string, http::KeyPtr, std::less<>>;

// Reads the RSA keys of 2048 to 8192 bits and the keys on P-256, P-384 and P-521. Other keys, and
// those without an ID, are skipped. Error kInvalid if none remains or there are over kKeysMax.
[[nodiscard]] Result<KeySet> read_key_set(const json::value& document);

}  // namespace dynamod::jwt
