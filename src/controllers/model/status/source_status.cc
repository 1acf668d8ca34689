// Reports what reads of the source have found. None of it changes Ready, because the accepted
// version keeps serving.
#include <algorithm>

#include <fmt/format.h>

#include "controllers/model/status/status_parts.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/reasons.h"

namespace dynamod::controllers::model {

namespace {

bool is_read_planned(const ModelPlan& plan) {
  return std::ranges::count(plan.agenda.resolutions, Track::kRead) > 0;
}

// The failure of a lost version's read is left to the condition Degraded.
const std::optional<Failure>& read_failure(const ModelWorld& world, const ModelPlan& plan) {
  static const std::optional<Failure> kNoFailure;
  const Resolution& read = world.source.read;
  const std::string& request = plan.goal.versions.read_request;
  const bool is_current = request.empty()
                              ? world.applied && read.asked_request == world.applied->request
                              : read.asked_request == request;
  return is_current && is_read_planned(plan) ? read.failure : kNoFailure;
}

// A canary that serves hides the failure of its proposed successor.
std::optional<Failure> unreadable_canary_files(const ModelWorld& world,
                                               const CanaryResult& canary) {
  if (canary.state != CanaryState::kServing || !canary.resolve_failure ||
      kinds::proposal_of(*world.model).kind != kinds::Proposal::Kind::kCanaryFiles)
    return std::nullopt;
  return canary.resolve_failure;
}

// A gateway that does not read status.gone stops serving a folder's adapter for this condition.
std::optional<Obstacle> missing_directory(const ModelWorld& world) {
  const SourceLook& look = world.source.look;
  if (!kinds::is_folder_model(world.model->metadata)) return std::nullopt;
  if (look.state == SourceState::kUnknown && world.status().gone)
    return current_cause(world, kinds::kFetchFailedCondition);
  if (look.state != SourceState::kGone) return std::nullopt;
  return Obstacle{word_of(kinds::Reason::kSourceNotFound), "The source is gone"};
}

// A first digest counts, because it shows that the source's files have been loaded after all.
bool accepts_other_version(const ModelWorld& world, const ModelPlan& plan) {
  const auto& stored = world.status().accepted;
  if (!stored || !plan.accepted) return false;
  return stored->source_hash != plan.accepted->source_hash ||
         stored->digest != plan.accepted->digest;
}

}  // namespace

std::optional<Obstacle> fetch_failure(const ModelWorld& world, const ModelPlan& plan) {
  const SourceView& view = world.source;
  const Versions& versions = plan.goal.versions;
  if (plan.goal.mode == Mode::kDeleting || stall(world)) return std::nullopt;
  if (plan.goal.mode == Mode::kParked) return missing_directory(world);
  std::optional<Failure> failure = read_failure(world, plan);
  if (!failure) failure = unreadable_canary_files(world, plan.canary);
  // While the model waits for the source, Ready or Degraded reports its failure instead.
  if (!failure && !versions.is_unresolved() && !versions.awaits_secret) {
    failure = view.look.failure;
    if (!failure && versions.is_open()) failure = view.resolution.failure;
  }
  if (failure) {
    return Obstacle{
        std::string(to_string(failure->reason)),
        fmt::format("The source cannot be used, so what is loaded stays{}: {}",
                    view.interval ? "" : " until its files are proposed again", failure->message)};
  }
  if (accepts_other_version(world, plan) || world.status().gone) return std::nullopt;
  // The stored condition holds until the source has been tried again.
  const bool is_reading =
      !versions.read_request.empty() && view.read.answered_request != versions.read_request;
  const bool is_untried = view.interval ? view.look.state == SourceState::kUnknown || is_reading
                                        : view.resolution.revision.empty();
  return is_untried && !kinds::has_pending_proposal(*world.model) && !versions.begins_update
             ? current_cause(world, kinds::kFetchFailedCondition)
             : std::nullopt;
}

Text declined_revision(const ModelWorld& world, const ModelPlan& plan,
                       const kinds::DynamoModelStatus& status) {
  const Versions& versions = plan.goal.versions;
  if (!world.source.interval || !status.accepted) return {};
  const Text& stored = world.status().declined_revision;
  if (plan.goal.mode != Mode::kActive) return stored;
  if (read_failure(world, plan) && versions.read_request == followed_request(world))
    return world.source.look.revision;
  const bool is_known =
      world.source.look.state != SourceState::kUnknown &&
      (versions.read_request.empty() || world.source.read.has_found(versions.read_request));
  if (versions.seen && (is_known || stored.empty())) return versions.seen->revision;
  if (!is_known) return stored;
  const kube::Condition* degraded =
      kube::find_condition(status.conditions, kinds::kDegradedCondition);
  const bool has_failed = degraded != nullptr && degraded->reason == kinds::Reason::kUpdateFailed;
  return has_failed ? Text(versions.wanted.revision) : Text();
}

}  // namespace dynamod::controllers::model
