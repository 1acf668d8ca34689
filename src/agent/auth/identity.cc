// The issuer is not compared: the keys are the cluster's own, and it may have several issuers.
#include "agent/auth/identity.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/host_names.h"
#include "base/text/timestamp.h"
#include "protocol/jwt/token.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::agent {

namespace {

using Cause = Denial::Cause;

constexpr std::string_view kSubjectPrefix = "system:serviceaccount:";

std::unexpected<Denial> denied(Cause cause, std::string message) {
  return std::unexpected(Denial{cause, std::move(message)});
}

// "NAMESPACE/NAME", or "" if the subject is no ServiceAccount.
std::string account_of(std::string_view subject) {
  if (!subject.starts_with(kSubjectPrefix)) return "";
  std::string account(subject.substr(kSubjectPrefix.size()));
  std::ranges::replace(account, ':', '/');
  return account;
}

std::expected<json::value, Denial> signed_claims(std::string_view token, const jwt::KeySet& keys) {
  const auto parts = jwt::split(token);
  const json::value header = parts ? jwt::decode_part(parts->header).value_or(nullptr) : nullptr;
  if (header.is_null()) return denied(Cause::kInvalidToken, "the token is not a JSON Web Token");
  if (keys.empty()) {
    return denied(Cause::kNoKeys,
                  "the agent has no keys from the cluster's /openid/v1/jwks or its issuer, and no "
                  "TokenReview confirmed the token; its log says why");
  }
  const auto key = keys.find(string_at(header, "kid"));
  if (key == keys.end()) {
    return denied(
        Cause::kUnknownKey,
        "the token is signed with a key that the cluster's /openid/v1/jwks does not list, and "
        "neither its issuer nor a TokenReview confirmed it; the agent's log says why");
  }
  if (!jwt::is_signed(key->second.get(), *parts, header)) {
    return denied(Cause::kInvalidToken, "the token's signature is invalid");
  }
  Result<json::value> claims = jwt::decode_part(parts->payload);
  if (!claims) return denied(Cause::kInvalidToken, "the token's claims are not a JSON object");
  return *std::move(claims);
}

std::expected<WallTime, Denial> valid_until(const json::object& claims, WallTime now) {
  const auto expires = jwt::time_at(claims, "exp");
  const auto begins = claims.contains("nbf") ? jwt::time_at(claims, "nbf") : WallTime();
  if (!expires || !begins) {
    return denied(Cause::kInvalidToken, "the token has no lifetime; use one from a TokenRequest");
  }
  if (now >= *expires + jwt::kTokenLeeway || now + jwt::kTokenLeeway < *begins) {
    return denied(Cause::kExpired,
                  fmt::format("the token is valid from {} to {}; check that it is renewed, and the "
                              "clock of the agent's node",
                              format_time(*begins), format_time(*expires)));
  }
  return *expires + jwt::kTokenLeeway;
}

}  // namespace

std::string claimed_account(std::string_view token) {
  const auto parts = jwt::split(token);
  if (!parts) return "";
  return account_of(string_at(jwt::decode_part(parts->payload).value_or(nullptr), "sub"));
}

Result<> validate(const TrustedAccounts& accounts) {
  const std::string_view account = accounts.operator_account;
  const std::size_t slash = account.find('/');
  if (slash == std::string_view::npos || !has_subdomain_characters(account.substr(0, slash)) ||
      !has_subdomain_characters(account.substr(slash + 1))) {
    return fail(Error::Kind::kInvalid,
                "--agent-auth needs --operator-account NAMESPACE/NAME, the operator's "
                "ServiceAccount");
  }
  if (!std::ranges::all_of(accounts.gateway_accounts, has_subdomain_characters)) {
    return fail(Error::Kind::kInvalid,
                "--gateway-account takes the name of a ServiceAccount in the agent's namespace");
  }
  return {};
}

std::expected<Identity, Denial> identify(std::string_view token, const jwt::KeySet& keys,
                                         const TrustedAccounts& accounts, WallTime now) {
  TRY(const json::value document, signed_claims(token, keys));
  return identify_claims(document.get_object(), accounts, now);
}

std::expected<Identity, Denial> identify_claims(const json::object& claims,
                                                const TrustedAccounts& accounts, WallTime now) {
  TRY(const WallTime until, valid_until(claims, now));
  const std::string audience = placement::agent_audience(accounts.name_space);
  const std::string account = account_of(text_in(claims, "sub"));
  const auto audiences = jwt::audiences_of(claims);
  if (std::ranges::count(audiences, audience) == 0) {
    if (std::ranges::count(audiences, placement::kPeerAudience) == 0) {
      return denied(Cause::kWrongAudience, "the token is not for the audience " + audience);
    }
    if (!account.empty() && account == accounts.peer_account) return Identity{Caller::kPeer, until};
    return denied(Cause::kWrongAccount,
                  fmt::format("the ServiceAccount \"{}\" is not that of this agent's "
                              "--peer-token-file",
                              account));
  }
  if (account == accounts.operator_account) return Identity{Caller::kOperator, until};
  for (const std::string& gateway : accounts.gateway_accounts) {
    if (account == accounts.name_space + "/" + gateway) return Identity{Caller::kGateway, until};
  }
  return denied(Cause::kWrongAccount,
                fmt::format("the ServiceAccount \"{}\" is neither the agent's --operator-account "
                            "({}) nor a --gateway-account",
                            account, accounts.operator_account));
}

}  // namespace dynamod::agent
