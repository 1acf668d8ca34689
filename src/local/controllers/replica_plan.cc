// The order in which pods go is Kubernetes' own: what serves least, goes first.
#include "local/controllers/replica_plan.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <tuple>
#include <utility>

#include "base/document/json_fields.h"
#include "kube/encode.h"
#include "local/controllers/owned.h"

namespace dynamod::controllers::builtin {

namespace {

constexpr std::string_view kDeletionCost = "controller.kubernetes.io/pod-deletion-cost";

int phase_rank(const Pod& pod) {
  if (pod.status.phase == "Running") return 2;
  return pod.status.phase == "Unknown" ? 1 : 0;
}

std::int32_t deletion_cost(const Pod& pod) {
  const std::string_view text = pod.metadata.annotation(kDeletionCost);
  std::int32_t cost = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), cost);
  return error == std::errc() && end == text.data() + text.size() ? cost : 0;
}

std::int32_t restarts(const Pod& pod) {
  std::int32_t most = 0;
  for (const auto& container : pod.status.container_statuses)
    most = std::max(most, container.restart_count);
  return most;
}

// Ages are compared by their order of magnitude, so that not always the newest goes. 0 is no age.
int magnitude(std::optional<WallTime> since, WallTime now) {
  if (!since) return -2;
  const double age = static_cast<double>((now - *since).count());
  return age > 0 ? static_cast<int>(std::log2(age)) : -1;
}

// Smaller goes first.
struct Worth {
  bool assigned;
  int phase;
  bool ready;
  std::int32_t cost;
  std::ptrdiff_t alone;  // less with more siblings on its node
  int ready_magnitude;
  std::int32_t steady;  // less with more restarts
  int age_magnitude;
  std::string_view uid;

  friend auto operator<=>(const Worth&, const Worth&) = default;
};

Worth worth_of(const Pod& pod, const std::map<std::string, std::ptrdiff_t>& on_node, WallTime now) {
  const auto neighbours = on_node.find(pod.spec.node_name);
  return {.assigned = !pod.spec.node_name.empty(),
          .phase = phase_rank(pod),
          .ready = is_ready(pod),
          .cost = deletion_cost(pod),
          .alone = neighbours == on_node.end() ? 0 : -neighbours->second,
          .ready_magnitude = magnitude(available_at(pod, 0), now),
          .steady = -restarts(pod),
          .age_magnitude = magnitude(pod.metadata.creation_timestamp, now),
          .uid = pod.metadata.uid};
}

}  // namespace

void rank_for_removal(Pods& pods, const Pods& siblings, WallTime now) {
  std::map<std::string, std::ptrdiff_t> on_node;
  for (const PodPtr& pod : siblings)
    if (is_active(*pod)) ++on_node[pod->spec.node_name];
  std::ranges::sort(pods, {}, [&](const PodPtr& pod) { return worth_of(*pod, on_node, now); });
}

ReplicaPlan plan_replicas(const ReplicaSet& set, const Pods& active, const Pods& siblings,
                          WallTime now) {
  const auto wanted = static_cast<std::size_t>(std::max(set.spec.replicas, 0));
  if (active.size() < wanted) return {.create = std::min(wanted - active.size(), kReplicaBurst)};
  const std::size_t surplus = std::min(active.size() - wanted, kReplicaBurst);
  if (surplus == 0) return {};
  ReplicaPlan plan{.remove = active};
  rank_for_removal(plan.remove, siblings, now);
  plan.remove.resize(surplus);
  return plan;
}

ReplicaSetStatus report_replicas(const ReplicaSet& set, const ReplicaCounts& counts, WallTime now) {
  ReplicaSetStatus status = set.status;
  status.observed_generation = set.metadata.generation;
  status.replicas = static_cast<std::int32_t>(counts.active.size());
  status.fully_labeled_replicas = status.ready_replicas = status.available_replicas = 0;
  status.terminating_replicas = static_cast<std::int32_t>(counts.terminating);
  const json::value* const labels = find_json(set.spec.pod_template, "metadata.labels");
  const json::object wanted = labels && labels->is_object() ? labels->get_object() : json::object();
  for (const PodPtr& pod : counts.active) {
    const bool labelled = std::ranges::all_of(wanted, [&](const auto& label) {
      const auto found = pod->metadata.labels.find(std::string_view(label.key()));
      return found != pod->metadata.labels.end() && label.value() == json::value(found->second);
    });
    if (labelled) ++status.fully_labeled_replicas;
    if (is_ready(*pod)) ++status.ready_replicas;
    if (is_available(*pod, set.spec.min_ready_seconds, now)) ++status.available_replicas;
  }
  if (!counts.failure) {
    remove_condition(status.conditions, "ReplicaFailure");
  } else if (find_condition(status.conditions, "ReplicaFailure") == nullptr) {
    const bool too_few = status.replicas < set.spec.replicas;
    set_condition(status.conditions, {.type = "ReplicaFailure",
                                      .status = kube::ConditionStatus::kTrue,
                                      .last_transition_time = now,
                                      .reason = too_few ? "FailedCreate" : "FailedDelete",
                                      .message = *counts.failure});
  }
  return status;
}

std::optional<Duration> until_available(const Pods& active, std::int32_t min_ready_seconds,
                                        WallTime now) {
  std::optional<Duration> soonest;
  if (min_ready_seconds == 0) return soonest;
  for (const PodPtr& pod : active) {
    const auto when = available_at(*pod, min_ready_seconds);
    if (!when || *when <= now) continue;
    soonest = std::min(soonest.value_or(Duration::max()), Duration(*when - now));
  }
  return soonest;
}

json::value pod_of_template(const json::value& pod_template, const kube::ResourceType& owner_type,
                            const kube::ObjectMeta& owner) {
  const json::object& from = pod_template.as_object();
  const json::object& given = object_in(from, "metadata");
  json::object metadata{{"generateName", owner.name + "-"}, {"namespace", owner.ns}};
  for (const std::string_view field : {"labels", "annotations", "finalizers"})
    if (const json::value* const value = value_in(given, field)) metadata[field] = *value;
  metadata["ownerReferences"] = json::array{kube::to_json(controller_reference(owner_type, owner))};
  return {{"apiVersion", "v1"},
          {"kind", "Pod"},
          {"metadata", std::move(metadata)},
          {"spec", object_in(from, "spec")}};
}

}  // namespace dynamod::controllers::builtin
