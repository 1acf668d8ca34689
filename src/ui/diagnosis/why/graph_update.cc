#include "ui/diagnosis/why/graph_update.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "kinds/graph/pause_reasons.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "ui/diagnosis/why/idle_workers.h"
#include "ui/diagnosis/why/remedies.h"
#include "ui/view/model_health.h"

namespace dynamod::diagnosis {

namespace {

using kinds::DynamoGraphDeployment;

std::vector<DynamoGraphDeployment> listed_graphs(const ModelFacts& facts) {
  std::vector<DynamoGraphDeployment> graphs;
  for (const json::object& document : facts.workloads.items) {
    if (text_in(document, "kind") == kGraphs.kind)
      graphs.push_back(typed<DynamoGraphDeployment>(document));
  }
  return graphs;
}

// Returns null unless the update is paused.
const kube::Condition* pause_of(const DynamoGraphDeployment& graph) {
  const auto* pause = kube::find_condition(graph.status.conditions, kinds::kUpdatePausedCondition);
  return pause != nullptr && pause->status == kube::ConditionStatus::kTrue ? pause : nullptr;
}

bool is_rejected_by_frontend(const kube::Condition& pause) {
  return pause.reason == kinds::kFrontendRejectsWorkers;
}

// `models` are the DynamoModels that the user may suspend to release the pause.
Finding paused_finding(const DynamoGraphDeployment& graph, const std::vector<std::string>& models,
                       const ui::ShellCommands& commands) {
  const kube::Condition& pause = *pause_of(graph);
  const std::string& name = graph.metadata.name;
  Remedy remedy{.advice = "Correct the workers' settings, and the update continues.",
                .fix = {commands.kubectl({"edit", "dgd/" + name})}};
  remedy.alternatives.push_back({"revert the edit, with the previous manifest in GRAPH_FILE",
                                 commands.kubectl({"apply"}) + R"( -f "${GRAPH_FILE:?}")"});
  if (!models.empty()) {
    std::vector<std::string> words{"patch", "dynamomodel"};
    words.insert(words.end(), models.begin(), models.end());
    words.insert(words.end(), {"--type=merge", "-p", R"({"spec":{"suspend":true}})"});
    remedy.alternatives.push_back(
        {fmt::format("suspend {}, whose requests fail once the old workers stop",
                     models.size() == 1 ? "the model" : "the models"),
         commands.kubectl(words)});
  }
  if (is_rejected_by_frontend(pause)) {
    const std::string frontends = fmt::format("{}={},{}={}", kinds::kGraphDeploymentLabel, name,
                                              kinds::kComponentTypeLabel, kinds::kFrontend);
    remedy.inspect = {commands.kubectl({"logs", "-l", frontends, "--tail=50"})};
  }
  return {"update", Verdict::kBroken, std::string(view::kUpdatePaused),
          fmt::format("paused in graph {}: {}", name, view::message_text(pause.message)),
          std::move(remedy)};
}

Finding graph_readiness(const DynamoGraphDeployment& graph, const ui::ShellCommands& commands) {
  const std::string resource = "dgd/" + graph.metadata.name;
  const auto* ready = kube::find_condition(graph.status.conditions, kinds::kReadyCondition);
  if (ready == nullptr || (ready->observed_generation != graph.metadata.generation)) {
    return {
        "operator",
        Verdict::kWaiting,
        "NotObserved",
        fmt::format("has written no status for generation {}", graph.metadata.generation),
        {.advice = "If this lasts, check the operator.", .inspect = {commands.plugin({"doctor"})}}};
  }
  const std::string message = view::message_text(ready->message);
  if (ready->status == kube::ConditionStatus::kTrue) return passed("ready", message);
  const bool has_failed = graph.status.state == kinds::GraphState::kFailed;
  return {"ready",
          has_failed ? Verdict::kBroken : Verdict::kWaiting,
          ready->reason,
          message,
          {.advice = has_failed ? "Correct what the message names."
                                : "Wait, unless the message names a fault.",
           .inspect = {commands.kubectl({"describe", resource})}}};
}

}  // namespace

std::optional<DynamoGraphDeployment> asked_graph(const ModelFacts& facts) {
  if (facts.model || !workers_of(facts.name, facts.workers.items).empty() ||
      !pods_naming(facts.name, facts.weights_pods.items).empty())
    return std::nullopt;
  for (DynamoGraphDeployment& graph : listed_graphs(facts)) {
    for (const char* prefix : {"", "dgd/", "dynamographdeployment/"}) {
      if (facts.name == prefix + graph.metadata.name) return std::move(graph);
    }
  }
  return std::nullopt;
}

std::vector<Finding> check_graph(const DynamoGraphDeployment& graph, const ModelFacts& facts,
                                 const ui::ShellCommands& commands) {
  std::vector<Finding> findings{pause_of(graph) == nullptr
                                    ? graph_readiness(graph, commands)
                                    : paused_finding(graph, graph.status.paused_by, commands)};
  std::vector<view::Attention> items = facts.attention;
  std::erase_if(items, [&graph](const view::Attention& item) {
    return item.subject != view::Attention::Subject::kGraph || item.name != graph.metadata.name;
  });
  for (const auto& finding : {check_idle_graph(graph, commands),
                              from_attention("base weights", items, view::kBaseWeightsChanged),
                              from_attention("graph", items, view::kGraphTrouble),
                              check_frontends(items, facts.unasked_frontend)}) {
    const bool repeats_failure = graph.status.state == kinds::GraphState::kFailed && finding &&
                                 finding->reason == view::kGraphTrouble;
    if (finding && !repeats_failure) findings.push_back(*finding);
  }
  return findings;
}

std::optional<Finding> check_paused_update(const Scene& scene) {
  if (scene.model.spec.model_type == kinds::ModelType::kBase)
    return check_paused_base(scene.facts, scene.workers, scene.commands);
  const std::string& name = scene.model.metadata.name;
  for (const DynamoGraphDeployment& graph : listed_graphs(scene.facts)) {
    if (pause_of(graph) == nullptr || std::ranges::count(graph.status.paused_by, name) == 0)
      continue;
    Finding finding = paused_finding(graph, {name}, scene.commands);
    const auto& endpoints = scene.model.status.endpoints;
    const auto failed = std::ranges::find_if(endpoints, [](const kinds::ModelEndpoint& endpoint) {
      return !endpoint.ready && kinds::find_reason(endpoint.reason).is_failure();
    });
    if (failed == endpoints.end()) return finding;
    // The remedy for the worker's own reason is more specific than an edit of the graph.
    Remedy specific =
        remedy_for(scene, {failed->reason.str(), failed->message.str(), failed->pod_name.str()});
    if (specific.fix.empty()) specific.fix = std::move(finding.remedy.fix);
    specific.alternatives = std::move(finding.remedy.alternatives);
    finding.remedy = std::move(specific);
    return finding;
  }
  return std::nullopt;
}

std::optional<Finding> check_paused_base(const ModelFacts& facts,
                                         const std::vector<kube::Pod>& workers,
                                         const ui::ShellCommands& commands) {
  for (const DynamoGraphDeployment& graph : listed_graphs(facts)) {
    const kube::Condition* pause = pause_of(graph);
    const auto is_in_graph = [&graph](const kube::Pod& worker) {
      return worker.metadata.label(kinds::kGraphDeploymentLabel) == graph.metadata.name;
    };
    if (pause != nullptr && (graph.status.paused_by.empty() || is_rejected_by_frontend(*pause)) &&
        std::ranges::any_of(workers, is_in_graph))
      return paused_finding(graph, {}, commands);
  }
  return std::nullopt;
}

}  // namespace dynamod::diagnosis
