// Mostly other names for the same.
#include "kinds/conversion/conversion_specs.h"

#include "base/document/json_fields.h"
#include "kinds/conversion/conversion_component.h"

namespace dynamod::kinds {

namespace {

struct Renamed {
  std::string_view alpha;
  std::string_view beta;
};

constexpr Renamed kEnv{"envs", "env"};
constexpr Renamed kTopology{"topologyProfile", "clusterTopologyName"};
constexpr Renamed kComponents{"services", "components"};
constexpr Renamed kUpdated{"updatedServices", "updatedComponents"};
constexpr Renamed kComponent{"service", "component"};
constexpr Renamed kScaled{"serviceName", "componentName"};

void rename(json::object& object, std::string_view from, std::string_view to) {
  json::value* field = object.if_contains(from);
  if (!field) return;
  json::value value = std::move(*field);
  object.stable_erase(from);
  object[to] = std::move(value);
}

void to_beta(json::object& object, const Renamed& names) {
  rename(object, names.alpha, names.beta);
}

void to_alpha(json::object& object, const Renamed& names) {
  rename(object, names.beta, names.alpha);
}

// The field of `object`, when it is an object.
json::object* inner(json::object& object, std::string_view name) {
  json::value* field = object.if_contains(name);
  return field ? field->if_object() : nullptr;
}

// v1alpha1 has one more field for the name of the object that runs the pods.
void replicas_to_beta(json::object& replicas) {
  const std::string name(text_in(replicas, "componentName"));
  replicas.stable_erase("componentName");
  if (!name.empty() && array_in(replicas, "componentNames").empty())
    replicas["componentNames"] = json::array{name};
}

void replicas_to_alpha(json::object& replicas) {
  const json::array& names = array_in(replicas, "componentNames");
  if (!names.empty()) replicas["componentName"] = json::value(names.back());
}

}  // namespace

json::object graph_frame_to_beta(const json::object& spec) {
  json::object out = spec;
  out.stable_erase("services");
  out.stable_erase("pvcs");
  to_beta(out, kEnv);
  if (json::object* topology = inner(out, "topologyConstraint")) to_beta(*topology, kTopology);
  return out;
}

json::object graph_frame_to_alpha(const json::object& spec) {
  json::object out = spec;
  out.stable_erase("components");
  to_alpha(out, kEnv);
  if (json::object* topology = inner(out, "topologyConstraint")) to_alpha(*topology, kTopology);
  return out;
}

json::object component_spec_to_beta(const json::object& spec, std::string_view object_name) {
  json::object out = component_to_beta(spec);
  const std::string_view name = text_in(spec, "serviceName");
  out["name"] = name.empty() ? object_name : name;
  if (const json::value* framework = value_in(spec, "backendFramework"))
    out["backendFramework"] = *framework;
  return out;
}

json::object component_spec_to_alpha(const json::object& spec) {
  json::object out = component_to_alpha(spec);
  if (const json::value* name = value_in(spec, "name")) out["serviceName"] = *name;
  if (const json::value* framework = value_in(spec, "backendFramework"))
    out["backendFramework"] = *framework;
  return out;
}

json::object graph_status_to_beta(const json::object& status) {
  json::object out = status;
  to_beta(out, kComponents);
  if (json::object* components = inner(out, kComponents.beta))
    for (auto& component : *components)
      if (component.value().is_object()) replicas_to_beta(component.value().get_object());
  if (json::object* rolling = inner(out, "rollingUpdate")) to_beta(*rolling, kUpdated);
  return out;
}

json::object graph_status_to_alpha(const json::object& status) {
  json::object out = status;
  to_alpha(out, kComponents);
  if (json::object* services = inner(out, kComponents.alpha))
    for (auto& service : *services)
      if (service.value().is_object()) replicas_to_alpha(service.value().get_object());
  if (json::object* rolling = inner(out, "rollingUpdate")) to_alpha(*rolling, kUpdated);
  return out;
}

json::object component_status_to_beta(const json::object& status) {
  json::object out = status;
  out.stable_erase("podSelector");
  to_beta(out, kComponent);
  if (json::object* component = inner(out, kComponent.beta)) replicas_to_beta(*component);
  return out;
}

json::object component_status_to_alpha(const json::object& status) {
  json::object out = status;
  to_alpha(out, kComponent);
  if (json::object* service = inner(out, kComponent.alpha)) replicas_to_alpha(*service);
  return out;
}

json::object adapter_spec_to_beta(const json::object& spec) {
  json::object out = spec;
  if (json::object* graph = inner(out, "dgdRef")) to_beta(*graph, kScaled);
  return out;
}

json::object adapter_spec_to_alpha(const json::object& spec) {
  json::object out = spec;
  if (json::object* graph = inner(out, "dgdRef")) to_alpha(*graph, kScaled);
  return out;
}

}  // namespace dynamod::kinds
