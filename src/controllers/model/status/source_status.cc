// Derives the conditions FetchFailed and ContentDiffers. Neither changes Ready, because the loaded
// copies keep serving.
#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/utf8.h"
#include "controllers/model/status/status_parts.h"
#include "kinds/model/reasons.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kDigestsInMessage = 3;
constexpr std::size_t kPodsPerDigest = 3;

}  // namespace

std::optional<Obstacle> fetch_failure(const ModelWorld& world, const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const Resolution& resolution = world.source.resolution;
  if (plan.goal.mode == Mode::kDeleting || stall(world)) return std::nullopt;
  // After a restart, the stored condition holds until the source has been tried again.
  if (!resolution.failure)
    return resolution.revision.empty() ? current_cause(world, kinds::kFetchFailedCondition)
                                       : std::nullopt;
  // These failures are reported by Ready or Degraded instead.
  const Versions& versions = plan.goal.versions;
  if (versions.awaits_secret || (is_on_demand(model) && versions.is_unresolved()))
    return std::nullopt;
  const bool is_retried = world.source.interval || versions.is_unresolved();
  if (!is_retried && resolution.generation != model.metadata.generation) return std::nullopt;
  return Obstacle{std::string(to_string(resolution.failure->reason)),
                  fmt::format("The source cannot be used, so what is loaded stays{}: {}",
                              is_retried ? "" : " until dynamod.dev/reconcile gets a new value",
                              resolution.failure->message)};
}

std::optional<Obstacle> content_difference(const ModelPlan& plan) {
  std::map<std::string_view, std::vector<std::string_view>> digests;  // the pods of each
  for (const EndpointPlan& one : plan.endpoints) {
    if (!one.view.is_endpoint || one.state == CopyState::kAgentRequired) continue;
    if (one.remaining() == Loaded::kOther) return std::nullopt;  // A rollout is in progress.
    const auto& told = one.adapter.told;
    // The agent's last list may be from before the load that has just ended.
    if (one.remaining() == Loaded::kWanted && told && !told->digest.empty() &&
        (told->source.empty() || one.adapter.source == told->source))
      digests[told->digest].push_back(one.worker.pod_name);
  }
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
  return Obstacle{word_of(kinds::Reason::kDigestsDiffer),
                  fmt::format("Workers hold {} versions of the source: {}. To load the current one "
                              "everywhere, give the annotation dynamod.dev/reconcile a new value; "
                              "to prevent this, set spec.source.digest or spec.source.interval",
                              digests.size(), fmt::join(parts, "; "))};
}

bool has_unreported_request(const kinds::DynamoModel& model) {
  const std::string_view value = model.metadata.annotation(kinds::kReconcileAnnotation);
  return !value.empty() &&
         cut_utf8(value, kHandledRequestBytesMax) != model.status.last_handled_reconcile_at;
}

}  // namespace dynamod::controllers::model
