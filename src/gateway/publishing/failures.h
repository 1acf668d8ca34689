// Finds out why a version could not be published, and makes the errors that trainers get. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/publishing/call.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/wait.h"

namespace dynamod::gateway {

struct LoadFailure {
  std::string reason = {};  // It uses the reasons of a model's status.
  std::string message = {};
  std::string pod = {};
};

// How long a call tolerates each kind of failure. The times are short because the trainer is
// blocked. Missing files get the longest, since a shared file system may show a checkpoint late.
inline constexpr kinds::Patience kPublishingPatience{.for_pods = std::chrono::seconds(3),
                                                     .for_outage = {},
                                                     .for_retry = std::chrono::seconds(3),
                                                     .for_late_files = std::chrono::seconds(10)};

// Returns whether the failure is answered with a 4xx status, as an invalid adapter is.
[[nodiscard]] bool blames_caller(const LoadFailure& failure);

// Returns the failure that keeps the version in the spec from serving. Returns nothing if that
// version is only loading, or if the status is not about this spec yet.
[[nodiscard]] std::optional<LoadFailure> failure_of(const kinds::DynamoModel& model);

// Returns false if the API server has rejected the change as invalid or forbidden.
[[nodiscard]] bool is_worth_repeating(const Error& error);

// Returns the error for a failed load. Its code is the failure's reason, except that NameConflict
// becomes name_taken().
[[nodiscard]] ApiError not_published(const TrainerCall& call, const LoadFailure& failure);
// Returns a 409 that does not reveal who has the name.
[[nodiscard]] ApiError name_taken(std::string_view name);
[[nodiscard]] ApiError api_server_failed(const TrainerCall& call, const Error& error);
// Returns a 503 that asks for a retry. `cause` is a sentence without its full stop.
[[nodiscard]] ApiError call_unavailable(std::string_view cause);

}  // namespace dynamod::gateway
