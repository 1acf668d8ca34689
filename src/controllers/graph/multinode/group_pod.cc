// The agents' settings are variables, because users may write an agent's arguments themselves.
#include "controllers/graph/multinode/group_pod.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_pod.h"
#include "kinds/group_pod.h"
#include "kinds/names.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::int64_t kAgentsInGroupMax = 256;  // the limit of the agent's --group-size
constexpr std::string_view kGroupRankVariable = "DYNAMOD_GROUP_RANK";
constexpr std::string_view kGroupLeaderVariable = "DYNAMOD_GROUP_LEADER";

// The pods find each other by name, and on the host's network the default is the node's resolver.
void use_cluster_dns(json::object& pod_spec) {
  const std::string_view policy = text_in(pod_spec, "dnsPolicy");
  if (true_in(pod_spec, "hostNetwork") && (policy.empty() || policy == "ClusterFirst"))
    pod_spec["dnsPolicy"] = "ClusterFirstWithHostNet";
}

// The operator opens the gate only on endpoints.
void remove_adapter_gate(json::object& pod_spec) {
  json::array others;
  std::ranges::copy_if(array_in(pod_spec, "readinessGates"), std::back_inserter(others),
                       [](const json::value& gate) {
                         return string_at(gate, "conditionType") != kinds::kAdaptersLoadedCondition;
                       });
  if (others.empty()) {
    pod_spec.stable_erase("readinessGates");
  } else {
    pod_spec["readinessGates"] = std::move(others);
  }
}

// The restart of any container recreates the whole group, so the agent restarts itself instead.
void prepare_group_agent(json::object& agent, GroupMember member) {
  agent.stable_erase("livenessProbe");
  if (!fetches_weights(agent)) agent.stable_erase("startupProbe");
  default_variable(agent, "DYNAMOD_SUPERVISE", "true");
  if (member == GroupMember::kEndpoint) return;
  default_variable(agent, kGroupSizeVariable, kLwsSize);
  default_variable(agent, kGroupLeaderVariable, kLwsLeader);
  if (member == GroupMember::kLeader) return;
  default_variable(agent, kGroupRankVariable, kLwsRank);
  agent.stable_erase("readinessProbe");
}

}  // namespace

void prepare_group_pod(json::object& pod_template, GroupMember member) {
  json::object& spec = make_object(pod_template, "spec");
  use_cluster_dns(spec);
  json::object* agent = find_agent(spec);
  // Injection mounts the cache in every agent that it completes.
  if (agent != nullptr && !kinds::is_agent_by_name_or_flag(*agent) &&
      named(array_in(*agent, "volumeMounts"), kCacheVolume) == nullptr)
    agent = nullptr;
  if (agent != nullptr) prepare_group_agent(*agent, member);
  if (member != GroupMember::kFollower)
    return erase_metadata(pod_template, "labels", kFollowerLabel);
  remove_adapter_gate(spec);
  if (agent != nullptr)
    make_object(make_object(pod_template, "metadata"), "labels")[kFollowerLabel] = "true";
  erase_metadata(pod_template, "labels", kinds::kBaseModelHashLabel);
  erase_metadata(pod_template, "annotations", kinds::kBaseModelAnnotation);
}

void prepare_stateful_group_pod(json::object& pod_template, const StatefulGroup& group) {
  make_object(make_object(pod_template, "metadata"), "annotations")[kinds::kGroupLeaderAnnotation] =
      fmt::format("{}-0", group.name);
  json::object& spec = make_object(pod_template, "spec");
  use_cluster_dns(spec);
  remove_adapter_gate(spec);
  json::object* agent = find_agent(spec);
  if (agent == nullptr) return;
  default_variable(*agent, kGroupSizeVariable, std::to_string(group.size));
  default_variable(*agent, kGroupLeaderVariable, fmt::format("{}-0.{}", group.name, group.service));
  default_variable(*agent, "DYNAMOD_GROUP_FOLLOWERS",
                   fmt::format("{}-{{rank}}.{}", group.name, group.service));
  default_field_variable(*agent, kGroupRankVariable,
                         "metadata.labels['apps.kubernetes.io/pod-index']");
}

Result<> check_group_size(std::int64_t size, std::string_view field) {
  if (size <= kAgentsInGroupMax) return {};
  return fail(Error::Kind::kInvalid,
              fmt::format("{} is {}, and agents copy adapters among at most {} pods: lower it",
                          field, size, kAgentsInGroupMax));
}

bool may_be_shared_volume(const json::object& pod_spec, std::string_view name) {
  const json::object* volume = named(array_in(pod_spec, "volumes"), name);
  return volume != nullptr &&
         std::ranges::any_of(std::array{"persistentVolumeClaim", "nfs", "csi"},
                             [volume](const char* kind) { return volume->contains(kind); });
}

}  // namespace dynamod::controllers::graph
