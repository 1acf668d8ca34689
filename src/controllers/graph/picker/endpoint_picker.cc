// Dynamo has two pickers. Up to 1.4 it takes flags and an `eppConfig`; from 1.5 it takes neither.
#include "controllers/graph/picker/endpoint_picker.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/document/json_fields.h"
#include "controllers/graph/render/container.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {

namespace {

constexpr int kPickerGraceSeconds = 130;  // Dynamo's operator uses the same period.
constexpr std::string_view kPickerConfigDirectory = "/etc/epp";
constexpr std::string_view kPickerConfigFile = "epp-config-dynamo.yaml";
constexpr std::string_view kPickerConfigAnnotation = "dynamod.dev/epp-config";

void complete_picker_probe(json::object& main, std::string_view name, json::object timing) {
  constexpr int kPeriodSeconds = 10;
  timing["periodSeconds"] = kPeriodSeconds;
  if (value_in(main, name) == nullptr) main[name] = std::move(timing);
  json::object& probe = make_object(main, name);
  if (!has_probe_handler(probe))
    probe["grpc"] = json::object{{"port", kPickerHealthPort}, {"service", "inference-extension"}};
}

// The user's mount at the same path wins, and so does the user's volume of the same name.
void add_picker_volume(json::value& pod_template, json::object mount, json::object source) {
  const std::string name(text_in(mount, "name"));
  json::array& mounts = make_array(make_main_container(pod_template), "volumeMounts");
  const auto has_same_path = [&](const json::value& other) {
    return text_in(fields_of(other), "mountPath") == text_in(mount, "mountPath");
  };
  if (std::ranges::any_of(mounts, has_same_path)) return;
  // A mount without a volume stands for the claim of that name.
  const bool is_users = named(mounts, name) != nullptr ||
                        named(array_in(kinds::template_spec(pod_template), "volumes"), name);
  mounts.push_back(std::move(mount));
  if (is_users) return;
  source["name"] = name;
  make_array(make_template_spec(pod_template), "volumes").push_back(std::move(source));
}

json::object referenced_config(const kinds::ConfigMapKey& reference) {
  json::object source{{"name", reference.name}};
  make_array(source, "items")
      .push_back(json::object{{"key", reference.key}, {"path", kPickerConfigFile}});
  if (reference.optional) source["optional"] = *reference.optional;
  return {{"configMap", std::move(source)}};
}

// The file comes from an annotation of the pod. So the operator needs no permission on ConfigMaps,
// and old pods keep their configuration during a rollout.
json::object embed_config(json::value& pod_template, json::object config) {
  config.emplace("apiVersion", "inference.networking.x-k8s.io/v1alpha1");
  config.emplace("kind", "EndpointPickerConfig");
  set_annotation(pod_template, kPickerConfigAnnotation, encode_json(config));
  json::object item{{"path", kPickerConfigFile}};
  make_object(item, "fieldRef")["fieldPath"] =
      "metadata.annotations['" + std::string(kPickerConfigAnnotation) + "']";
  json::object source;
  make_array(make_object(source, "downwardAPI"), "items").push_back(std::move(item));
  return source;
}

json::array picker_arguments(const Place& place) {
  const std::pair<std::string_view, std::string> flags[] = {
      {"--pool-name", pool_key({place.ns, place.graph}).name},
      {"--pool-namespace", place.ns},
      {"--pool-group", std::string(kInferencePools.group)},
      {"-v", "4"},
      {"--zap-encoder", "json"},
      {"--grpc-port", std::to_string(kPickerPort)},
      {"--grpc-health-port", std::to_string(kPickerHealthPort)},
      {"--config-file", std::string(kPickerConfigDirectory).append("/").append(kPickerConfigFile)}};
  json::array arguments;
  for (const auto& [flag, value] : flags) {
    arguments.emplace_back(flag);
    arguments.emplace_back(value);
  }
  return arguments;
}

void configure_picker(json::value& pod_template, const kinds::EppConfig& config,
                      const Place& place) {
  json::object source = config.config_map_ref
                            ? referenced_config(*config.config_map_ref)
                            : embed_config(pod_template, fields_of(config.config));
  add_picker_volume(
      pod_template,
      {{"name", "epp-config"}, {"mountPath", kPickerConfigDirectory}, {"readOnly", true}},
      std::move(source));
  json::object& main = make_main_container(pod_template);
  if (array_in(main, "args").empty()) main["args"] = picker_arguments(place);
}

}  // namespace

void complete_picker(kinds::Component& picker, const Place& place) {
  json::value& pod_template = picker.pod_template;
  // A mesh's proxy would intercept the gateway's own TLS connection to the picker.
  add_below(pod_template, "annotations", {{"sidecar.istio.io/inject", "false"}});
  if (picker.epp_config) configure_picker(pod_template, *picker.epp_config, place);
  const std::string home = picker.epp_config ? "/home/nonroot" : "/home/dynamo";
  add_picker_volume(pod_template, {{"name", "hf-cache"}, {"mountPath", home + "/.cache"}},
                    {{"emptyDir", json::object()}});

  json::object& main = make_main_container(pod_template);
  if (!picker.epp_config && !has_env(array_in(main, "env"), "HOME")) {
    json::array& env = make_array(main, "env");
    env.insert(env.begin(), json::object{{"name", "HOME"}, {"value", home}});
  }
  complete_picker_probe(main, "livenessProbe", {{"initialDelaySeconds", 5}});
  complete_picker_probe(main, "readinessProbe", {{"initialDelaySeconds", 5}});
  complete_picker_probe(main, "startupProbe", {{"failureThreshold", 180}});

  json::object& pod = make_template_spec(pod_template);
  pod.emplace("terminationGracePeriodSeconds", kPickerGraceSeconds);
  if (text_in(pod, "serviceAccountName").empty()) pod["serviceAccountName"] = kPickerServiceAccount;
}

kube::ObjectKey pool_key(const kube::ObjectKey& graph) {
  return {graph.ns, graph.name + "-pool"};
}

Wanted render_inference_pool(const Place& picker) {
  Wanted pool =
      wanted_object(kInferencePools, pool_key({picker.ns, picker.graph}),
                    {{std::string(kinds::kGraphDeploymentLabel), picker.graph},
                     {std::string(kComponentLabel), picker.component},
                     {std::string(kinds::kComponentTypeLabel), std::string(kinds::kEpp)}});
  json::object& spec = make_object(pool.object, "spec");
  make_array(spec, "targetPorts")
      .push_back(json::object{{"number", main_port(kinds::kFrontend).number}});
  make_object(spec, "selector")["matchLabels"] =
      json::object{{kComponentClassLabel, kinds::kWorker},
                   {kDynamoNamespaceLabel, short_name(picker.dynamo_namespace)}};
  spec["endpointPickerRef"] = json::object{{"kind", kServices.kind},
                                           {"name", service_name(picker.object)},
                                           {"port", json::object{{"number", kPickerPort}}}};
  return pool;
}

}  // namespace dynamod::controllers::graph
