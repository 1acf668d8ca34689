// Resolves the model name in a request to a Target, and chooses the version that serves it.
// Failures are returned as the errors that the client gets.
#pragma once

#include <expected>
#include <string_view>

#include "base/system/rng.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "protocol/inference/session.h"

namespace dynamod::gateway {

// Returns whether the tenant has access to the target. A null tenant has access to all. The
// functions below report a forbidden model as an unknown one, so a tenant cannot discover names.
[[nodiscard]] bool may_use(const Tenant* tenant, const Target& target);

// Finds a base model or an adapter that the tenant may use, even one that is not yet accepted.
[[nodiscard]] std::expected<Target, ApiError> find_allowed(const Router& router,
                                                           const Tenant* tenant,
                                                           std::string_view name);
// Works like find_allowed(), but fails for an adapter that the operator has not accepted.
[[nodiscard]] std::expected<Target, ApiError> find_served(const Router& router,
                                                          const Tenant* tenant,
                                                          std::string_view name);
// Succeeds if the target is accepted or worth waiting for. An adapter that has not failed is worth
// waiting for while its base model's first worker starts, and always with --await-models or
// under a folder's prefix.
[[nodiscard]] std::expected<void, ApiError> check_usable(const Target& target,
                                                         const GatewayOptions& options,
                                                         SteadyTime now);

// Chooses between the stable version of exchange.target and its canary. The client's version header
// decides if there is one. Otherwise choose_version() does, by the user or else the session.
[[nodiscard]] std::expected<VersionChoice, ApiError> version_for(const Exchange& exchange,
                                                                 const inference::Session& session,
                                                                 Upstream upstream, Rng& rng);

// Looks the target up again between attempts, because its model may have changed. An adapter never
// turns into a base model, or the reverse. A canary that has gone turns into the stable version, or
// into an error if it was forced.
[[nodiscard]] std::expected<Target, ApiError> find_again(const Router& router, const Tenant* tenant,
                                                         const Target& target);

}  // namespace dynamod::gateway
