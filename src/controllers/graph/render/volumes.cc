// The rules.
#include "controllers/graph/render/volumes.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/render/pod_parts.h"
#include "kube/quantity.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kSharedMemory = "shared-memory";
constexpr std::string_view kSharedMemoryPath = "/dev/shm";
constexpr std::string_view kSharedMemorySize = "8Gi";
constexpr std::string_view kVllmCachePath = "/root/.cache/vllm";

void erase_where(json::array& list, std::string_view field, std::string_view value) {
  const auto is_it = [&](const json::value& element) {
    return text_in(fields_of(element), field) == value;
  };
  list.erase(std::ranges::remove_if(list, is_it).begin(), list.end());
}

}  // namespace

Result<> mount_compilation_cache(json::object& main, const kinds::Component& component,
                                 std::string_view engine) {
  if (!component.compilation_cache) return {};
  const kinds::CompilationCache& cache = *component.compilation_cache;
  const std::string_view path = !cache.mount_path.empty() ? std::string_view(cache.mount_path)
                                : engine == "vllm"        ? kVllmCachePath
                                                          : std::string_view();
  if (path.empty())
    return fail(Error::Kind::kInvalid,
                fmt::format("component {}: compilationCache.mountPath is required for backend "
                            "framework {} (no default available)",
                            component.name, engine.empty() ? "none" : engine));
  json::array& mounts = make_array(main, "volumeMounts");
  const bool mounted = std::ranges::any_of(mounts, [&](const json::value& mount) {
    return text_in(fields_of(mount), "mountPath") == path &&
           text_in(fields_of(mount), "name") == cache.pvc_name;
  });
  if (!mounted) {
    erase_where(mounts, "mountPath", path);
    mounts.push_back(json::object{{"name", cache.pvc_name}, {"mountPath", path}});
  }
  json::array& env = make_array(main, "env");
  if (engine == "vllm" && named(env, "VLLM_CACHE_ROOT") == nullptr)
    env.push_back(json::object{{"name", "VLLM_CACHE_ROOT"}, {"value", path}});
  return {};
}

void mount_shared_memory(json::object& pod_spec, json::object& main,
                         const json::value& shared_memory_size) {
  std::string size(kSharedMemorySize);
  if (!shared_memory_size.is_null()) {
    const std::string text = shared_memory_size.is_string()
                                 ? std::string(shared_memory_size.get_string())
                                 : encode_json(shared_memory_size);
    const auto quantity = kube::Quantity::parse(text);
    if (quantity && quantity->is_zero()) return;
    size = quantity ? quantity->text() : text;
  }
  json::array& mounts = make_array(main, "volumeMounts");
  erase_where(mounts, "mountPath", kSharedMemoryPath);
  mounts.push_back(json::object{{"name", kSharedMemory}, {"mountPath", kSharedMemoryPath}});
  json::array& volumes = make_array(pod_spec, "volumes");
  erase_where(volumes, "name", kSharedMemory);
  volumes.push_back(
      json::object{{"name", kSharedMemory},
                   {"emptyDir", json::object{{"medium", "Memory"}, {"sizeLimit", size}}}});
}

void add_claimed_volumes(json::object& pod_spec) {
  json::array volumes = array_in(pod_spec, "volumes");
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const json::value& container : array_in(pod_spec, list)) {
      for (const json::value& mount : array_in(fields_of(container), "volumeMounts")) {
        const std::string_view name = text_in(fields_of(mount), "name");
        if (name.empty() || named(volumes, name) != nullptr) continue;
        volumes.push_back(json::object{
            {"name", name}, {"persistentVolumeClaim", json::object{{"claimName", name}}}});
      }
    }
  }
  if (!volumes.empty()) pod_spec["volumes"] = std::move(volumes);
}

}  // namespace dynamod::controllers::graph
