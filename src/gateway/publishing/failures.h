// Why a version could not be published, how long that is tolerated, and what the trainer is told.
// Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/publishing/call.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::gateway {

struct LoadFailure {
  std::string reason = {};  // as in a model's status
  std::string message = {};
  std::string pod = {};  // if it is one worker's
};

// Each reason may last for a while before it ends a call, because a network mount may show files
// late, or in parts.
class Tolerance {
 public:
  [[nodiscard]] bool is_used_up(const std::string& reason, SteadyTime now);

 private:
  std::map<std::string, SteadyTime> first_seen_;
};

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
