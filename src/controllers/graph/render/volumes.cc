// The rules.
#include "controllers/graph/render/volumes.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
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

// The name of a claim may have dots and 253 characters, that of a volume may not.
std::string volume_name(std::string claim) {
  if (claim.contains('.')) {
    claim += "-" + sha256_hex(claim).substr(0, 8);
    std::ranges::replace(claim, '.', '-');
  }
  return short_name(claim);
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

std::string shared_memory_warning(const kinds::Component& component) {
  const auto mounted_volume = [](const json::object& pod_spec, const json::object& main) {
    for (const json::value& mount : array_in(main, "volumeMounts")) {
      if (text_in(fields_of(mount), "mountPath") != kSharedMemoryPath) continue;
      const std::string_view name = text_in(fields_of(mount), "name");
      for (const json::value& volume : array_in(pod_spec, "volumes")) {
        if (text_in(fields_of(volume), "name") == name) return fields_of(volume);
      }
      return json::object{{"name", name}};
    }
    return json::object();
  };
  json::object pod_spec = kinds::template_spec(component.pod_template);
  json::object main = kinds::main_container(component.pod_template);
  const json::object written = mounted_volume(pod_spec, main);
  if (written.empty()) return "";
  mount_shared_memory(pod_spec, main, component.shared_memory_size);
  const json::object rendered = mounted_volume(pod_spec, main);
  if (object_in(written, "emptyDir") == object_in(rendered, "emptyDir")) return "";
  return fmt::format(
      "the volume {} at /dev/shm is replaced by {} in memory. To keep it, set sharedMemorySize to "
      "\"0\" (in v1alpha1, sharedMemory.disabled)",
      text_in(written, "name"), text_at(rendered, "emptyDir.sizeLimit"));
}

void drop_repeated_mounts(json::value& pod_template) {
  const json::array& written = array_in(kinds::main_container(pod_template), "volumeMounts");
  std::set<std::pair<std::string_view, std::string_view>> seen;
  json::array mounts;
  for (const json::value& mount : written) {
    const json::object& fields = fields_of(mount);
    const bool is_new = seen.emplace(text_in(fields, "name"), text_in(fields, "mountPath")).second;
    if (is_new) mounts.push_back(mount);
  }
  if (mounts.size() < written.size())
    make_main_container(pod_template)["volumeMounts"] = std::move(mounts);
}

void add_claimed_volumes(json::object& pod_spec) {
  json::array volumes = array_in(pod_spec, "volumes");
  for_each_container(pod_spec, [&](json::object& container) {
    if (array_in(container, "volumeMounts").empty()) return;
    for (json::value& mount : make_array(container, "volumeMounts")) {
      const std::string claim(text_in(fields_of(mount), "name"));
      if (claim.empty() || named(volumes, claim) != nullptr) continue;
      const std::string name = volume_name(claim);
      mount.get_object()["name"] = name;
      if (named(volumes, name) != nullptr) continue;
      volumes.push_back(json::object{
          {"name", name}, {"persistentVolumeClaim", json::object{{"claimName", claim}}}});
    }
  });
  if (!volumes.empty()) pod_spec["volumes"] = std::move(volumes);
}

}  // namespace dynamod::controllers::graph
