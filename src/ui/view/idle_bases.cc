#include "ui/view/idle_bases.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kube/condition.h"
#include "kube/resource.h"
#include "ui/view/model_health.h"
#include "ui/view/observation.h"
#include "ui/view/symptom_items.h"
#include "ui/view/view.h"

namespace dynamod::view {

namespace {

using kinds::IdleState;
using BasesByName = std::map<kube::ObjectKey, Base>;

std::string with_period(const std::string& text) {
  return text.ends_with('.') ? text : text + '.';
}

// Returns the message of the graph's condition Idle, or "" if there is none.
std::string idle_message(const Observation& observation, const kube::ObjectKey& key) {
  for (const auto& graph : observation.graphs.value_or(Graphs())) {
    const auto* idle = kube::find_condition(graph->status.conditions, kinds::kIdleCondition);
    if (idle != nullptr && graph->metadata.key() == key)
      return with_period(message_text(idle->message));
  }
  return "";
}

// The models' statuses tell the state to a user who may not list component deployments.
BasesByName recorded_states(const Observation& observation) {
  BasesByName bases;
  for (const auto& component : observation.components.value_or(Components())) {
    const IdleState state = kinds::idle_state_of(component->metadata);
    if (state == IdleState::kAwake || !component->spec.model_ref) continue;
    Base& base = bases[{component->metadata.ns, component->spec.model_ref->name}];
    base.idle_state = std::max(base.idle_state, state);
    base.idle_graph = component->metadata.label(kinds::kGraphDeploymentLabel);
  }
  if (observation.components) return bases;
  for (const auto& model : observation.models) {
    const kube::Condition* ready = kinds::assess(*model).ready;
    if (ready == nullptr || !kinds::is_idle_or_waking(ready->reason)) continue;
    bases[{model->metadata.ns, model->spec.base_model_name}].idle_state =
        ready->reason == kinds::Reason::kIdle ? IdleState::kIdle : IdleState::kWaking;
  }
  return bases;
}

std::string awaited_by(const std::vector<Worker*>& workers) {
  if (workers.empty()) return "their pods to be created";
  for (const Worker* worker : workers) {
    if (!worker->is_ready && worker->node.empty())
      return "a free GPU or a suitable node" +
             (worker->problem.empty() ? "" : ": " + worker->problem);
  }
  const auto lacks_weights = [](const Worker* worker) { return !worker->weights_reason.empty(); };
  if (std::ranges::any_of(workers, lacks_weights)) return "their base weights";
  return std::ranges::all_of(workers, &Worker::is_ready) ? "their adapters to load"
                                                         : "the engine to start";
}

}  // namespace

std::vector<Base> find_idle_bases(const Observation& observation, std::vector<Worker>& workers) {
  std::vector<Base> bases;
  for (auto& [key, base] : recorded_states(observation)) {
    std::vector<Worker*> own;
    for (Worker& worker : workers) {
      if (worker.ns == key.ns && worker.base == key.name && !worker.is_terminating)
        own.push_back(&worker);
    }
    if (base.idle_state == IdleState::kIdle) {
      // Another graph may serve the same base model.
      if (std::ranges::any_of(own, &Worker::is_ready)) continue;
      base.idle_text = "are idle. The next request starts them.";
    } else if (base.idle_state == IdleState::kWakeFailed) {
      base.idle_text = idle_message(observation, {key.ns, base.idle_graph});
    } else {
      base.idle_state = IdleState::kWaking;
      base.idle_text = with_period("are waking, and wait for " + awaited_by(own));
      for (Worker* worker : own) worker->is_waking = !worker->is_ready && worker->restarts == 0;
    }
    if (base.is_idle_or_waking())
      base.idle_text = fmt::format("The workers of {} {}", message_text(key.name), base.idle_text);
    base.ns = key.ns;
    base.name = key.name;
    bases.push_back(std::move(base));
  }
  return bases;
}

void add_idle_notes(const Observation& observation, View& view) {
  std::set<kube::ObjectKey> graphs_with_workers;
  for (const auto& pod : observation.workers.value_or(Pods())) {
    const Base* base =
        view.find_base(pod->metadata.ns, pod->metadata.annotation(kinds::kBaseModelAnnotation));
    if (base == nullptr || base->idle_state == IdleState::kAwake) {
      graphs_with_workers.insert(
          {pod->metadata.ns, std::string(pod->metadata.label(kinds::kGraphDeploymentLabel))});
    }
  }
  for (const Base& base : view.bases) {
    if (base.is_idle_or_waking()) view.graph_notes.push_back(base.idle_text);
  }
  for (const kube::ObjectKey& graph : graphs_with_workers) {
    if (const std::string message = idle_message(observation, graph); !message.empty())
      view.graph_notes.push_back(fmt::format("Graph {}: {}", graph.name, message));
  }
}

void add_failed_wakes(const View& view, const CommandStyle& style, std::vector<Attention>& items) {
  for (const Base& base : view.bases) {
    if (base.idle_state != IdleState::kWakeFailed) continue;
    items.push_back(
        {.subject = Attention::Subject::kBase,
         .ns = base.ns,
         .name = base.name,
         .summary = "Its workers cannot wake, so its requests fail.",
         .message = base.idle_text,
         .command = why_command({.ns = base.ns, .name = "dgd/" + base.idle_graph}, style),
         .reason = kWakeFailed});
  }
}

}  // namespace dynamod::view
