// Fits the agent's cache to its volume: within what the kubelet tolerates, and writable on a
// hostPath. The settings are variables, which released agents ignore if they do not know them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"

namespace dynamod::controllers::graph {

inline constexpr std::string_view kCacheVolume = "dynamod-adapters";
inline constexpr std::string_view kCachePath = "/dynamod/adapters";
inline constexpr std::string_view kCacheInitContainer = "dynamod-share-cache";
inline constexpr std::string_view kWeightsInitContainer = "dynamod-share-weights";

// A volume without a source is an emptyDir too.
[[nodiscard]] bool is_empty_dir_volume(const json::object& volume);

// Reserves an emptyDir of managed weights in the agent's resources, and divides a limited pod's
// room between the weights and the cache. Before limit_cache(). A second call changes nothing.
void limit_weights(const json::object& pod_spec, json::object& agent);

// `agent` is a container of `pod_spec`. What the user has set for it stays.
void limit_cache(const json::object& pod_spec, json::object& agent);

// If the kubelet creates the cache's directory on the node, adds an init container that makes it
// writable for a group, and adds the pod to that group. `agent` is a copy of the agent's container.
void share_host_cache(json::object& pod_spec, const json::object& agent);
// Works like share_host_cache(), for the volume of managed weights.
void share_host_weights(json::object& pod_spec, const json::object& agent);

// What the user must do for the volume, one sentence each.
[[nodiscard]] std::vector<std::string> cache_volume_warnings(const json::object& pod_spec);

}  // namespace dynamod::controllers::graph
