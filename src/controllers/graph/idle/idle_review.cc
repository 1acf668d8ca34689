#include "controllers/graph/idle/idle_review.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "controllers/graph/gateway/gateway_plan.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/base_weights_change.h"
#include "controllers/graph/weights/weights_choice.h"
#include "kinds/graph/graph_component.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/pod_template.h"
#include "kinds/names.h"
#include "kinds/worker/container_reading.h"
#include "kinds/worker/idle_state.h"
#include "kinds/worker/pod_storage.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/hub_cache.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::graph {

namespace {

bool has_lasting_volume(const json::array& volumes, std::string_view name) {
  const json::object* volume = named(volumes, name);
  return volume != nullptr && kinds::is_lasting_volume(*volume);
}

// A mount without a volume gets the claim of its name. A subPathExpr usually names the pod.
bool is_lasting_mount(const json::array& volumes, const json::object* mount) {
  if (mount == nullptr || mount->contains("subPathExpr")) return false;
  const std::string_view name = text_in(*mount, "name");
  const json::object* volume = named(volumes, name);
  return volume == nullptr ? name != kCacheVolume : kinds::is_lasting_volume(*volume);
}

}  // namespace

bool is_served_on_one_machine(const kinds::DynamoGraphDeployment& graph) {
  return graph.metadata.annotation(kGatewayArgs).contains("--extra-address");
}

bool cache_outlives_pods(const kinds::DynamoGraphDeployment& graph,
                         const kinds::Component& inherited_worker) {
  const json::object& pod = kinds::template_spec(inherited_worker.pod_template);
  json::array volumes = array_in(pod, "volumes");
  // The pod may wake on another node, and an autoscaler removes the empty one.
  const bool has_one_node = is_served_on_one_machine(graph) || !text_in(pod, "nodeName").empty() ||
                            object_in(pod, "nodeSelector").contains("kubernetes.io/hostname");
  for (json::value& volume : volumes) {
    if (!has_one_node && volume.is_object()) volume.get_object().erase("hostPath");
  }
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::value& entry : array_in(pod, list)) {
      const json::object& agent = fields_of(entry);
      const std::string directory = kinds::cache_directory_of(agent);
      if (directory.empty()) continue;
      if (const json::object* mount = kinds::mount_holding(agent, directory))
        return is_lasting_mount(volumes, mount);
      // No registry has this image. The local node runs it as a process, with the machine's paths.
      if (text_in(agent, "image") == "dynamod") return directory.starts_with('/');
      if (directory != kCachePath) return false;
    }
  }
  const json::object* mount = named(
      array_in(kinds::main_container(inherited_worker.pod_template), "volumeMounts"), kCacheVolume);
  return mount == nullptr ? has_lasting_volume(volumes, kCacheVolume)
                          : is_lasting_mount(volumes, mount);
}

std::optional<std::string> idle_setting_warning(const kinds::DynamoGraphDeployment& graph) {
  if (!graph.metadata.annotations.contains(kinds::kIdleAfterAnnotation)) return std::nullopt;
  const auto time = kinds::parse_idle_after(graph.metadata.annotation(kinds::kIdleAfterAnnotation));
  if (time && wants_gateway(graph)) return std::nullopt;
  const std::string fix =
      time ? fmt::format("only a gateway can wake the workers, so add the annotation {}: \"true\"",
                         kinds::kGatewayAnnotation)
           : time.error().message;
  return fmt::format("the annotation {} has no effect: {}", kinds::kIdleAfterAnnotation, fix);
}

std::optional<std::string> idle_download_warning(const kinds::DynamoGraphDeployment& graph,
                                                 const kinds::Component& inherited_worker) {
  if (!graph.metadata.annotations.contains(kinds::kIdleAfterAnnotation) ||
      idle_setting_warning(graph) || !takes_adapters(inherited_worker) ||
      is_served_on_one_machine(graph))
    return std::nullopt;
  const json::value& pod = inherited_worker.pod_template;
  const json::array& volumes = array_in(kinds::template_spec(pod), "volumes");
  const auto warning = [&](std::string_view fix) {
    return fmt::format("{} downloads its base weights again each time that it wakes: {}",
                       inherited_worker.name, fix);
  };
  if (has_managed_weights(inherited_worker)) {
    if (has_lasting_volume(volumes, weights::kFilesVolume)) return std::nullopt;
    return warning(fmt::format("give it a persistentVolumeClaim or a hostPath named {}",
                               weights::kFilesVolume));
  }
  const json::object& main = kinds::main_container(pod);
  const engines::CommandLine line = kinds::read_engine_line(main, graph.spec.backend_framework);
  if (!kinds::engine_of(main, graph.spec.backend_framework) ||
      !weights::is_repository_name(read_base_weights(main, "").model) ||
      line.variables.find(engines::kHubOfflineVariable) != nullptr ||
      is_lasting_mount(volumes, kinds::mount_holding(main, hub_cache_path(main, line))))
    return std::nullopt;
  return warning("mount a persistentVolumeClaim or a hostPath, and set HF_HOME to its path");
}

}  // namespace dynamod::controllers::graph
