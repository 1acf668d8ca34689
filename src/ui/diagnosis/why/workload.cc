// Graphs and component deployments are read and patched as v1beta1, kubectl's preferred version.
#include "ui/diagnosis/why/workload.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kinds/worker/container_reading.h"

namespace dynamod::diagnosis {

namespace {

constexpr std::string_view kComponentNameLabel = "nvidia.com/dynamo-component";

Workload workload_head(const json::object& document) {
  Workload workload{.kind = std::string(text_in(document, "kind")),
                    .name = key_of(document).name,
                    .pointer = "/spec"};
  const json::array& conditions = array_at(document, "status.conditions");
  for (const auto& [type, status] : {std::pair("Available", "False"), std::pair("Ready", "False"),
                                     std::pair("ReplicaFailure", "True")}) {
    const json::object& condition = element_with(conditions, "type", type);
    if (text_in(condition, "status") != status) continue;
    workload.problem_reason = text_in(condition, "reason");
    workload.problem = text_in(condition, "message");
  }
  return workload;
}

Workload component_workload(Workload workload, const json::object& component) {
  workload.type = text_in(component, "type");
  workload.pod_template = object_in(component, "podTemplate");
  workload.base_model = text_at(component, "modelRef.name");
  if (!workload.base_model.empty()) workload.base_hash = lora::base_model_hash(workload.base_model);
  workload.replicas = integer_in(component, "replicas", 1);
  workload.has_scaling_adapter = workload.is_graph() && component.contains("scalingAdapter");
  return workload;
}

void add_components(const json::object& graph, std::vector<Workload>& out) {
  Workload head = workload_head(graph);
  head.has_gateway =
      text_in(object_at(graph, "metadata.annotations"), kinds::kGatewayAnnotation) == "true";
  const json::array& components = array_at(graph, "spec.components");
  for (std::size_t i = 0; i < components.size(); ++i) {
    Workload& added = out.emplace_back(component_workload(head, members_of(components[i])));
    added.component = text_in(members_of(components[i]), "name");
    added.pointer = fmt::format("/spec/components/{}", i);
    added.selector.emplace(kinds::kGraphDeploymentLabel, added.name);
    added.selector.emplace(kComponentNameLabel, added.component);
  }
}

Workload plain_workload(const json::object& document) {
  Workload workload = workload_head(document);
  workload.pod_template = object_at(document, "spec.template");
  const json::object& metadata = object_in(workload.pod_template, "metadata");
  workload.base_model = text_in(object_in(metadata, "annotations"), kinds::kBaseModelAnnotation);
  workload.base_hash = text_in(object_in(metadata, "labels"), kinds::kBaseModelHashLabel);
  workload.replicas = integer_in(object_in(document, "spec"), "replicas", 1);
  const json::object& labels = object_at(document, "spec.selector.matchLabels");
  for (const auto& label : labels)
    workload.selector.emplace(std::string_view(label.key()), text_in(labels, label.key()));
  return workload;
}

bool has_dynamo_owner(const json::object& document) {
  return std::ranges::any_of(array_at(document, "metadata.ownerReferences"),
                             [](const json::value& owner) {
                               return text_in(members_of(owner), "kind").starts_with("Dynamo");
                             });
}

// Selectors may overlap, so the owner decides. A Deployment owns through a ReplicaSet NAME-HASH.
bool controls(const Workload& workload, const kube::ObjectMeta& pod) {
  const kube::OwnerReference* owner = pod.controller_owner();
  if (owner == nullptr) return false;
  if (owner->kind != "ReplicaSet")
    return owner->kind == workload.kind && owner->name == workload.name;
  return workload.kind == kube::kDeployments.kind &&
         owner->name.substr(0, owner->name.rfind('-')) == workload.name;
}

std::string patch_command(const Workload& workload, const json::array& operations,
                          const ui::ShellCommands& commands) {
  json::array patch;
  // The index would address another component after the list is reordered.
  if (workload.is_graph()) {
    patch.emplace_back(json::object{
        {"op", "test"}, {"path", workload.pointer + "/name"}, {"value", workload.component}});
  }
  patch.insert(patch.end(), operations.begin(), operations.end());
  return commands.kubectl({"patch", workload.resource(), "--type=json", "-p", encode_json(patch)});
}

}  // namespace

std::string Workload::resource() const {
  return lower(kind) + "/" + name;
}

std::string Workload::title() const {
  return is_graph() ? fmt::format("component {} of graph {}", component, name) : kind + " " + name;
}

const json::object& Workload::engine() const {
  const json::array& containers = array_at(pod_template, "spec.containers");
  const json::object& main = element_with(containers, "name", "main");
  if (!main.empty()) return main;
  for (const json::value& container : containers) {
    if (text_in(members_of(container), "name") != kinds::kAgentContainer)
      return members_of(container);
  }
  return main;
}

std::vector<Workload> read_workloads(const Documents& documents) {
  std::vector<Workload> workloads;
  for (const json::object& document : documents) {
    const std::string_view kind = text_in(document, "kind");
    if (has_dynamo_owner(document)) continue;
    if (kind == kGraphs.kind) {
      add_components(document, workloads);
    } else if (kind == kComponents.kind) {
      workloads.push_back(component_workload(workload_head(document), object_in(document, "spec")));
      Workload& added = workloads.back();
      if (object_in(document, "spec").contains("multinode")) {
        added.selector.emplace("leaderworkerset.sigs.k8s.io/name", added.name + "-0");
      } else {
        added.selector.emplace(kinds::kSelectorLabel, added.name);
      }
    } else {
      workloads.push_back(plain_workload(document));
    }
  }
  return workloads;
}

const Workload* workload_of(const std::vector<Workload>& workloads, const kube::ObjectMeta& pod) {
  const auto has_label = [&](const auto& label) { return pod.label(label.first) == label.second; };
  const auto found = std::ranges::find_if(workloads, [&](const Workload& workload) {
    return !workload.selector.empty() && std::ranges::all_of(workload.selector, has_label) &&
           (workload.is_dynamo_kind() || controls(workload, pod));
  });
  return found == workloads.end() ? nullptr : &*found;
}

engines::CommandLine engine_command_line(const json::object& container) {
  return kinds::read_engine_line(container);
}

std::string scale_command(const Workload& workload, std::int64_t replicas,
                          const ui::ShellCommands& commands) {
  const std::string flag = fmt::format("--replicas={}", replicas);
  if (!workload.is_dynamo_kind()) return commands.kubectl({"scale", workload.resource(), flag});
  if (workload.has_scaling_adapter) {
    return commands.kubectl(
        {"scale", fmt::format("dgdsa/{}-{}", workload.name, lower(workload.component)), flag});
  }
  json::array operations;
  operations.emplace_back(
      json::object{{"op", "add"}, {"path", workload.pointer + "/replicas"}, {"value", replicas}});
  return patch_command(workload, operations, commands);
}

WorkloadPatch::WorkloadPatch(const Workload& workload, std::string_view container)
    : workload_(workload) {
  for (const char* list : {"containers", "initContainers"}) {
    const json::array& containers = array_in(object_in(workload.pod_template, "spec"), list);
    for (std::size_t i = 0; i < containers.size(); ++i) {
      if (text_in(members_of(containers[i]), "name") != container) continue;
      container_ = members_of(containers[i]);
      pointer_ = fmt::format("{}/{}/spec/{}/{}", workload.pointer,
                             workload.is_dynamo_kind() ? "podTemplate" : "template", list, i);
      is_possible_ = true;
    }
  }
}

void WorkloadPatch::set_base_model(const std::string& name) {
  add_operation("add", workload_.pointer + "/modelRef", json::object{{"name", name}});
}

void WorkloadPatch::set_variable(std::string_view name, std::string_view value) {
  json::object variable{{"name", name}, {"value", value}};
  const json::array& variables = array_in(container_, "env");
  for (std::size_t i = variables.size(); i-- > 0;) {
    if (text_in(members_of(variables[i]), "name") == name)
      return add_operation("replace", fmt::format("{}/env/{}", pointer_, i), std::move(variable));
  }
  append("env", std::move(variable));
}

void WorkloadPatch::add_variables_from(const std::string& secret) {
  append("envFrom", json::object{{"secretRef", json::object{{"name", secret}}}});
}

void WorkloadPatch::set_limit(std::string_view resource, const std::string& amount) {
  const std::string path = fmt::format("{}/resources/limits/{}", pointer_, resource);
  // A limit that the template does not have comes from a LimitRange or from the operator.
  if (!object_at(container_, "resources.limits").contains(resource)) is_possible_ = false;
  add_operation("replace", path, json::string(amount));
}

void WorkloadPatch::set_flag(engines::Option option, const std::string& flag,
                             const std::string& value) {
  const engines::CommandLine line = engine_command_line(container_);
  std::vector<std::string> words = texts_in(container_, "command");
  const std::size_t command_size = words.size();
  for (std::string& word : texts_in(container_, "args")) words.push_back(std::move(word));
  if (line.form != engines::CommandForm::kDirect || words.empty()) {
    is_possible_ = false;
    return;
  }
  const std::string whole = value.empty() ? flag : flag + "=" + value;
  const engines::OptionValue* given = line.options.find(option);
  if (given == nullptr || given->position >= words.size())
    return append("args", json::string(whole));
  const std::size_t at = given->position;
  const std::string path = at < command_size
                               ? fmt::format("{}/command/{}", pointer_, at)
                               : fmt::format("{}/args/{}", pointer_, at - command_size);
  add_operation("replace", path, json::string(words[at].starts_with("--") ? whole : value));
}

std::string WorkloadPatch::command(const ui::ShellCommands& commands) const {
  return patch_command(workload_, operations_, commands);
}

void WorkloadPatch::add_operation(std::string_view operation, std::string path, json::value value) {
  operations_.emplace_back(
      json::object{{"op", operation}, {"path", std::move(path)}, {"value", std::move(value)}});
}

void WorkloadPatch::append(const std::string& list, json::value element) {
  const bool exists = value_in(container_, list) != nullptr;
  json::array& elements = make_array(container_, list);
  elements.push_back(element);
  if (exists) return add_operation("add", pointer_ + "/" + list + "/-", std::move(element));
  add_operation("add", pointer_ + "/" + list, elements);
}

}  // namespace dynamod::diagnosis
