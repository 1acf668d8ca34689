// Neither condition changes Ready: the loaded copies go on serving.
#include "controllers/model/status/source_status.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/utf8.h"
#include "kube/condition.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kDigestsInMessage = 3;
constexpr std::size_t kPodsPerDigest = 3;

bool is_stalled(const ModelWorld& world) {
  return !world.problems.empty() || world.conflict_owner || world.source.denial;
}

std::string handled_request(const ModelWorld& world, const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const std::string_view value = model.metadata.annotation(kinds::kReconcileAnnotation);
  const bool is_pending = !world.source.request.empty() && !plan.handles_request;
  if (value.empty() || (is_pending && !is_stalled(world)))
    return model.status.last_handled_reconcile_at;
  return std::string(cut_utf8(value, kHandledRequestBytesMax));
}

std::optional<Obstacle> fetch_failure(const ModelWorld& world, const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const Resolution& resolution = world.source.resolution;
  if (!resolution.failure) {
    // After a restart, the stored condition holds until the source has been tried again.
    const kube::Condition* stored =
        kube::find_condition(model.status.conditions, kinds::kFetchFailedCondition);
    const bool holds = stored != nullptr && resolution.revision.empty() &&
                       stored->observed_generation == model.metadata.generation;
    return holds ? std::optional(Obstacle{stored->reason, stored->message}) : std::nullopt;
  }
  // Ready or Degraded reports these.
  const Versions& versions = plan.versions;
  if (versions.awaits_secret || (is_on_demand(model) && versions.is_unresolved()))
    return std::nullopt;
  const bool is_retried = world.source.interval || versions.is_unresolved();
  if (!is_retried && resolution.generation != model.metadata.generation) return std::nullopt;
  return Obstacle{std::string(to_string(resolution.failure->reason)),
                  fmt::format("The source cannot be used, so what is loaded stays{}: {}",
                              is_retried ? "" : " until dynamod.dev/reconcile gets a new value",
                              resolution.failure->message)};
}

using PodsByDigest = std::map<std::string_view, std::vector<std::string_view>>;

// Empty during a rollout, in which copies are meant to differ.
PodsByDigest reported_digests(const ModelWorld& world, const ModelPlan& plan) {
  PodsByDigest pods;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const Verdict& verdict = plan.verdicts[i];
    if (!endpoint.is_endpoint || verdict.reason == lora::EndpointReason::kAgentRequired) continue;
    if (verdict.loaded == Loaded::kOther) return {};
    const auto& told = endpoint.adapter(world.model->spec.model_name).told;
    if (verdict.loaded == Loaded::kWanted && told && !told->digest.empty())
      pods[told->digest].push_back(endpoint.pod_name);
  }
  return pods;
}

std::optional<Obstacle> content_difference(const ModelWorld& world, const ModelPlan& plan) {
  const PodsByDigest digests = reported_digests(world, plan);
  if (digests.size() < 2) return std::nullopt;
  std::vector<std::string> parts;
  for (const auto& [digest, pods] : digests) {
    if (parts.size() == kDigestsInMessage) break;
    const std::span<const std::string_view> shown(pods.data(),
                                                  std::min(pods.size(), kPodsPerDigest));
    const std::size_t others = pods.size() - shown.size();
    parts.push_back(fmt::format("{} on {}{}", lora::worker_text(digest), fmt::join(shown, ", "),
                                others == 0 ? "" : fmt::format(" and {} more", others)));
  }
  return Obstacle{"DigestsDiffer",
                  fmt::format("Workers hold {} versions of the source: {}. To load the current one "
                              "everywhere, give the annotation dynamod.dev/reconcile a new value; "
                              "to prevent this, set spec.source.digest or spec.source.interval",
                              digests.size(), fmt::join(parts, "; "))};
}

}  // namespace

bool has_unreported_request(const kinds::DynamoModel& model) {
  const std::string_view value = model.metadata.annotation(kinds::kReconcileAnnotation);
  return !value.empty() &&
         cut_utf8(value, kHandledRequestBytesMax) != model.status.last_handled_reconcile_at;
}

void put_problem(const kinds::DynamoModel& model, std::string_view type,
                 const std::optional<Obstacle>& problem, WallTime now,
                 kinds::DynamoModelStatus& status) {
  if (!problem) {
    std::erase_if(status.conditions, [&](const auto& one) { return one.type == type; });
    return;
  }
  kube::Condition condition;
  condition.type = type;
  condition.status = kube::ConditionStatus::kTrue;
  condition.reason = problem->reason;
  condition.message = problem->message;
  condition.observed_generation = model.metadata.generation;
  kube::set_condition(status.conditions, std::move(condition), now);
}

void put_source_status(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                       kinds::DynamoModelStatus& status) {
  const kinds::DynamoModel& model = *world.model;
  status.last_handled_reconcile_at = handled_request(world, plan);
  if (world.discovery_failure || model.spec.model_type != kinds::ModelType::kLora) return;
  const bool is_active = !model.metadata.deleting() && !is_stalled(world);
  put_problem(model, kinds::kFetchFailedCondition,
              is_active ? fetch_failure(world, plan) : std::nullopt, now, status);
  put_problem(model, kinds::kContentDiffersCondition, content_difference(world, plan), now, status);
}

}  // namespace dynamod::controllers::model
