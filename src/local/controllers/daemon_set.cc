// Pods are bound to their node by affinity, so that the scheduler still checks for room.
#include "local/controllers/daemon_set.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "base/document/json_fields.h"
#include "kube/decode.h"
#include "local/controllers/replica_plan.h"
#include "local/controllers/revisions.h"
#include "local/controllers/rollout.h"

namespace dynamod::controllers::builtin {

namespace {

constexpr const char* kRequired = "requiredDuringSchedulingIgnoredDuringExecution";

struct Tolerated {
  const char* key;
  const char* effect;
};

// Daemons run on nodes that are in trouble.
constexpr Tolerated kTolerated[] = {
    {"node.kubernetes.io/not-ready", "NoExecute"},
    {"node.kubernetes.io/unreachable", "NoExecute"},
    {"node.kubernetes.io/disk-pressure", "NoSchedule"},
    {"node.kubernetes.io/memory-pressure", "NoSchedule"},
    {"node.kubernetes.io/pid-pressure", "NoSchedule"},
    {"node.kubernetes.io/unschedulable", "NoSchedule"},
};

json::value daemon_pod(const DaemonSet& set, const std::string& revision) {
  json::value pod = pod_of_template(set.spec.pod_template, DaemonSet::kType, set.metadata);
  make_object(make_object(pod.as_object(), "metadata"), "labels")[kRevisionLabel] = revision;
  json::array& tolerations = make_array(make_object(pod.as_object(), "spec"), "tolerations");
  for (const auto& [key, effect] : kTolerated)
    tolerations.push_back(json::object{{"key", key}, {"operator", "Exists"}, {"effect", effect}});
  return pod;
}

// The node's name as the only one allowed, beside what the template asks for.
json::value bound_to(json::value pod, const std::string& node) {
  const json::object field{
      {"key", "metadata.name"}, {"operator", "In"}, {"values", json::array{json::string(node)}}};
  json::object& affinity =
      make_object(make_object(make_object(pod.as_object(), "spec"), "affinity"), "nodeAffinity");
  json::array& terms = make_array(make_object(affinity, kRequired), "nodeSelectorTerms");
  if (terms.empty()) terms.push_back(json::object());
  for (json::value& term : terms) term.as_object()["matchFields"] = json::array{field};
  return pod;
}

// Where the pod runs or is meant to.
std::string node_of(const Pod& pod) {
  if (!pod.spec.node_name.empty()) return pod.spec.node_name;
  const json::value* const terms =
      find_json(pod.spec.affinity, std::string("nodeAffinity.") + kRequired + ".nodeSelectorTerms");
  if (terms == nullptr || !terms->is_array() || terms->get_array().empty()) return "";
  const json::value* const values = find_json(terms->get_array()[0], "matchFields[0].values[0]");
  return values != nullptr && values->is_string() ? std::string(values->get_string()) : "";
}

// Room is the scheduler's business.
bool may_run(const Pod& pod, const NodePtr& node) {
  Pod weightless = pod;
  weightless.spec.containers.clear();
  weightless.spec.init_containers.clear();
  const auto roomy = std::make_shared<Node>(*node);
  roomy->status.allocatable["pods"] = "1";
  return unfit_reasons(weightless, {roomy}).empty();
}

}  // namespace

DaemonPlan plan_daemon_set(const DaemonSet& set, const Pods& pods,
                           const std::vector<NodePtr>& nodes, const std::string& revision,
                           WallTime now) {
  DaemonPlan plan;
  DaemonSetStatus& status = plan.status;
  status.observed_generation = set.metadata.generation;
  const json::value wanted = daemon_pod(set, revision);
  std::vector<kube::Problem> ignored;
  const Pod sample = kube::from_json<Pod>(wanted, ignored);
  std::map<std::string, Pods> on_node;
  for (const PodPtr& pod : pods) on_node[node_of(*pod)].push_back(pod);

  Pods outdated;
  for (const NodePtr& node : nodes) {
    Pods here;
    if (const auto found = on_node.extract(node->metadata.name); !found.empty())
      here = std::move(found.mapped());
    if (!may_run(sample, node)) {
      if (!here.empty()) ++status.number_misscheduled;
      for (const PodPtr& pod : here)
        if (!pod->metadata.deleting()) plan.remove.push_back(pod);
      continue;
    }
    ++status.desired_number_scheduled;
    if (here.empty()) plan.create.push_back(bound_to(wanted, node->metadata.name));
    const auto running =
        std::ranges::find_if(here, [](const auto& pod) { return is_active(*pod); });
    for (const PodPtr& pod : here) {
      const bool surplus = running != here.end() && pod != *running;
      if (!pod->metadata.deleting() && (ended(*pod) || surplus)) plan.remove.push_back(pod);
    }
    if (running == here.end()) continue;
    const Pod& pod = **running;
    ++status.current_number_scheduled;
    if (is_ready(pod)) ++status.number_ready;
    if (is_available(pod, set.spec.min_ready_seconds, now)) ++status.number_available;
    if (pod.metadata.label(kRevisionLabel) == revision)
      ++status.updated_number_scheduled;
    else
      outdated.push_back(*running);
  }
  for (const auto& [node, lost] : on_node)
    for (const PodPtr& pod : lost)
      if (!pod->metadata.deleting()) plan.remove.push_back(pod);
  status.number_unavailable = status.desired_number_scheduled - status.number_available;

  if (set.spec.update_strategy.type != "OnDelete") {
    std::int32_t allowed = scaled_value(set.spec.update_strategy.rolling_update.max_unavailable,
                                        status.desired_number_scheduled, Rounding::kUp) -
                           status.number_unavailable;
    for (const PodPtr& pod : outdated) {
      const bool serves = is_available(*pod, set.spec.min_ready_seconds, now);
      if (serves && allowed-- <= 0) continue;
      plan.remove.push_back(pod);
    }
  }
  plan.look_again = until_available(pods, set.spec.min_ready_seconds, now);
  return plan;
}

}  // namespace dynamod::controllers::builtin
