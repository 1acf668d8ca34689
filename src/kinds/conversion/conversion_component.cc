// All of a component but its pods (conversion_pod.h).
#include "kinds/conversion/conversion_component.h"

#include "base/document/json_fields.h"
#include "kinds/conversion/conversion_pod.h"
#include "kinds/graph/graph_component.h"
#include "kube/quantity.h"

namespace dynamod::kinds {

namespace {

// The same on both sides.
constexpr std::string_view kSame[] = {"runtimeVersionOverride",
                                      "globalDynamoNamespace",
                                      "replicas",
                                      "minAvailable",
                                      "modelRef",
                                      "eppConfig",
                                      "topologyConstraint",
                                      "multinode",
                                      "providerOverride",
                                      "extraPodSpecMergeStrategy",
                                      "roles",
                                      "lpx"};

struct ModeName {
  std::string_view alpha;
  std::string_view beta;
};

constexpr ModeName kModes[] = {{"intraPod", "IntraPod"}, {"interPod", "InterPod"}};

// gpuMemoryService and failover: {"enabled":true,"mode":"intraPod",...} and
// {"mode":"IntraPod",...}.
constexpr std::string_view kPreviews[] = {"gpuMemoryService", "failover"};

void rename_mode(json::object& preview, std::string_view ModeName::* from,
                 std::string_view ModeName::* to) {
  for (const ModeName& mode : kModes) {
    if (text_in(preview, "mode") != mode.*from) continue;
    preview["mode"] = mode.*to;
    return;
  }
}

json::object experimental_to_beta(const json::object& service) {
  json::object experimental;
  for (const auto name : kPreviews) {
    json::object preview = object_in(service, name);
    if (!true_in(preview, "enabled")) continue;
    preview.stable_erase("enabled");
    rename_mode(preview, &ModeName::alpha, &ModeName::beta);
    experimental.emplace(name, std::move(preview));
  }
  copy_field(service, "checkpoint", experimental, "checkpoint");
  return experimental;
}

void experimental_to_alpha(const json::object& experimental, json::object& service) {
  for (const auto name : kPreviews) {
    const json::value* found = value_in(experimental, name);
    if (!found || !found->is_object()) continue;
    json::object preview = found->get_object();
    preview["enabled"] = true;
    rename_mode(preview, &ModeName::beta, &ModeName::alpha);
    service.emplace(name, std::move(preview));
  }
  copy_field(experimental, "checkpoint", service, "checkpoint");
}

bool is_zero(const json::value& size) {
  const auto quantity =
      kube::Quantity::parse(size.is_string() ? std::string(size.get_string()) : encode_json(size));
  return quantity && quantity->is_zero();
}

bool is_disaggregated(std::string_view type) {
  return type == kPrefill || type == kDecode;
}

}  // namespace

json::object component_to_beta(const json::object& service) {
  json::object component;
  const std::string_view type = text_in(service, "componentType");
  const std::string_view sub_type = text_in(service, "subComponentType");
  if (type == kWorker && is_disaggregated(sub_type))
    component["type"] = sub_type;
  else if (!type.empty())
    component["type"] = type;
  for (const auto name : kSame) copy_field(service, name, component, name);

  const json::object& memory = object_in(service, "sharedMemory");
  if (true_in(memory, "disabled"))
    component["sharedMemorySize"] = "0";
  else
    copy_field(memory, "size", component, "sharedMemorySize");
  if (true_in(object_in(service, "scalingAdapter"), "enabled"))
    component["scalingAdapter"] = json::object();

  pod_to_beta(service, component);
  json::object experimental = experimental_to_beta(service);
  if (!experimental.empty()) component["experimental"] = std::move(experimental);
  return component;
}

json::object component_to_alpha(const json::object& component) {
  json::object service;
  const std::string_view type = text_in(component, "type");
  if (is_disaggregated(type)) {
    service["componentType"] = kWorker;
    service["subComponentType"] = type;
  } else if (!type.empty()) {
    service["componentType"] = type;
  }
  for (const auto name : kSame) copy_field(component, name, service, name);

  if (const json::value* size = value_in(component, "sharedMemorySize"))
    service["sharedMemory"] =
        is_zero(*size) ? json::object{{"disabled", true}} : json::object{{"size", *size}};
  if (value_in(component, "scalingAdapter"))
    service["scalingAdapter"] = json::object{{"enabled", true}};

  pod_to_alpha(component, service);
  experimental_to_alpha(object_in(component, "experimental"), service);
  return service;
}

}  // namespace dynamod::kinds
