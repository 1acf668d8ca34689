#include "kinds/worker/pod_storage.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json_fields.h"
#include "kinds/worker/container_reading.h"

namespace dynamod::kinds {

namespace {

const json::object& entry_fields(const json::value& entry) {
  static const json::object kNone;
  return entry.is_object() ? entry.get_object() : kNone;
}

// A subPathExpr usually names the pod.
bool has_lasting_cache(const json::object& agent, const json::array& volumes) {
  const json::object* mount = mount_holding(agent, cache_directory_of(agent));
  if (mount == nullptr || mount->contains("subPathExpr")) return false;
  return std::ranges::any_of(volumes, [mount](const json::value& volume) {
    return text_in(entry_fields(volume), "name") == text_in(*mount, "name") &&
           is_lasting_volume(entry_fields(volume));
  });
}

}  // namespace

bool is_within_directory(std::string_view path, std::string_view directory) {
  while (directory.ends_with('/')) directory.remove_suffix(1);
  return path.starts_with(directory) &&
         (path.size() == directory.size() || path[directory.size()] == '/');
}

const json::object* mount_holding(const json::object& container, std::string_view path) {
  if (!path.starts_with('/')) return nullptr;
  const std::string normal = std::filesystem::path(path).lexically_normal().string();
  const json::object* found = nullptr;
  std::string_view directory;
  for (const json::value& mount : array_in(container, "volumeMounts")) {
    const std::string_view candidate = text_in(entry_fields(mount), "mountPath");
    if (candidate.size() <= directory.size() || !is_within_directory(normal, candidate)) continue;
    found = mount.if_object();
    directory = candidate;
  }
  return found;
}

// A volume with only a name is an emptyDir. Inline CSI volumes are deleted with their pod too.
bool is_lasting_volume(const json::object& volume) {
  return volume.size() > 1 && !volume.contains("emptyDir") && !volume.contains("ephemeral") &&
         !volume.contains("csi");
}

std::string cache_directory_of(const json::object& container) {
  if (!is_agent_container(container)) return "";
  constexpr std::string_view kFlag = "--cache-dir=";
  const std::vector<std::string> words = words_of(container);
  for (auto word = words.begin(); word != words.end(); ++word) {
    if (word->starts_with(kFlag)) return word->substr(kFlag.size());
    if (*word + "=" == kFlag && word + 1 != words.end()) return *(word + 1);
  }
  for (const json::value& variable : array_in(container, "env")) {
    if (text_in(entry_fields(variable), "name") == "DYNAMOD_CACHE_DIR")
      return std::string(text_in(entry_fields(variable), "value"));
  }
  return "";
}

bool loses_cache_with_pod(const json::object& pod_spec) {
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::value& container : array_in(pod_spec, list)) {
      if (is_agent_container(entry_fields(container)))
        return !has_lasting_cache(entry_fields(container), array_in(pod_spec, "volumes"));
    }
  }
  return false;
}

}  // namespace dynamod::kinds
