// The parts of a JSON Web Token (RFC 7515, 7518, 7519), and the check of its signature.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>

#include "base/document/json.h"
#include "base/system/clock.h"

namespace dynamod::jwt {

inline constexpr std::size_t kTokenSizeMax = 16'384;  // a header line is not longer either
// Peers' clocks may differ by this much.
inline constexpr Duration kTokenLeeway = std::chrono::minutes(1);

// Views into the token, still encoded.
struct Parts {
  std::string_view header;
  std::string_view payload;
  std::string_view signature;
  std::string_view signed_text;
};

// Returns nothing unless the token has three parts and at most kTokenSizeMax bytes.
[[nodiscard]] std::optional<Parts> split(std::string_view token);
// Decodes the header or the payload. An error unless it is a JSON object.
[[nodiscard]] Result<json::value> decode_part(std::string_view part);

// The one algorithm that is accepted with `key`: RS256, ES256, ES384 or ES512.
[[nodiscard]] std::string_view algorithm_of(const EVP_PKEY* key);
// Whether `key` has signed the token, and `header` names the key's algorithm. A token never chooses
// the algorithm.
[[nodiscard]] bool is_signed(EVP_PKEY* key, const Parts& parts, const json::value& header);

// Returns nothing if the claim is absent, or no whole number of seconds in range.
[[nodiscard]] std::optional<WallTime> time_at(const json::object& payload, std::string_view name);
// The claim "aud", which may be one string or a list.
[[nodiscard]] std::vector<std::string> audiences_of(const json::object& payload);

}  // namespace dynamod::jwt
