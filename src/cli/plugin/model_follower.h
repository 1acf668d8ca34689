// The one loop in which `add` and `apply` wait for models and show their progress.
#pragma once

#include <string>
#include <vector>

#include "cli/plugin/session.h"
#include "ui/overview/model_set_wait.h"

namespace dynamod::plugin {

struct FollowRequest {
  std::string ns = {};
  std::vector<overview::AwaitedModel> models = {};  // Each has its name and its UID.
  std::string only_base = {};  // If all models have one base model, no other workers are watched.
  Duration limit = {};
  Duration quiet_for = {};  // A shorter wait shows no progress.
};

struct FollowedModels {
  std::vector<overview::AwaitedModel> models = {};  // Those in kWaiting have reached the limit.
  std::string outage = {};  // It says why the API server was not reached at the end, or is "".
};

// Shows no progress if the session prints a document. Error kForbidden if the models cannot be
// watched.
[[nodiscard]] Async<FollowedModels> follow_models(Session& session, FollowRequest request);

// Prints the warnings about a ready model's answers to standard error.
void note_answer_warnings(const view::Model& model);
void note_answer_warnings(const kinds::DynamoModel& model);

}  // namespace dynamod::plugin
