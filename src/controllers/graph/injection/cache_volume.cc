// The kubelet measures directories and evicts the whole pod; no write ever fails for a limit.
#include "controllers/graph/injection/cache_volume.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/agent_resources.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kube/quantity.h"
#include "protocol/placement/cache_volume.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kCacheSizeVariable = "DYNAMOD_CACHE_SIZE";
constexpr std::string_view kStorageLimitVariable = "DYNAMOD_CACHE_STORAGE_LIMIT";
constexpr std::string_view kStorageLimitPath = "resources.limits.ephemeral-storage";
// By default the kubelet evicts pods at 10 % free, and at 15 % on the images' disk.
constexpr std::string_view kNodeFreePercent = "20";
// The scheduler reserves the agent's storage, so its default must not make pods unschedulable.
constexpr std::int64_t kDefaultStorageBytesMax = std::int64_t{10} << 30;
constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

const json::object& cache_volume(const json::object& pod_spec) {
  const json::object* volume = named(array_in(pod_spec, "volumes"), kCacheVolume);
  return volume == nullptr ? object_in(pod_spec, "") : *volume;
}

bool has_cache_size(const json::object& agent) {
  return has_env(array_in(agent, "env"), kCacheSizeVariable) ||
         std::ranges::any_of(words_of(agent), [](const std::string& word) {
           return word.starts_with("--cache-size");
         });
}

// A pod's limit is the sum of its containers' limits, and an emptyDir counts against it. If there
// is such a limit, the agent adds its own share, so that the cache takes nothing from the engine.
void reserve_storage(const json::object& pod_spec, json::object& agent, std::int64_t size_limit) {
  std::int64_t largest = 0;
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::value& container : array_in(pod_spec, list)) {
      largest =
          std::max(largest, positive_quantity(fields_of(container), kStorageLimitPath).value_or(0));
    }
  }
  if (largest == 0) return;
  const std::int64_t usual = size_limit == kUnlimited
                                 ? std::min(largest / 2 + largest % 2, kDefaultStorageBytesMax)
                                 : size_limit;
  const std::int64_t bytes =
      std::max(usual, positive_quantity(agent, "resources.requests.ephemeral-storage").value_or(0));
  make_object(make_object(agent, "resources"), "limits")
      .emplace("ephemeral-storage",
               kube::Quantity::of(bytes, kube::Quantity::Format::kBinarySi).text());
  // Without a request, the scheduler would reserve the whole limit.
  if (bytes > kDefaultStorageBytesMax)
    make_object(make_object(agent, "resources"), "requests").emplace("ephemeral-storage", "10Gi");
}

// A LimitRange or GKE Autopilot may set a limit after rendering. Without any, the value is the
// node's allocatable storage.
void pass_storage_limit(json::object& agent) {
  if (has_env(array_in(agent, "env"), kStorageLimitVariable)) return;
  json::object variable{{"name", kStorageLimitVariable}};
  make_object(make_object(variable, "valueFrom"), "resourceFieldRef") = {
      {"resource", "limits.ephemeral-storage"}, {"divisor", "1"}};
  make_array(agent, "env").push_back(std::move(variable));
}

// For a hostPath of the type Directory, the node's administrator has created the directory.
bool is_prepared_host_path(const json::object& volume) {
  return text_at(volume, "hostPath.type") == "Directory";
}

json::object share_container(const json::object& agent, const json::object& mount) {
  // Not a subcommand of its own, on which a released image would fail.
  json::object container{{"name", kCacheInitContainer},
                         {"image", text_in(agent, "image")},
                         {"args", json::array{"cache", "ls"}},
                         {"terminationMessagePolicy", "FallbackToLogsOnError"}};
  default_variable(container, placement::kShareCacheVariable, text_in(mount, "mountPath"));
  make_array(container, "volumeMounts").push_back(mount);
  for (const char* field : {"imagePullPolicy", "resources"}) {
    if (const json::value* value = value_in(agent, field)) container[field] = *value;
  }
  json::object& security = make_object(container, "securityContext");
  security = {{"runAsUser", 0}, {"runAsNonRoot", false}, {"allowPrivilegeEscalation", false}};
  json::object& capabilities = make_object(security, "capabilities");
  make_array(capabilities, "drop").emplace_back("ALL");
  capabilities["add"] = json::array{"CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID"};
  return container;
}

}  // namespace

void limit_cache(const json::object& pod_spec, json::object& agent) {
  const json::object& volume = cache_volume(pod_spec);
  const bool is_empty_dir = volume.contains("emptyDir") || volume.size() == 1;
  const bool is_in_memory = text_at(volume, "emptyDir.medium") == "Memory";
  if (volume.contains("hostPath") || (is_empty_dir && !is_in_memory))
    default_variable(agent, "DYNAMOD_CACHE_KEEP_FREE", kNodeFreePercent);
  if (!is_empty_dir || has_cache_size(agent)) return;
  std::int64_t limit = positive_quantity(volume, "emptyDir.sizeLimit").value_or(kUnlimited);
  if (is_in_memory) {
    // The files count against the memory of the container that wrote them.
    if (const auto memory = positive_quantity(agent, "resources.limits.memory"))
      limit = std::min(limit, *memory / 2);
  } else {
    reserve_storage(pod_spec, agent, limit);
    pass_storage_limit(agent);
    limit = std::min(limit, positive_quantity(agent, kStorageLimitPath).value_or(kUnlimited));
  }
  if (limit == kUnlimited) return;
  default_variable(agent, kCacheSizeVariable,
                   std::to_string(placement::cache_size_within(static_cast<std::uint64_t>(limit))));
}

void share_host_cache(json::object& pod_spec, const json::object& agent) {
  const json::object& volume = cache_volume(pod_spec);
  const json::object* mount = named(array_in(agent, "volumeMounts"), kCacheVolume);
  if (!volume.contains("hostPath") || is_prepared_host_path(volume) || mount == nullptr) return;
  const json::value group = std::int64_t{placement::kSharedCacheGroup};
  json::array& groups = make_array(make_object(pod_spec, "securityContext"), "supplementalGroups");
  if (std::ranges::count(groups, group) == 0) groups.push_back(group);
  // First, because the agent may be a native sidecar.
  json::array& containers = make_array(pod_spec, "initContainers");
  if (named(containers, kCacheInitContainer) == nullptr)
    containers.insert(containers.begin(), share_container(agent, *mount));
}

std::vector<std::string> cache_volume_warnings(const json::object& pod_spec) {
  const json::object& security = object_in(pod_spec, "securityContext");
  if (!is_prepared_host_path(cache_volume(pod_spec)) || security.contains("runAsUser") ||
      security.contains("supplementalGroups"))
    return {};
  return {fmt::format(
      "the hostPath of {} must be writable for the agent's user; with type DirectoryOrCreate an "
      "init container sees to that",
      kCacheVolume)};
}

}  // namespace dynamod::controllers::graph
