#include "controllers/graph/generations/suffix.h"

#include <algorithm>

#include <fmt/format.h>

#include "controllers/graph/apply/documents.h"
#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/render_graph.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {
namespace {

bool runs_module(const kinds::Component& component, std::string_view module) {
  return std::ranges::count(words_of(kinds::main_container(component.pod_template)), module) > 0;
}

bool began_without_generations(const SuffixHistory& history) {
  return !history.is_new &&
         (history.suffix.empty() || history.suffix.starts_with(engines::kIncompatibleEditMark));
}

// These two return the obstacle that one component is, or nothing.
std::string why_unusable(const kinds::DynamoGraphDeployment& graph,
                         const kinds::Component& component, const SuffixHistory& history) {
  if (may_reach_other_graphs(component))
    return "chooses its own Dynamo namespace: let the graph choose it";
  if (!follows_suffix(graph, component) && !history.presumed_stock.contains(component.name))
    return "is not one of Dynamo's own frontends, workers or planners: create a second graph";
  if (engines::dynamo_lacks(runtime_version(component), engines::Behavior::kRoutesToHolders))
    return "runs a Dynamo before 1.3: upgrade it";
  return "";
}

std::string why_frozen(const kinds::Component& component, bool has_prefill,
                       const SuffixHistory& history) {
  const auto version = runtime_version(component);
  if (!version && began_without_generations(history))
    return "does not state its version of Dynamo: set its runtimeVersionOverride";
  if (component.multinode && has_prefill && !is_recreated(component))
    return fmt::format("is multinode, and cannot be paced: give it the annotation {}: Recreate",
                       kStrategy);
  // Any prefix that matches its running workers would also match those of other graphs.
  if (component.type == kinds::kFrontend && history.suffix.empty() && history.has_pods &&
      engines::dynamo_lacks(version, engines::Behavior::kLimitsPrefix))
    return "runs a Dynamo before 1.6 beside workers without a suffix: upgrade it";
  return "";
}

}  // namespace

bool follows_suffix(const kinds::DynamoGraphDeployment& graph, kinds::Component component) {
  if (component.type == kinds::kPlanner || is_stock_frontend(component)) return true;
  if (!kinds::is_worker_type(component.type) || !component.frontend_sidecar.empty()) return false;
  (void)complete_worker(component, graph.spec.backend_framework);
  return !engine_in_command(component).empty() || runs_module(component, "dynamo.mocker");
}

bool is_stock_frontend(const kinds::Component& component) {
  return runs_dynamo_frontend(component) && !may_reach_other_graphs(component);
}

bool runs_dynamo_frontend(const kinds::Component& component) {
  if (component.type != kinds::kFrontend) return false;
  const std::vector<std::string> words = words_of(kinds::main_container(component.pod_template));
  return words.empty() || words.front().starts_with("--") ||
         runs_module(component, "dynamo.frontend");
}

SuffixRule suffix_rule(const kinds::DynamoGraphDeployment& graph,
                       std::span<const kinds::Component> components, const SuffixHistory& history) {
  using enum SuffixRule::Kind;
  if (!has_component_of(graph, kinds::kFrontend))
    return {kUnusable, "the graph has no frontend of its own: create a second graph"};
  for (const kinds::Component& component : components) {
    if (const std::string why = why_unusable(graph, component, history); !why.empty())
      return {kUnusable, component.name + " " + why};
  }
  const std::string_view choice = graph.metadata.annotation(kWorkerGenerations);
  if (choice == "false")
    return {kFrozen, fmt::format(R"(the graph has {}: "false": remove that)", kWorkerGenerations)};
  const bool has_prefill = std::ranges::any_of(components, has_prefill_role);
  for (const kinds::Component& component : components) {
    if (const std::string why = why_frozen(component, has_prefill, history); !why.empty())
      return {kFrozen, component.name + " " + why};
  }
  if (choice == "true" || !began_without_generations(history)) return {};
  return {kIncompatibleEdit,
          fmt::format(R"(the graph began without generations: give it the annotation {}: "true")",
                      kWorkerGenerations)};
}

std::string generation_source(const kinds::DynamoGraphDeployment& graph, kinds::Component worker) {
  for (const std::string_view key : kRolloutAnnotations)
    set_annotation(worker.pod_template, key, "");
  return worker_source(graph, worker, "", "");
}

std::string mint_suffix(const kinds::DynamoGraphDeployment& graph,
                        std::span<const kinds::Component> components, SuffixRule::Kind kind,
                        std::span<const std::string> taken) {
  constexpr std::size_t kHashDigits = 4;
  json::object sources;
  for (const kinds::Component& component : components) {
    if (kinds::is_worker_type(component.type))
      sources[component.name] = generation_source(graph, component);
  }
  const std::string mark(kind == SuffixRule::Kind::kEveryEdit ? engines::kEveryEditMark
                                                              : engines::kIncompatibleEditMark);
  for (std::string hash = fingerprint(sources);; hash = fingerprint(json::string(hash))) {
    std::string suffix = mark + hash.substr(0, kHashDigits);
    if (std::ranges::count(taken, suffix) == 0) return suffix;
  }
}

}  // namespace dynamod::controllers::graph
