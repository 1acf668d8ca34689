#include "ui/view/workloads.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kinds/group_pod.h"
#include "kinds/names.h"

namespace dynamod::view {

namespace {

std::pair<std::string_view, std::string_view> template_of(const kube::Pod& pod) {
  return {pod.metadata.label("pod-template-hash"), pod.metadata.label("controller-revision-hash")};
}

}  // namespace

std::string workload_words(const kube::ObjectMeta& pod) {
  const std::string_view graph = pod.label(kinds::kGraphDeploymentLabel);
  const std::string_view component = pod.label("nvidia.com/dynamo-component");
  if (!graph.empty() && !component.empty())
    return fmt::format("dgd/{} --component {}", graph, component);
  if (const auto name = pod.label(kinds::kSelectorLabel); !name.empty())
    return fmt::format("dcd/{}", name);
  if (const auto name = pod.label("leaderworkerset.sigs.k8s.io/name"); !name.empty())
    return fmt::format("lws/{}", name);
  const kube::OwnerReference* owner = pod.controller_owner();
  const auto is_plain = [](char c) { return is_alphanumeric(c) || c == '-' || c == '.'; };
  if (owner == nullptr || !std::ranges::all_of(owner->name, is_plain)) return "";
  if (owner->kind == "StatefulSet") return "statefulset/" + owner->name;
  const std::string suffix = fmt::format("-{}", pod.label("pod-template-hash"));
  if (owner->kind != "ReplicaSet" || !owner->name.ends_with(suffix)) return "";
  return "deployment/" + owner->name.substr(0, owner->name.size() - suffix.size());
}

std::set<const kube::Pod*> superseded_pods(std::span<const std::shared_ptr<const kube::Pod>> pods) {
  std::map<std::pair<std::string_view, std::string>, std::vector<const kube::Pod*>> workloads;
  for (const auto& pod : pods) {
    // A follower's revision never equals its leader's.
    if (kinds::is_group_follower(*pod)) continue;
    if (std::string words = workload_words(pod->metadata); !words.empty())
      workloads[{pod->metadata.ns, std::move(words)}].push_back(pod.get());
  }
  std::set<const kube::Pod*> superseded;
  for (const auto& [name, members] : workloads) {
    const kube::Pod& lead = **std::ranges::max_element(members, {}, [](const kube::Pod* pod) {
      return std::pair(kube::containers_ready(*pod), pod->metadata.creation_timestamp);
    });
    for (const kube::Pod* pod : members) {
      if (kube::containers_ready(lead) && template_of(*pod) != template_of(lead) &&
          pod->metadata.creation_timestamp < lead.metadata.creation_timestamp)
        superseded.insert(pod);
    }
  }
  return superseded;
}

}  // namespace dynamod::view
