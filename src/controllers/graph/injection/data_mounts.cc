#include "controllers/graph/injection/data_mounts.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {
namespace {

bool is_system_path(std::string_view path) {
  constexpr auto kDirectories =
      std::to_array<std::string_view>({"/dev/", "/dynamod/", "/etc/", "/lib/", "/lib64/", "/proc/",
                                       "/run/", "/sys/", "/usr/", "/var/run/"});
  const std::string directory = std::string(path) + "/";
  return std::ranges::any_of(kDirectories,
                             [&](std::string_view one) { return directory.starts_with(one); });
}

// A mount without a volume stands for the claim of its name.
bool holds_data(const json::object* volume, bool includes_local) {
  if (volume == nullptr || volume->contains("persistentVolumeClaim") || volume->contains("nfs"))
    return true;
  return includes_local && !volume->contains("secret") && !volume->contains("projected") &&
         !volume->contains("downwardAPI") && !text_at(*volume, "csi.driver").contains("secret");
}

// The order puts a directory before those inside it.
std::set<std::string> data_paths(const json::value& pod_template, bool includes_local) {
  const json::array& volumes = array_in(kinds::template_spec(pod_template), "volumes");
  std::set<std::string> paths;
  for (const json::value& mount : array_in(kinds::main_container(pod_template), "volumeMounts")) {
    const std::string_view path = text_in(fields_of(mount), "mountPath");
    if (!is_system_path(path) &&
        holds_data(named(volumes, text_in(fields_of(mount), "name")), includes_local))
      paths.emplace(path);
  }
  return paths;
}

}  // namespace

void share_data_mounts(json::object& agent, const json::value& pod_template, AgentRole role) {
  if (role == AgentRole::kLoader) return;
  // The innermost comes first, because a mount point cannot be created in a read-only volume.
  const std::set<std::string> paths = data_paths(pod_template, is_beside_dynamo(role));
  for (const std::string& path : std::views::reverse(paths)) {
    const auto is_around = [&](const json::value& own) {
      return path.starts_with(std::string(text_in(fields_of(own), "mountPath")) + "/");
    };
    if (std::ranges::none_of(array_in(agent, "volumeMounts"), is_around))
      share_path(agent, kinds::main_container(pod_template), path);
  }
}

std::string unshared_files_text(const json::value& pod_template) {
  const json::object* own = kinds::find_container(pod_template, kAgentContainer);
  json::object agent = own == nullptr ? json::object() : *own;
  share_data_mounts(agent, pod_template, AgentRole::kBesideDynamo);
  std::string places = "the worker's image";
  for (const json::value& mount : array_in(kinds::main_container(pod_template), "volumeMounts")) {
    const std::string_view path = text_in(fields_of(mount), "mountPath");
    if (!path.starts_with("/dev") &&
        named(array_in(agent, "volumeMounts"), text_in(fields_of(mount), "name")) == nullptr)
      places += fmt::format(" or {}", path);
  }
  return fmt::format(
      "an agent now reads its adapters, and cannot see {}: if a file:// adapter lies "
      "there, mount it in a container named {}",
      places, kAgentContainer);
}

}  // namespace dynamod::controllers::graph
