// The kubelet measures directories and evicts the whole pod; no write ever fails for a limit.
#include "controllers/graph/injection/cache_volume.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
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
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kCacheSizeVariable = "DYNAMOD_CACHE_SIZE";
constexpr std::string_view kStorageLimitVariable = "DYNAMOD_CACHE_STORAGE_LIMIT";
constexpr std::string_view kStorageLimitPath = "resources.limits.ephemeral-storage";
// The scheduler reserves the agent's storage, so its default must not make pods unschedulable.
constexpr std::int64_t kDefaultStorageBytesMax = std::int64_t{10} << 30;
constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();
// This is reserved for the agent's log and the hub cache's links, if the cache's share does not
// include them.
constexpr std::int64_t kLogStorageBytes = std::int64_t{128} << 20;
// What the agent itself needs of its memory limit.
constexpr std::int64_t kAgentMemoryBytes = std::int64_t{512} << 20;

const json::object& volume_named(const json::object& pod_spec, std::string_view name) {
  const json::object* volume = named(array_in(pod_spec, "volumes"), name);
  return volume == nullptr ? object_in(pod_spec, "") : *volume;
}

const json::object& cache_volume(const json::object& pod_spec) {
  return volume_named(pod_spec, kCacheVolume);
}

bool is_memory_volume(const json::object& volume) {
  return text_at(volume, "emptyDir.medium") == "Memory";
}

// Returns 0 if no container has a limit.
std::int64_t largest_storage_limit(const json::object& pod_spec) {
  std::int64_t largest = 0;
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::value& container : array_in(pod_spec, list)) {
      largest =
          std::max(largest, positive_quantity(fields_of(container), kStorageLimitPath).value_or(0));
    }
  }
  return largest;
}

std::int64_t default_storage(std::int64_t largest_limit) {
  return std::min(largest_limit / 2 + largest_limit % 2, kDefaultStorageBytesMax);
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
  const std::int64_t largest = largest_storage_limit(pod_spec);
  if (largest == 0) return;
  const std::int64_t usual = size_limit == kUnlimited ? default_storage(largest) : size_limit;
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

json::object share_container(std::string_view name, const json::object& agent,
                             const json::object& mount) {
  // Not a subcommand of its own, on which a released image would fail.
  json::object container{{"name", name},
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

void share_host_volume(json::object& pod_spec, const json::object& agent,
                       std::string_view volume_name, std::string_view container_name) {
  const json::object& volume = volume_named(pod_spec, volume_name);
  const json::object* mount = named(array_in(agent, "volumeMounts"), volume_name);
  if (!volume.contains("hostPath") || is_prepared_host_path(volume) || mount == nullptr) return;
  const json::value group = std::int64_t{placement::kSharedCacheGroup};
  json::array& groups = make_array(make_object(pod_spec, "securityContext"), "supplementalGroups");
  if (std::ranges::count(groups, group) == 0) groups.push_back(group);
  // First, because the agent may be a native sidecar.
  json::array& containers = make_array(pod_spec, "initContainers");
  if (named(containers, container_name) == nullptr)
    containers.insert(containers.begin(), share_container(container_name, agent, *mount));
}

// The result is capped at 1 EiB, so that adding a few cannot overflow.
std::optional<std::int64_t> storage_at(const json::object& object, std::string_view path) {
  const auto bytes = positive_quantity(object, path);
  return bytes ? std::optional(std::min(*bytes, std::int64_t{1} << 60)) : std::nullopt;
}

void set_storage(json::object& agent, std::string_view list, std::int64_t bytes) {
  make_object(make_object(agent, "resources"), list)["ephemeral-storage"] =
      kube::Quantity::of(bytes, kube::Quantity::Format::kBinarySi).text();
}

// The agent's share of a pod with a storage limit, which has to hold both emptyDirs. A limit of the
// user's that exceeds `size` includes the weights. Returns the room for the weights.
std::int64_t divide_storage(const json::object& pod_spec, json::object& agent,
                            std::optional<std::int64_t> size, std::int64_t request) {
  const json::object& cache = cache_volume(pod_spec);
  const bool has_cache = is_empty_dir_volume(cache) && !is_memory_volume(cache);
  const std::int64_t cache_limit = storage_at(cache, "emptyDir.sizeLimit").value_or(kUnlimited);
  const std::int64_t usual = default_storage(largest_storage_limit(pod_spec));
  std::int64_t share = size ? kLogStorageBytes : usual;
  if (has_cache) share = cache_limit == kUnlimited ? usual : cache_limit + (size ? 0 : usual);
  const auto own = storage_at(agent, kStorageLimitPath);
  std::int64_t total = own.value_or(std::max(share, request));
  if (size && (!own || total <= *size)) total = std::max(*size + own.value_or(share), request);
  if (total != own) set_storage(agent, "limits", total);

  const std::int64_t others = has_cache ? std::min(total / 2, cache_limit) : total / 10;
  const std::int64_t room = size.value_or(std::max<std::int64_t>(total - others, 1));
  if (has_cache && !has_cache_size(agent)) {
    const auto left = std::clamp<std::int64_t>(total - room, 1, cache_limit);
    default_variable(
        agent, kCacheSizeVariable,
        std::to_string(placement::cache_size_within(static_cast<std::uint64_t>(left))));
  }
  return room;
}

}  // namespace

bool is_empty_dir_volume(const json::object& volume) {
  return volume.contains("emptyDir") || volume.size() == 1;
}

void limit_weights(const json::object& pod_spec, json::object& agent) {
  const json::object& volume = volume_named(pod_spec, weights::kFilesVolume);
  if (!is_empty_dir_volume(volume)) return;
  const auto size = storage_at(volume, "emptyDir.sizeLimit");
  std::int64_t room = size.value_or(kUnlimited);
  if (is_memory_volume(volume)) {
    if (const auto memory = positive_quantity(agent, "resources.limits.memory"))
      room = std::min(room, std::max(*memory / 2, *memory - kAgentMemoryBytes));
  } else {
    const auto request = storage_at(agent, "resources.requests.ephemeral-storage");
    const bool is_limited = largest_storage_limit(pod_spec) > 0;
    if (is_limited) room = divide_storage(pod_spec, agent, size, request.value_or(0));
    if (size && request.value_or(0) < *size) {
      const std::int64_t limit = positive_quantity(agent, kStorageLimitPath).value_or(kUnlimited);
      const std::int64_t others = request.value_or(is_limited ? kDefaultStorageBytesMax : 0);
      set_storage(agent, "requests", std::min(*size + others, limit));
    }
  }
  if (room != kUnlimited) default_variable(agent, weights::kSizeVariable, std::to_string(room));
}

void limit_cache(const json::object& pod_spec, json::object& agent) {
  const json::object& volume = cache_volume(pod_spec);
  const bool is_empty_dir = volume.contains("emptyDir") || volume.size() == 1;
  const bool is_in_memory = text_at(volume, "emptyDir.medium") == "Memory";
  if (volume.contains("hostPath") || (is_empty_dir && !is_in_memory))
    default_variable(agent, "DYNAMOD_CACHE_KEEP_FREE", std::to_string(weights::kNodeFreePercent));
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
  share_host_volume(pod_spec, agent, kCacheVolume, kCacheInitContainer);
}

void share_host_weights(json::object& pod_spec, const json::object& agent) {
  share_host_volume(pod_spec, agent, weights::kFilesVolume, kWeightsInitContainer);
}

std::vector<std::string> cache_volume_warnings(const json::object& pod_spec) {
  const json::object& security = object_in(pod_spec, "securityContext");
  if (security.contains("runAsUser") || security.contains("supplementalGroups")) return {};
  std::vector<std::string> warnings;
  for (const std::string_view name : {kCacheVolume, weights::kFilesVolume}) {
    if (!is_prepared_host_path(volume_named(pod_spec, name))) continue;
    warnings.push_back(fmt::format(
        "the hostPath of {} must be writable for the agent's user; with type DirectoryOrCreate an "
        "init container sees to that",
        name));
  }
  return warnings;
}

}  // namespace dynamod::controllers::graph
