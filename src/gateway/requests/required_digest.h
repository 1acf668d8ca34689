// Requests for a version that was published a moment ago. Each replica of a gateway learns of it
// from its own watch, so this one may not know it yet.
#pragma once

#include <chrono>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/attempts/upstream_client.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"

namespace dynamod::gateway {

inline constexpr Duration kReplicaLagMax = std::chrono::seconds(2);

// The value of placement::kRequireDigestHeader, or "".
[[nodiscard]] std::expected<std::string, ApiError> required_digest(const http::Headers& headers);

// Whether the name is unknown and could have been published, or lacks the required digest. The
// answer is the same for a model that the tenant may not use as for one that does not exist.
[[nodiscard]] bool may_lag(const SharedState& shared, const Exchange& exchange,
                           std::string_view name);

// Waits up to kReplicaLagMax while may_lag(). All outlive the task.
[[nodiscard]] Task<> catch_up(const Context* context, SharedState* shared, const Exchange* exchange,
                              std::string name);

// The version of exchange.target that may have the required digest.
[[nodiscard]] std::expected<VersionChoice, ApiError> version_with_digest(const Exchange& exchange,
                                                                         Upstream upstream);

// The version may have been replaced while the request waited, and an unpinned model's workers may
// have different files.
[[nodiscard]] std::optional<ApiError> check_answered_digest(const Exchange& exchange,
                                                            const Answer& answer);

}  // namespace dynamod::gateway
