#include "controllers/graph/weights/weights_pod.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_engine.h"
#include "kinds/graph/pod_template.h"
#include "kube/quantity.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/engine_environment.h"
#include "protocol/engines/hub_cache.h"

namespace dynamod::controllers::graph {

namespace {

struct WeightsMount {
  std::string_view volume;
  std::string_view path;
};

// The hub cache's links are absolute, so the agent and the engine need the same paths.
constexpr std::array kWeightsMounts{WeightsMount{weights::kFilesVolume, kWeightsFilesPath},
                                    WeightsMount{weights::kHubVolume, kWeightsHubPath}};

json::object* find_named(json::object& parent, std::string_view list, std::string_view name) {
  if (named(array_in(parent, list), name) == nullptr) return nullptr;
  json::array& elements = make_array(parent, list);
  return std::ranges::find(
             elements, name,
             [](const json::value& element) { return text_in(fields_of(element), "name"); })
      ->if_object();
}

void erase_named(json::object& parent, std::string_view list, std::string_view name) {
  if (named(array_in(parent, list), name) == nullptr) return;
  json::array& elements = make_array(parent, list);
  const auto has_name = [name](const json::value& element) {
    return text_in(fields_of(element), "name") == name;
  };
  elements.erase(std::ranges::remove_if(elements, has_name).begin(), elements.end());
  if (elements.empty()) parent.stable_erase(list);
}

// An empty value removes the variable.
void replace_variable(json::object& container, std::string_view name, std::string_view value) {
  if (literal_env(array_in(container, "env"), name) == value) return;
  erase_named(container, "env", name);
  if (!value.empty()) default_variable(container, name, value);
}

const json::object* mount_at(const json::object& container, std::string_view path) {
  for (const json::value& mount : array_in(container, "volumeMounts")) {
    if (text_in(fields_of(mount), "mountPath") == path) return mount.if_object();
  }
  return nullptr;
}

enum class WeightsAccess : std::uint8_t { kRead, kWrite };

void mount_weights(json::object& container, WeightsAccess access) {
  for (const auto& [volume, path] : kWeightsMounts) {
    if (mount_at(container, path) != nullptr) continue;
    json::object mount{{"name", volume}, {"mountPath", path}};
    if (access == WeightsAccess::kRead) mount["readOnly"] = true;
    make_array(container, "volumeMounts").push_back(std::move(mount));
  }
}

// The agent and the engine must see the same files, and the engine must not change them.
Result<> check_weights_mounts(const json::object& container) {
  for (const auto& [volume, path] : kWeightsMounts) {
    const json::object* mount = mount_at(container, path);
    if (mount == nullptr || (text_in(*mount, "name") == volume && !mount->contains("subPath") &&
                             !mount->contains("subPathExpr") &&
                             true_in(*mount, "readOnly") != is_agent_container(container)))
      continue;
    return fail(Error::Kind::kInvalid,
                fmt::format("the annotation {} mounts the volume {} at {}: remove the volumeMount "
                            "with that mountPath",
                            weights::kAnnotation, volume, path));
  }
  return {};
}

// The probe never gives up, because a restart would fix no failure and would slow the download.
// Failures are reported in the model's status instead.
json::object weights_probe(const json::object& agent) {
  const json::value port = named(array_in(agent, "ports"), "system") != nullptr
                               ? json::value("system")
                               : json::value(std::int64_t{engines::kSystemPort});
  return {
      {"httpGet", json::object{{"path", weights::kReadyPath}, {"port", port}, {"scheme", "HTTP"}}},
      {"periodSeconds", 1},
      {"timeoutSeconds", 4},
      {"failureThreshold", std::numeric_limits<std::int32_t>::max()}};
}

bool mounts_weights(const json::value& container) {
  const json::array& mounts = array_in(fields_of(container), "volumeMounts");
  return text_in(fields_of(container), "name") != kWeightsInitContainer &&
         std::ranges::any_of(kWeightsMounts, [&mounts](const WeightsMount& mount) {
           return named(mounts, mount.volume) != nullptr;
         });
}

void disconnect_container(json::object& container) {
  if (fetches_weights(container)) {
    container.stable_erase("startupProbe");
    for (const std::string_view name :
         {weights::kReferencesVariable, weights::kFilesDirVariable, weights::kHubDirVariable,
          weights::kSizeVariable, weights::kEngineModelVariable, weights::kEngineRevisionVariable})
      erase_named(container, "env", name);
  } else if (literal_env(array_in(container, "env"), engines::kHubCacheVariable) ==
             kWeightsHubPath) {
    erase_named(container, "env", engines::kHubCacheVariable);
    erase_named(container, "env", engines::kHubOfflineVariable);
  } else {
    return;
  }
  for (const WeightsMount& mount : kWeightsMounts)
    erase_named(container, "volumeMounts", mount.volume);
}

}  // namespace

Result<> add_weights_volumes(json::object& pod_spec,
                             const kinds::ComponentDeploymentSpec& component) {
  TRY(const WeightsChoice choice, read_weights_choice(component));
  CHECK_OK(check_weights_engine(component, component.backend_framework));
  CHECK_OK(check_weights_mounts(kinds::main_container(component.pod_template)));
  if (const json::object* agent = find_agent(pod_spec)) CHECK_OK(check_weights_mounts(*agent));
  for (const WeightsMount& mount : kWeightsMounts) {
    if (named(array_in(pod_spec, "volumes"), mount.volume) != nullptr) continue;
    make_array(pod_spec, "volumes")
        .push_back(json::object{{"name", mount.volume}, {"emptyDir", json::object{}}});
  }
  json::object& files = *find_named(pod_spec, "volumes", weights::kFilesVolume);
  if (choice.size_bytes && is_empty_dir_volume(files)) {
    make_object(files, "emptyDir")["sizeLimit"] =
        kube::Quantity::of(*choice.size_bytes, kube::Quantity::Format::kBinarySi).text();
  }
  return {};
}

void connect_weights(json::object& pod_spec, std::string_view engine,
                     const kinds::ComponentDeploymentSpec& component) {
  json::object& agent = *find_agent(pod_spec);
  const EngineModel model = engine_model_of(component, component.backend_framework);
  replace_variable(agent, weights::kReferencesVariable,
                   weights_annotation(kinds::template_annotations(component.pod_template)));
  replace_variable(agent, weights::kFilesDirVariable, kWeightsFilesPath);
  replace_variable(agent, weights::kHubDirVariable, kWeightsHubPath);
  replace_variable(agent, weights::kEngineModelVariable, model.name);
  replace_variable(agent, weights::kEngineRevisionVariable, model.revision);
  mount_weights(agent, WeightsAccess::kWrite);
  agent["startupProbe"] = weights_probe(agent);
  // add_agent() has done this for an agent beside an engine.
  if (is_agent_container(kinds::main_container(component.pod_template)))
    limit_weights(pod_spec, agent);
  share_host_weights(pod_spec, json::object(agent));

  json::object* container = find_named(pod_spec, "containers", engine);
  if (container == nullptr || is_agent_container(*container)) return;
  default_variable(*container, engines::kHubCacheVariable, kWeightsHubPath);
  default_variable(*container, engines::kHubOfflineVariable, "1");
  // Otherwise the frontend asks the hub for the tokenizer.
  if (runs_dynamo(*container) &&
      !engines::dynamo_has(*container, engines::Behavior::kHostsMetadata))
    default_variable(*container, "DYN_SELF_HOST_METADATA", "1");
  mount_weights(*container, WeightsAccess::kRead);
}

void start_agent_first(json::object& pod_spec, std::string_view engine) {
  json::array& containers = make_array(pod_spec, "containers");
  const auto found = std::ranges::find_if(containers, [](const json::value& container) {
    return fetches_weights(fields_of(container));
  });
  if (found == containers.end() || text_in(fields_of(*found), "name") == engine) return;
  json::object agent = std::move(found->get_object());
  containers.erase(found);
  agent["restartPolicy"] = "Always";
  json::array& first = make_array(pod_spec, "initContainers");
  first.insert(std::ranges::find_if(first, mounts_weights), std::move(agent));
}

bool fetches_weights(const json::object& agent) {
  return text_at(agent, "startupProbe.httpGet.path") == weights::kReadyPath;
}

void disconnect_weights(json::object& pod_spec) {
  erase_named(pod_spec, "initContainers", kWeightsInitContainer);
  for_each_container(pod_spec, disconnect_container);
  for (const WeightsMount& mount : kWeightsMounts) {
    const json::object* volume = named(array_in(pod_spec, "volumes"), mount.volume);
    bool is_mounted = false;
    for_each_container(pod_spec, [&](const json::object& container) {
      is_mounted = is_mounted || named(array_in(container, "volumeMounts"), mount.volume);
    });
    if (volume != nullptr && is_empty_dir_volume(*volume) && !is_mounted)
      erase_named(pod_spec, "volumes", mount.volume);
  }
}

}  // namespace dynamod::controllers::graph
