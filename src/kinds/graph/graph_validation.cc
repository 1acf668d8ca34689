// The rules across components, and those of updates.
#include "kinds/graph/graph_validation.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "kinds/conversion/conversion.h"
#include "kinds/graph/component_validation.h"
#include "kinds/graph/runtime_version.h"
#include "kinds/names.h"
#include "kinds/settings/ignored_settings.h"

namespace dynamod::kinds {

namespace {

using kube::Problem;
using kube::Verdict;

constexpr std::size_t kObjectNameMax = 63;  // of a Service, and of a label's value

std::string component_path(std::size_t index) {
  return fmt::format("spec.components[{}]", index);
}

// --- annotations ---

bool is_count_or_percent(std::string_view value) {
  constexpr std::size_t kDigitsMax = 6;
  if (value == "100%") return true;
  const bool is_percent = value.ends_with('%');
  if (is_percent) value.remove_suffix(1);
  return !value.empty() && value.size() <= (is_percent ? 2 : kDigitsMax) &&
         std::ranges::all_of(value, is_digit);
}

struct AnnotationRule {
  std::string_view name;
  bool (*right)(std::string_view value);
  std::string_view detail;
};

constexpr AnnotationRule kAnnotationRules[] = {
    {"nvidia.com/dynamo-operator-origin-version", is_semantic_version, "must be valid semver"},
    {"nvidia.com/vllm-distributed-executor-backend",
     [](std::string_view value) { return lower(value) == "mp" || lower(value) == "ray"; },
     R"(must be "mp" or "ray")"},
    {"nvidia.com/dynamo-kube-discovery-mode",
     [](std::string_view value) { return value == "pod" || value == "container"; },
     R"(must be "pod" or "container")"},
    {"nvidia.com/workload-provider", [](std::string_view value) { return value == "component"; },
     R"(must be "component": dynamod does not use Grove or DisaggregatedSet)"},
    {kDisruptionBudgetAnnotation, is_count_or_percent,
     R"(must say how many pods of a component may be unavailable, such as "1" or "25%")"},
};

void check_annotations(const kube::ObjectMeta& metadata, Verdict& verdict) {
  for (const auto& [name, right, detail] : kAnnotationRules) {
    const auto found = metadata.annotations.find(name);
    if (found == metadata.annotations.end() || right(found->second)) continue;
    verdict.problems.push_back(kube::invalid(fmt::format("metadata.annotations[{}]", name),
                                             kube::quote(found->second), std::string(detail)));
  }
}

// What v1alpha1 alone can say is there (conversion.h).
void check_leftovers_readable(const kube::ObjectMeta& metadata, std::string_view name,
                              Verdict& verdict) {
  const auto found = metadata.annotations.find(name);
  if (found == metadata.annotations.end()) return;
  const auto payload = decode_json(found->second);
  if (payload && payload->is_object()) return;
  verdict.warnings.push_back(
      fmt::format("metadata.annotations[{}] cannot be read and is ignored: remove it, or restore "
                  "what it was",
                  name));
}

// --- names ---

void check_name(const DynamoGraphDeployment& graph, std::size_t index, Verdict& verdict) {
  const std::string& name = graph.spec.components[index].name;
  const std::string path = component_path(index) + ".name";
  const bool allowed =
      std::ranges::all_of(name, [](char c) { return is_alphanumeric(c) || c == '-'; });
  if (name.empty()) {
    verdict.problems.push_back(kube::required(path, "must not be empty"));
  } else if (!allowed || name.front() == '-' || name.back() == '-') {
    verdict.problems.push_back(
        kube::invalid(path, kube::quote(name),
                      "must consist of letters, digits and \"-\", and begin and end with a letter "
                      "or digit: objects are named after it"));
  } else if (graph.metadata.name.size() + 1 + name.size() > kObjectNameMax) {
    verdict.problems.push_back(kube::invalid(
        path, kube::quote(name),
        fmt::format("makes \"{}-{}\" the name of a Service, which may not be longer than {} "
                    "characters: shorten it, or the name of the graph",
                    graph.metadata.name, lower(name), kObjectNameMax)));
  }
}

void check_names(const DynamoGraphDeployment& graph, Verdict& verdict) {
  std::set<std::string> seen;
  for (std::size_t i = 0; i < graph.spec.components.size(); ++i) {
    check_name(graph, i, verdict);
    const std::string& name = graph.spec.components[i].name;
    if (name.empty() || seen.insert(lower(name)).second) continue;
    verdict.problems.push_back({.path = component_path(i) + ".name",
                                .kind = Problem::Kind::kDuplicate,
                                .value = kube::quote(name),
                                .detail = "names must differ in more than upper and lower case"});
  }
  for (std::size_t i = 0; i < graph.spec.components.size(); ++i) {
    const Component& component = graph.spec.components[i];
    if (!component.multinode || !seen.contains(lower(component.name) + "-0")) continue;
    verdict.problems.push_back(kube::invalid(
        component_path(i) + ".name", kube::quote(component.name),
        fmt::format("its LeaderWorkerSet and the component {}-0 would have a Service of the same "
                    "name: rename one of them",
                    component.name)));
  }
}

// --- the graph itself ---

void refuse_unsupported(const GraphDeploymentSpec& spec, Verdict& verdict) {
  const auto refuse = [&](bool used, std::string_view path) {
    if (used) verdict.problems.push_back(forbidden(std::string(path), std::string(kNeedsGrove)));
  };
  refuse(!spec.priority_class_name.empty(), "spec.priorityClassName");
  refuse(spec.topology_constraint.has_value(), "spec.topologyConstraint");
  refuse(spec.provider_override.has_value(), "spec.providerOverride");
  refuse(spec.experimental && spec.experimental->kv_transfer_policy,
         "spec.experimental.kvTransferPolicy");
  if (!spec.scheduling.is_null())
    verdict.problems.push_back(forbidden("spec.scheduling", std::string(kNeedsLpx)));
}

void check_restart(const GraphDeploymentSpec& spec, Verdict& verdict) {
  if (!spec.restart || !spec.restart->strategy || spec.restart->strategy->order.empty()) return;
  const RestartStrategy& strategy = *spec.restart->strategy;
  const std::string path = "spec.restart.strategy.order";
  const std::string shown = fmt::format("[{}]", fmt::join(strategy.order, ", "));
  if (strategy.type == RestartType::kParallel) {
    verdict.problems.push_back(forbidden(path, "cannot be specified when strategy is parallel"));
    return;
  }
  std::vector<std::string_view> known;
  for (const Component& component : spec.components) known.push_back(component.name);
  const std::set<std::string_view> unique(strategy.order.begin(), strategy.order.end());
  if (unique.size() != strategy.order.size())
    verdict.problems.push_back(kube::invalid(path, shown, "must be unique"));
  else if (unique.size() != known.size())
    verdict.problems.push_back(kube::invalid(
        path, shown, "must have the same number of unique components as the deployment"));
  for (const std::string& name : strategy.order)
    if (std::ranges::find(known, name) == known.end())
      verdict.problems.push_back(kube::not_supported(path, name, known));
}

// --- updates ---

std::vector<std::string> names_only_in(const GraphDeploymentSpec& a, const GraphDeploymentSpec& b) {
  std::vector<std::string> names;
  for (const Component& component : a.components)
    if (std::ranges::find(b.components, component.name, &Component::name) == b.components.end())
      names.push_back(component.name);
  std::ranges::sort(names);
  return names;
}

void check_components_stay(const GraphDeploymentSpec& old_spec, const GraphDeploymentSpec& spec,
                           Verdict& verdict) {
  std::vector<std::string> changes;
  if (const auto added = names_only_in(spec, old_spec); !added.empty())
    changes.push_back(fmt::format("components added: [{}]", fmt::join(added, ", ")));
  if (const auto removed = names_only_in(old_spec, spec); !removed.empty())
    changes.push_back(fmt::format("components removed: [{}]", fmt::join(removed, ", ")));
  if (changes.empty()) return;
  verdict.problems.push_back(forbidden(
      "spec.components", fmt::format("component topology is immutable and cannot be modified after "
                                     "creation: {}; create another graph instead",
                                     fmt::join(changes, ", "))));
}

void check_scaled_replicas(const GraphDeploymentSpec& old_spec, const GraphDeploymentSpec& spec,
                           Verdict& verdict) {
  for (std::size_t i = 0; i < spec.components.size(); ++i) {
    const Component& component = spec.components[i];
    const auto before = std::ranges::find(old_spec.components, component.name, &Component::name);
    if (before == old_spec.components.end()) continue;
    const bool scaled = component.scaling_adapter || before->scaling_adapter;
    const std::int32_t was = before->replicas.value_or(1);
    if (!scaled || component.replicas.value_or(1) == was) continue;
    verdict.problems.push_back(forbidden(
        component_path(i) + ".replicas",
        fmt::format("cannot be modified directly when scaling adapter is enabled; scale or update "
                    "the related DynamoGraphDeploymentScalingAdapter instead, and write {} here",
                    was)));
  }
}

// Two reasons to make pods anew at once: nobody could tell when the restart has ended.
void check_restart_waits(const DynamoGraphDeployment& old_graph, const GraphDeploymentSpec& spec,
                         Verdict& verdict) {
  const auto& rollout = old_graph.status.rolling_update;
  const bool rolls = rollout && (rollout->phase == "Pending" || rollout->phase == "InProgress");
  const std::string old_id = old_graph.spec.restart ? old_graph.spec.restart->id : "";
  if (!rolls || !spec.restart || spec.restart->id == old_id) return;
  verdict.problems.push_back(kube::invalid(
      "spec.restart.id", kube::quote(spec.restart->id),
      fmt::format("cannot be changed while a rolling update is {}: all workers are being replaced; "
                  "wait until status.rollingUpdate.phase is Completed",
                  rollout->phase)));
}

// An engine that was not named may be.
void check_framework(const std::string& old_framework, const std::string& framework,
                     Verdict& verdict) {
  if (old_framework.empty() || framework == old_framework) return;
  verdict.problems.push_back(kube::invalid("spec.backendFramework", kube::quote(framework),
                                           "is immutable and cannot be changed after creation"));
  verdict.warnings.emplace_back("Changing spec.backendFramework may cause unexpected behavior");
}

void forget_old_problems(const Verdict& old_verdict, Verdict& verdict) {
  std::erase_if(verdict.problems, [&](const Problem& problem) {
    return std::ranges::find(old_verdict.problems, problem) != old_verdict.problems.end();
  });
  std::erase_if(verdict.warnings, [&](const std::string& warning) {
    return std::ranges::find(old_verdict.warnings, warning) != old_verdict.warnings.end();
  });
}

}  // namespace

Verdict validate_graph(const DynamoGraphDeployment& graph) {
  Verdict verdict{.problems = {}, .warnings = ignored_settings(graph)};
  check_annotations(graph.metadata, verdict);
  check_leftovers_readable(graph.metadata, kGraphSpecAnnotation, verdict);
  refuse_unsupported(graph.spec, verdict);
  if (graph.spec.components.empty())
    verdict.problems.push_back(
        kube::required("spec.components", "must have at least one component"));
  check_names(graph, verdict);
  for (std::size_t i = 0; i < graph.spec.components.size(); ++i)
    check_component(graph.spec.components[i], component_path(i), graph.spec.backend_framework,
                    verdict);
  check_restart(graph.spec, verdict);
  return verdict;
}

Verdict validate_component_deployment(const DynamoComponentDeployment& component) {
  Verdict verdict{.problems = {}, .warnings = ignored_settings(component)};
  check_leftovers_readable(component.metadata, kComponentSpecAnnotation, verdict);
  check_component(component.spec, "spec", component.spec.backend_framework, verdict);
  if (component.spec.type == kEpp && component.metadata.label(kGraphDeploymentLabel).empty())
    verdict.problems.push_back(
        forbidden("spec.type",
                  "an endpoint picker needs the InferencePool of a graph: make it a component of "
                  "its workers' DynamoGraphDeployment"));
  return verdict;
}

Verdict validate_graph_update(const DynamoGraphDeployment& old_graph,
                              const DynamoGraphDeployment& graph, GraphWriter writer) {
  const bool same =
      graph.spec == old_graph.spec && graph.metadata.annotations == old_graph.metadata.annotations &&
      graph.metadata.labels == old_graph.metadata.labels;
  if (graph.metadata.deleting() || same) return {};
  Verdict verdict = validate_graph(graph);
  forget_old_problems(validate_graph(old_graph), verdict);
  check_framework(old_graph.spec.backend_framework, graph.spec.backend_framework, verdict);
  check_components_stay(old_graph.spec, graph.spec, verdict);
  check_restart_waits(old_graph, graph.spec, verdict);
  if (writer == GraphWriter::kUser) check_scaled_replicas(old_graph.spec, graph.spec, verdict);
  return verdict;
}

Verdict validate_component_deployment_update(const DynamoComponentDeployment& old_component,
                                             const DynamoComponentDeployment& component) {
  if (component.metadata.deleting() || component.spec == old_component.spec) return {};
  Verdict verdict = validate_component_deployment(component);
  forget_old_problems(validate_component_deployment(old_component), verdict);
  check_framework(old_component.spec.backend_framework, component.spec.backend_framework, verdict);
  return verdict;
}

}  // namespace dynamod::kinds
