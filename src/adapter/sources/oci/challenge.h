// A registry's request for credentials (RFC 9110 section 11.6.1), and its token server's answer.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "http/message.h"

namespace dynamod::adapter {

struct RegistryChallenge {
  enum class Scheme : std::uint8_t { kBasic, kBearer };

  Scheme scheme = Scheme::kBasic;
  std::string realm = {};  // With kBearer, this is the token server's URL.
  std::string service = {};
  std::string scope = {};

  friend bool operator==(const RegistryChallenge&, const RegistryChallenge&) = default;
};

// Reads all WWW-Authenticate headers, and prefers Bearer to Basic. Other schemes are ignored.
[[nodiscard]] std::optional<RegistryChallenge> parse_registry_challenge(
    const http::Headers& headers);

struct RegistryAuthorization {
  std::string header = {};  // the value of Authorization: a secret
  Duration lifetime = {};
};

// Error kBadRequest, which does not repeat the text.
[[nodiscard]] Result<RegistryAuthorization> parse_registry_token(std::string_view text);

}  // namespace dynamod::adapter
