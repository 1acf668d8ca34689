#include "controllers/graph/generations/handover.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/text/number.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "kinds/worker/next_to_stop.h"

namespace dynamod::controllers::graph {
namespace {

constexpr std::string_view kLowestCost = "-2147483647";

struct Holder {
  std::string name_space = {};
  bool is_prefill = false;
  bool is_leaving = false;
};

struct Stages {
  bool prefill = false;
  bool others = false;
  std::string frontend_name = {};

  void add(const Holder& holder) { (holder.is_prefill ? prefill : others) = true; }
};

// Returns the namespaces that go on serving the adapter, each with the name to ask frontends for.
// That is empty if a holder leaves the namespace, because their answer could be about that one.
// Returns nothing if the adapter does not depend on a leaving pod.
std::optional<std::map<std::string, std::string>> remaining_namespaces(
    const kinds::ServedAdapter& adapter, const std::map<std::string, Holder>& pods,
    bool keeps_prefill) {
  std::map<std::string, Stages> staying;
  std::set<std::string> losing;
  Stages all;
  for (const std::string& name : adapter.holders) {
    const auto pod = pods.find(name);
    if (pod == pods.end()) continue;
    const Holder& holder = pod->second;
    all.add(holder);
    if (holder.is_leaving) {
      losing.insert(holder.name_space);
    } else {
      Stages& stages = staying[holder.name_space];
      stages.add(holder);
      if (const auto listed = adapter.frontend_names.find(name);
          listed != adapter.frontend_names.end())
        stages.frontend_name = listed->second;
    }
  }
  if (losing.empty() || !all.others) return std::nullopt;
  std::map<std::string, std::string> remaining;
  for (const auto& [name_space, stages] : staying) {
    if (stages.others && (stages.prefill || !all.prefill || !keeps_prefill))
      remaining.emplace(name_space, losing.contains(name_space) ? "" : stages.frontend_name);
  }
  return remaining;
}

}  // namespace

// A Deployment first empties the ReplicaSets whose pods are unavailable, oldest first. Those are
// the ones that were held, which is each but the first of the update.
Pods next_to_stop(const UpdatedRole& role, std::int32_t released) {
  const auto owner = [](const kube::Pod& pod) { return pod.metadata.controller_owner()->uid; };
  std::map<std::string, WallTime> set_began;
  WallTime first = WallTime::max();
  for (const auto& pod : role.old_pods) {
    const WallTime created = pod->metadata.creation_timestamp.value_or(WallTime());
    WallTime& began = set_began.try_emplace(owner(*pod), created).first->second;
    began = std::min(began, created);
    first = std::min(first, created);
  }
  Pods pods = role.old_pods;
  std::ranges::sort(pods, {}, [&](const auto& pod) {
    const WallTime began = set_began.at(owner(*pod));
    return std::tuple(
        kube::is_ready(*pod), began == first, began, !kinds::is_next_to_stop(*pod),
        parse_number<std::int32_t>(pod->metadata.annotation(kDeletionCost)).value_or(0),
        pod->metadata.name);
  });
  const std::int32_t staying = role.wanted.replicas.value_or(1) - released;
  pods.resize(pods.size() - std::min(pods.size(), static_cast<std::size_t>(staying)));
  std::erase_if(pods, [](const auto& pod) { return !kube::is_ready(*pod); });
  return pods;
}

// The mark's value is the cost that the pod had before.
json::value toggle_mark(const kube::Pod& pod) {
  json::object annotations{{kinds::kNextToStopAnnotation, pod.metadata.annotation(kDeletionCost)},
                           {kDeletionCost, kLowestCost}};
  if (kinds::is_next_to_stop(pod)) {
    const std::string_view cost = pod.metadata.annotation(kinds::kNextToStopAnnotation);
    annotations[kinds::kNextToStopAnnotation] = nullptr;
    annotations[kDeletionCost] = cost.empty() ? json::value() : json::value(cost);
  }
  return json::object{{"metadata", json::object{{"annotations", std::move(annotations)}}}};
}

HandoverState check_handover(std::span<const kinds::ServedAdapter> adapters,
                             std::span<const UpdatedRole> roles,
                             const std::set<std::string>& leaving, const IsRouted& is_routed) {
  std::map<std::string, Holder> pods;
  bool keeps_prefill = false;
  for (const UpdatedRole& role : roles) {
    const bool is_prefill = has_prefill_role(role.wanted);
    const RoleProgress start = role_at_start(role.wanted);
    keeps_prefill |= is_prefill && start.unavailable_max < start.replicas;
    for (const Pods* group : {&role.old_pods, &role.new_pods}) {
      for (const auto& pod : *group) {
        const std::string& name = pod->metadata.name;
        if (kube::is_ready(*pod))
          pods[name] = {registered_namespace(*pod), is_prefill, leaving.contains(name)};
      }
    }
  }
  HandoverState handover;
  std::vector<const kinds::ServedAdapter*> under_way;
  for (const kinds::ServedAdapter& adapter : adapters) {
    const auto remaining = remaining_namespaces(adapter, pods, keeps_prefill);
    if (!remaining) continue;
    const auto serves = [&](const auto& entry) {
      const auto& [name_space, name] = entry;
      return name.empty() || is_routed(name, name_space);
    };
    if (!adapter.has_new_holder && std::ranges::any_of(*remaining, serves)) continue;
    const bool has_taker = !remaining->empty() || !adapter.missing.empty();
    (has_taker ? under_way : handover.awaited).push_back(&adapter);
  }
  if (!under_way.empty()) handover.state = Handover::kUnderWay;
  if (!handover.awaited.empty()) handover.state = Handover::kNeedsWorker;
  handover.awaited.insert(handover.awaited.end(), under_way.begin(), under_way.end());
  return handover;
}

}  // namespace dynamod::controllers::graph
