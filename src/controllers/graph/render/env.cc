// Default variables by type, and the merge.
#include "controllers/graph/render/env.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {

namespace {

using Variable = std::pair<std::string_view, std::string_view>;

constexpr Variable kFrontendEnv[] = {{"DYNAMO_PORT", "8000"}, {"DYN_HTTP_PORT", "8000"}};
constexpr Variable kPlannerEnv[] = {{"DYN_SYSTEM_PORT", "9090"},
                                    {"PLANNER_PROMETHEUS_PORT", "9085"}};
constexpr Variable kPickerEnv[] = {
    {"USE_STREAMING", "true"}, {"RUST_LOG", "info"}, {"DYN_ENFORCE_DISAGG", "false"}};
constexpr Variable kWorkerEnv[] = {{"DYN_FORWARDPASS_METRIC_PORT", "20380"},
                                   {"DYN_HEALTH_CHECK_ENABLED", "false"},
                                   {"DYN_SYSTEM_ENABLED", "true"},
                                   {"DYN_SYSTEM_PORT", "9090"},
                                   {"DYN_SYSTEM_USE_ENDPOINT_HEALTH_STATUS", "[\"generate\"]"},
                                   {"NIXL_TELEMETRY_ENABLE", "n"},
                                   {"NIXL_TELEMETRY_EXPORTER", "prometheus"},
                                   {"NIXL_TELEMETRY_PROMETHEUS_PORT", "19090"}};

void add(json::array& env, std::string_view name, std::string_view value) {
  env.push_back(json::object{{"name", name}, {"value", value}});
}

void add_of_pod(json::array& env, std::string_view name, std::string_view path) {
  env.push_back(
      json::object{{"name", name},
                   {"valueFrom", json::object{{"fieldRef", json::object{{"fieldPath", path}}}}}});
}

std::string_view name_of(const json::value& variable) {
  return text_in(fields_of(variable), "name");
}

auto find_variable(json::array& env, std::string_view name) {
  return std::ranges::find(env, name, name_of);
}

bool refers_to_others(const json::value& variable) {
  return text_in(fields_of(variable), "value").contains("$(");
}

}  // namespace

Discovery discovery_of(const kube::Labels& annotations) {
  const auto value = [&](std::string_view key) {
    const auto found = annotations.find(key);
    return found == annotations.end() ? std::string_view() : std::string_view(found->second);
  };
  if (value(kDiscoveryBackend) == "etcd") return Discovery::kNone;
  return value(kDiscoveryMode) == "container" ? Discovery::kContainer : Discovery::kPod;
}

json::array default_env(std::string_view type, const Place& place, Discovery discovery,
                        std::string_view container) {
  json::array env;
  add_of_pod(env, "POD_NAME", "metadata.name");
  add_of_pod(env, "POD_NAMESPACE", "metadata.namespace");
  add_of_pod(env, "POD_UID", "metadata.uid");
  add(env, "DYN_NAMESPACE", place.dynamo_namespace);
  if (!type.empty()) add(env, "DYN_COMPONENT", type);
  add(env, "DYN_PARENT_DGD_K8S_NAME", place.graph);
  add(env, "DYN_PARENT_DGD_K8S_NAMESPACE", place.ns);
  if (discovery != Discovery::kNone) add(env, "DYN_DISCOVERY_BACKEND", "kubernetes");
  if (discovery == Discovery::kContainer) {
    add(env, "CONTAINER_NAME", container);
    add(env, "DYN_KUBE_DISCOVERY_MODE", "container");
  }
  if (type == kinds::kFrontend)
    for (const auto& [name, value] : kFrontendEnv) add(env, name, value);
  if (type == kinds::kEpp)
    for (const auto& [name, value] : kPickerEnv) add(env, name, value);
  if (type == kinds::kEpp) add(env, "DYN_NAMESPACE_PREFIX", place.dynamo_namespace);
  if (type == kinds::kPlanner)
    for (const auto& [name, value] : kPlannerEnv) add(env, name, value);
  if (kinds::is_worker_type(type))
    for (const auto& [name, value] : kWorkerEnv) add(env, name, value);
  return env;
}

json::array infrastructure_env(const InfrastructureEnv& infrastructure) {
  json::array env;
  const auto add_known = [&](std::string_view name, const std::string& value) {
    if (!value.empty()) add(env, name, value);
  };
  add_known("NATS_SERVER", infrastructure.nats_server);
  add_known("ETCD_ENDPOINTS", infrastructure.etcd_endpoints);
  add_known("MODEL_EXPRESS_URL", infrastructure.model_express_url);
  add_known("PROMETHEUS_ENDPOINT", infrastructure.prometheus_endpoint);
  return env;
}

json::array overlay_env(json::array below, const json::array& above) {
  for (const json::value& variable : above) {
    if (!variable.is_object()) continue;
    const auto existing = find_variable(below, name_of(variable));
    if (existing == below.end()) {
      below.push_back(variable);
    } else if (refers_to_others(variable)) {
      below.erase(existing);
      below.push_back(variable);
    } else {
      *existing = variable;
    }
  }
  return below;
}

void disable_lora_allocation(json::array& env) {
  constexpr std::string_view kAllocation = "DYN_LORA_ALLOCATION_ENABLED";
  if (has_env(env, "DYN_LORA_ENABLED") && !has_env(env, kAllocation))
    env.push_back(json::object{{"name", kAllocation}, {"value", "false"}});
}

bool has_env(const json::array& env, std::string_view name) {
  return std::ranges::find(env, name, name_of) != env.end();
}

std::optional<std::string> literal_env(const json::array& env, std::string_view name) {
  const auto found = std::ranges::find(env, name, name_of);
  if (found == env.end() || value_in(fields_of(*found), "valueFrom") != nullptr)
    return std::nullopt;
  return std::string(text_in(fields_of(*found), "value"));
}

}  // namespace dynamod::controllers::graph
