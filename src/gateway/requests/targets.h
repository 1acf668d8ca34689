// Which model and version a request is for.
#pragma once

#include <expected>
#include <string_view>

#include "base/system/rng.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "protocol/inference/session.h"

namespace dynamod::gateway {

// `tenant` may be null. The errors below are the same for a model that the tenant may not use as
// for one that does not exist.
[[nodiscard]] bool may_use(const Tenant* tenant, const Target& target);

// A base model or any adapter.
[[nodiscard]] std::expected<Target, ApiError> find_allowed(const Router& router,
                                                           const Tenant* tenant,
                                                           std::string_view name);
// A base model or an accepted adapter.
[[nodiscard]] std::expected<Target, ApiError> find_served(const Router& router,
                                                          const Tenant* tenant,
                                                          std::string_view name);
// A request may also wait for an adapter that the operator can accept only once its base model has
// a worker, and with --await-models for any that has not failed.
[[nodiscard]] std::expected<void, ApiError> check_usable(const Target& target,
                                                         const GatewayOptions& options,
                                                         SteadyTime now);

// Between the stable version of exchange.target and its canary.
[[nodiscard]] std::expected<VersionChoice, ApiError> version_for(const Exchange& exchange,
                                                                 const inference::Session& session,
                                                                 Upstream upstream, Rng& rng);

// Reads the catalogue again. An adapter never turns into a base model, or the reverse. A canary
// that has gone turns into the stable version, unless the client asked for it.
[[nodiscard]] std::expected<Target, ApiError> find_again(const Router& router, const Tenant* tenant,
                                                         const Target& target);

}  // namespace dynamod::gateway
