// Lets a client require the adapter files with a certain digest. The digest is compared before a
// worker is chosen, and again with the answer. Each gateway replica learns of a newly published
// version from its own watch, so a request waits briefly for one that this replica does not know.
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

// Returns the value of placement::kRequireDigestHeader, "" without it, or a 400 if it is malformed.
[[nodiscard]] std::expected<std::string, ApiError> required_digest(const http::Headers& headers);

// Returns true if this replica may be behind: the name is unknown but could have been published, or
// its model lacks the required digest. A model that the tenant may not use counts as unknown.
[[nodiscard]] bool may_lag(const SharedState& shared, const Exchange& exchange,
                           std::string_view name);

// Waits up to kReplicaLagMax while may_lag() is true. The pointers must outlive the task.
[[nodiscard]] Task<> catch_up(const Context* context, SharedState* shared, const Exchange* exchange,
                              std::string name);

// Returns the version of exchange.target that may have the required digest, or a 409 if none can.
// It takes the place of version_for(), so the client's version header does not affect the choice.
[[nodiscard]] std::expected<VersionChoice, ApiError> version_with_digest(const Exchange& exchange,
                                                                         Upstream upstream);

// Returns a 409 if a successful answer came from other files than the required ones. The version
// may have been replaced while the request waited, and an unpinned model's workers may differ.
[[nodiscard]] std::optional<ApiError> check_answered_digest(const Exchange& exchange,
                                                            const Answer& answer);

}  // namespace dynamod::gateway
