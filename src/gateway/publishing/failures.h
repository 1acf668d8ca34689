// Why a version could not be published, how long that is tolerated, and what the trainer is told.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/publishing/call.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/wait.h"

namespace dynamod::gateway {

struct LoadFailure {
  std::string reason = {};  // as in a model's status
  std::string message = {};
  std::string pod = {};  // if it is one worker's
};

// A shared file system may show a checkpoint late. A trainer waits, so all else gets little time.
inline constexpr kinds::Patience kPublishingPatience{.for_pods = std::chrono::seconds(3),
                                                     .for_outage = {},
                                                     .for_retry = std::chrono::seconds(3),
                                                     .for_late_files = std::chrono::seconds(10)};

[[nodiscard]] bool blames_caller(const LoadFailure& failure);

// What keeps the version in the spec from serving, unless waiting is all that it takes.
[[nodiscard]] std::optional<LoadFailure> failure_of(const kinds::DynamoModel& model);

// False if the API server has refused the change itself.
[[nodiscard]] bool is_worth_repeating(const Error& error);

// Its code is the reason.
[[nodiscard]] ApiError not_published(const TrainerCall& call, const LoadFailure& failure);
// The same for every kind of owner.
[[nodiscard]] ApiError name_taken(std::string_view name);
[[nodiscard]] ApiError api_server_failed(const TrainerCall& call, const Error& error);
// `cause` is a sentence without its full stop.
[[nodiscard]] ApiError call_unavailable(std::string_view cause);

}  // namespace dynamod::gateway
