// The terms under which a source is read: with whose credentials, from where, and what its content
// must be. They travel beside the URI, from the operator or a gateway to an agent, and are no
// secret.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::lora {

inline constexpr std::size_t kPrefixesMax = 64;
inline constexpr std::size_t kPrefixBytesMax = 512;
inline constexpr std::size_t kTrustBundlesMax = 2;  // the model's and the administrator's
inline constexpr std::size_t kTrustBytesMax = std::size_t{32} << 10;

struct SourceTerms {
  // The Secret with the credentials, in the agent's namespace; "" for the agent's own credentials.
  std::string secret = {};
  // "sha256:" and 64 hexadecimal digits; "" for any content.
  std::string digest = {};
  // PEM bundles of public keys and CA certificates. The signature must be valid under each bundle.
  std::vector<std::string> trust = {};
  // The administrator's prefixes that bind this source's redirects, symbolic links and addresses.
  // Empty if no allow-list applies.
  std::vector<std::string> allowed = {};
  // The model's own prefixes, which bind its redirects and symbolic links as well. They are a list
  // of their own because a prefix may be a link: a narrower one is not always a stricter one.
  std::vector<std::string> within = {};

  friend auto operator<=>(const SourceTerms&, const SourceTerms&) = default;
};

// Whether a stock worker, which ignores all terms, must not get the source. It may get one that has
// only `allowed`.
[[nodiscard]] bool needs_agent(const SourceTerms& terms);

// The members have the names of the fields; empty ones are left out.
[[nodiscard]] json::object encode_source_terms(const SourceTerms& terms);

// Error kInvalid, also for an unknown member: a term that an agent ignored would not be enforced.
[[nodiscard]] Result<SourceTerms> parse_source_terms(const json::value& value);

// Identifies what the content was checked against, `digest` and `trust`; "" if both are empty.
[[nodiscard]] std::string integrity_hash(const SourceTerms& terms);

// Whether `text` is "sha256:" and 64 lower-case hexadecimal digits.
[[nodiscard]] bool is_content_digest(std::string_view text);

}  // namespace dynamod::lora
