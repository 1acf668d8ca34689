// The spec, and the Deployment's rollout annotations in the terms of a LeaderWorkerSet.
#include "controllers/graph/workload/leader_worker_set.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_rollout.h"
#include "controllers/graph/workload/workload.h"

namespace dynamod::controllers::graph {

namespace {

enum class Rounding : std::uint8_t { kDown, kUp };

// Returns at most `replicas`.
Result<std::int64_t> annotated_groups(const kube::Labels& annotations, std::string_view key,
                                      std::int64_t replicas, Rounding rounding) {
  constexpr std::int64_t kHundred = 100;
  const auto found = annotations.find(key);
  std::string_view text = found == annotations.end() ? kDefaultRolloutShare : found->second;
  const bool is_percentage = text.ends_with('%');
  if (is_percentage) text.remove_suffix(1);
  std::uint32_t number = 0;
  const char* const last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, number);
  if (error != std::errc() || end != last)
    return fail(Error::Kind::kInvalid,
                fmt::format(R"(the annotation {} must be a number or a percentage, such as "1" or )"
                            R"("25%")",
                            key));
  if (!is_percentage) return std::min<std::int64_t>(number, replicas);
  const std::int64_t share = std::min<std::int64_t>(number, kHundred) * replicas;
  return (share + (rounding == Rounding::kUp ? kHundred - 1 : 0)) / kHundred;
}

// Empty without annotations: the default of LeaderWorkerSet needs no spare nodes. Percentages are
// resolved here, because it refuses two that round to 0, where a Deployment replaces one pod.
Result<json::object> group_rollout(const kube::Labels& annotations, std::int64_t replicas) {
  std::int64_t surge = 0;
  std::int64_t unavailable = replicas;
  const auto strategy = annotations.find(kStrategy);
  if (strategy == annotations.end() || strategy->second != "Recreate") {
    if (!annotations.contains(kMaxSurge) && !annotations.contains(kMaxUnavailable))
      return json::object();
    TRY(surge, annotated_groups(annotations, kMaxSurge, replicas, Rounding::kUp));
    TRY(unavailable, annotated_groups(annotations, kMaxUnavailable, replicas, Rounding::kDown));
  }
  if (surge == 0 && unavailable == 0) unavailable = 1;
  return json::object{{"type", "RollingUpdate"},
                      {"rollingUpdateConfiguration",
                       json::object{{"maxSurge", surge}, {"maxUnavailable", unavailable}}}};
}

}  // namespace

Result<Wanted> render_leader_worker_set(const kinds::DynamoComponentDeployment& component,
                                        const ComponentLabels& labels, GroupTemplates templates) {
  // An InferencePool sends requests to every pod with this label.
  if (!templates.followers_serve)
    make_object(make_object(templates.follower, "metadata"), "labels").erase(kComponentClassLabel);
  Wanted set = wanted_object(kLeaderWorkerSets, workload_key(component), labels.deployment,
                             labels.annotations);
  json::object& spec = make_object(set.object, "spec");
  if (component.spec.replicas) spec["replicas"] = *component.spec.replicas;
  spec["startupPolicy"] = "LeaderCreated";  // a leader is not ready without its followers
  const kube::Labels annotations = has_managed_weights(component.spec)
                                       ? with_weights_rollout(labels.annotations)
                                       : labels.annotations;
  TRY(json::object rollout, group_rollout(annotations, component.spec.replicas.value_or(1)));
  if (!rollout.empty()) spec["rolloutStrategy"] = std::move(rollout);
  spec[pods_field(kLeaderWorkerSets)] =
      json::object{{"size", component.spec.multinode.value_or(kinds::Multinode()).node_count},
                   {"leaderTemplate", std::move(templates.leader)},
                   {"workerTemplate", std::move(templates.follower)}};
  return set;
}

}  // namespace dynamod::controllers::graph
