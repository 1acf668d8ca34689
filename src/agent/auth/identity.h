// Who a ServiceAccount token says its bearer is, checked without the API server. Pure.
//
// A token is therefore accepted until a minute after it expires, even if its pod or ServiceAccount
// is deleted. Its audience names the agent's namespace, so a captured token is useless in any
// other. Within that namespace, a pod that poses as a worker, or inherits a deleted worker's
// address, receives the tokens of the operator and the gateways.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "agent/auth/access.h"
#include "base/system/clock.h"
#include "protocol/jwt/key_set.h"

namespace dynamod::agent {

// The accounts whose tokens an agent accepts.
struct TrustedAccounts {
  std::string name_space;                     // the agent's, which is part of the audience
  std::string operator_account;               // "NAMESPACE/NAME"
  std::vector<std::string> gateway_accounts;  // names in `name_space`
  std::string peer_account = {};              // the agent's own, "NAMESPACE/NAME"; "" for no peers
};

// "NAMESPACE/NAME" of a token's subject, without any check; "" if it names no ServiceAccount.
[[nodiscard]] std::string claimed_account(std::string_view token);

// Error kInvalid, which names the flag, unless the accounts have these forms.
[[nodiscard]] Result<> validate(const TrustedAccounts& accounts);

struct Denial {
  enum class Cause : std::uint8_t {
    kNoToken,
    kInvalidToken,
    kNoKeys,
    kUnknownKey,
    kExpired,  // The token has expired or is not valid yet.
    kWrongAudience,
    kWrongAccount,
    kForbiddenRoute,
  };

  // Names each Cause, in order, for metrics, logs and placement::kDeniedHeader.
  static constexpr auto kWords = std::to_array<std::string_view>(
      {"no_token", "invalid_token", "no_keys", "unknown_key", "expired", "wrong_audience",
       "wrong_account", "forbidden_route"});

  Cause cause;
  std::string message;  // quotes claims only after their signature is verified

  [[nodiscard]] std::string_view word() const { return kWords.at(static_cast<std::size_t>(cause)); }
};

struct Identity {
  Caller caller;
  WallTime valid_until;  // It includes the leeway for clock skew.
};

// Checks the signature, then the times, the audience and the subject.
[[nodiscard]] std::expected<Identity, Denial> identify(std::string_view token,
                                                       const jwt::KeySet& keys,
                                                       const TrustedAccounts& accounts,
                                                       WallTime now);
// The same without the signature, which the caller must have checked in another way.
[[nodiscard]] std::expected<Identity, Denial> identify_claims(const json::object& claims,
                                                              const TrustedAccounts& accounts,
                                                              WallTime now);

}  // namespace dynamod::agent
