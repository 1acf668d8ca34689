// What the pods of a group need besides their engine's command: the agents' settings, and labels
// that show which pods are endpoints. Pure; for graphs and for `dynamod inject`.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::controllers::graph {

// References to the variables that LeaderWorkerSet gives every container.
inline constexpr std::string_view kLwsLeader = "$(LWS_LEADER_ADDRESS)";
inline constexpr std::string_view kLwsRank = "$(LWS_WORKER_INDEX)";
inline constexpr std::string_view kLwsSize = "$(LWS_GROUP_SIZE)";

// An agent with this variable is part of a group.
inline constexpr std::string_view kGroupSizeVariable = "DYNAMOD_GROUP_SIZE";

// "true" on a follower that has an agent and is no endpoint.
inline constexpr std::string_view kFollowerLabel = "dynamod.dev/follower";

enum class GroupMember : std::uint8_t {
  kLeader,    // loads adapters for all pods of its group
  kFollower,  // It only holds the adapters' files.
  kEndpoint,  // loads adapters for itself
};

// Completes a template of a LeaderWorkerSet, with or without an agent.
void prepare_group_pod(json::object& pod_template, GroupMember member);

// A StatefulSet whose pods form one group, with the first as the leader.
struct StatefulGroup {
  std::string_view name;
  std::string_view service;
  std::int64_t size = 0;
};

void prepare_stateful_group_pod(json::object& pod_template, const StatefulGroup& group);

// Error kInvalid if agents cannot form a group of this size. `field` is where the user wrote it.
[[nodiscard]] Result<> check_group_size(std::int64_t size, std::string_view field);

// Whether other pods may see the same files on this volume of the pod.
[[nodiscard]] bool may_be_shared_volume(const json::object& pod_spec, std::string_view name);

}  // namespace dynamod::controllers::graph
