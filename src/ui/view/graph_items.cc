#include "ui/view/graph_items.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "kinds/names.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/worker_port.h"
#include "protocol/weights/pod_contract.h"
#include "ui/view/model_health.h"
#include "ui/view/pod_start.h"
#include "ui/view/symptom_items.h"

namespace dynamod::view {
namespace {

// A frontend has this long to learn of a worker or an adapter, and a graph to get its pods.
constexpr Duration kSettlingTime = std::chrono::seconds(6);

struct ServedModel {
  const Model* row;
  std::string settled_name;  // It is empty unless a frontend must list the model by now.
};

struct GraphParts {
  const kinds::DynamoGraphDeployment* object = nullptr;
  std::vector<const kube::Pod*> workers = {};
  std::vector<const kube::Pod*> frontends = {};
  std::vector<const kube::Pod*> others = {};
  std::vector<const kube::Pod*> engines = {};
  std::vector<ServedModel> models = {};
  WallTime last_copy_change = {};  // The latest time at which a copy on its workers changed state.
};

using PartsByGraph = std::map<kube::ObjectKey, GraphParts>;

kube::ObjectKey graph_key(const kube::Pod& pod) {
  return {pod.metadata.ns, std::string(pod.metadata.label(kinds::kGraphDeploymentLabel))};
}

bool runs_dynamo_engine(const kube::Container& container) {
  return !kinds::mentioned_backend(container).empty();
}

PartsByGraph parts_by_graph(const Observation& observation) {
  PartsByGraph graphs;
  for (const auto& graph : observation.graphs.value_or(Graphs()))
    graphs[graph->metadata.key()].object = graph.get();
  for (const auto& pod : observation.workers.value_or(Pods())) {
    if (kube::terminating(*pod)) continue;
    GraphParts& parts = graphs[graph_key(*pod)];
    parts.workers.push_back(pod.get());
    if (!kinds::dynamo_namespace_of(pod->spec).empty()) parts.engines.push_back(pod.get());
  }
  for (const auto& pod : observation.graph_parts) {
    if (kube::terminating(*pod)) continue;
    GraphParts& parts = graphs[graph_key(*pod)];
    if (std::ranges::any_of(pod->spec.containers, runs_dynamo_engine))
      parts.engines.push_back(pod.get());
    if (!pod->metadata.label(weights::kPodLabel).empty()) continue;  // Its model reports it.
    const bool is_frontend = pod->metadata.label(kinds::kComponentTypeLabel) == kinds::kFrontend;
    (is_frontend ? parts.frontends : parts.others).push_back(pod.get());
  }
  std::erase_if(graphs, [&](const auto& entry) {
    const GraphParts& parts = entry.second;
    return entry.first.name.empty() || (observation.has_one_base && parts.workers.empty()) ||
           (parts.object != nullptr && parts.object->metadata.deleting());
  });
  return graphs;
}

void add_served_models(const View& view, const Observation& observation, PartsByGraph& graphs) {
  std::map<kube::ObjectKey, GraphParts*> graph_of_worker;
  for (auto& [key, parts] : graphs) {
    for (const kube::Pod* pod : parts.workers) graph_of_worker[pod->metadata.key()] = &parts;
  }
  if (graph_of_worker.empty()) return;
  std::map<std::string_view, const Model*> rows;
  for (const Model& row : view.models) rows[row.uid] = &row;
  for (const auto& model : observation.models) {
    const Model* row = rows[model->metadata.uid];
    if (row == nullptr || !model->status.accepted) continue;
    std::map<GraphParts*, WallTime> changed_at;
    for (const kinds::ModelEndpoint& endpoint : model->status.endpoints) {
      const auto graph = graph_of_worker.find({row->ns, endpoint.pod_name.str()});
      if (graph == graph_of_worker.end()) continue;
      WallTime& last_change = graph->second->last_copy_change;
      last_change = std::max(last_change, endpoint.since.value_or(WallTime()));
      WallTime& time = changed_at[graph->second];
      time = std::max(time, endpoint.ready || endpoint.lora_fallback_covered
                                ? endpoint.since.value_or(WallTime())
                                : observation.time);
    }
    for (const auto& [parts, time] : changed_at) {
      const bool is_due = row->health == Health::kReady && time + kSettlingTime <= observation.time;
      parts->models.push_back({row, is_due ? model->status.accepted->model_name : ""});
    }
  }
}

// Returns null unless the graph is known to have the condition with that status.
const kube::Condition* graph_condition(const GraphParts& parts, std::string_view type,
                                       kube::ConditionStatus status) {
  if (parts.object == nullptr) return nullptr;
  const auto* condition = kube::find_condition(parts.object->status.conditions, type);
  return condition != nullptr && condition->status == status ? condition : nullptr;
}

const kube::Condition* pause_condition(const GraphParts& parts) {
  return graph_condition(parts, kinds::kUpdatePausedCondition, kube::ConditionStatus::kTrue);
}

bool is_updating(const GraphParts& parts) {
  return parts.object != nullptr && parts.object->status.rolling_update &&
         !parts.object->status.rolling_update->progress.empty();
}

bool is_restarting(const GraphParts& parts) {
  return parts.object != nullptr && parts.object->status.restart &&
         parts.object->status.restart->phase == "Restarting";
}

// The pod's own item has the cause.
std::string update_obstacle(const GraphParts& parts, WallTime now) {
  const WallTime began = parts.object->status.rolling_update->start_time.value_or(WallTime());
  for (const kube::Pod* pod : parts.engines) {
    const bool is_new = pod->metadata.creation_timestamp >= began - kSettlingTime;
    if (is_new && !kube::is_ready(*pod) && !is_starting_normally(*pod, now))
      return fmt::format(" It is held up by {}, which is not ready.", pod->metadata.name);
  }
  return "";
}

// Returns what an update waits for as a sentence with a leading space, or "" if it is not known.
std::string awaited_text(const GraphParts& parts) {
  const auto* ready = graph_condition(parts, kinds::kReadyCondition, kube::ConditionStatus::kFalse);
  if (ready == nullptr || ready->message.empty()) return "";
  std::string_view text = ready->message;
  // The note has said this already.
  for (const std::string_view start : {"Rolling update in progress: ", "Resources not ready: "}) {
    if (text.starts_with(start)) text.remove_prefix(start.size());
  }
  return fmt::format(" {}{}", message_text(text), text.ends_with('.') ? "" : ".");
}

// Returns "" unless workers are being replaced. A paused update has an item instead.
std::string update_note(const GraphParts& parts, WallTime now) {
  if (pause_condition(parts) != nullptr) return "";
  if (is_restarting(parts)) {
    return fmt::format("Graph {} is being restarted.{}", parts.object->metadata.name,
                       awaited_text(parts));
  }
  if (!is_updating(parts)) return "";
  const std::string obstacle = update_obstacle(parts, now);
  return fmt::format("Graph {} is being updated: {} workers are new and ready.{}",
                     parts.object->metadata.name,
                     message_text(parts.object->status.rolling_update->progress),
                     obstacle.empty() ? awaited_text(parts) : obstacle);
}

class GraphCheck {
 public:
  GraphCheck(const kube::ObjectKey& key, const GraphParts& parts, const Observation& observation)
      : key_(key), parts_(parts), now_(observation.time), style_(observation.commands) {}

  [[nodiscard]] std::optional<Attention> of_frontends(const Readings& readings) const {
    std::optional<Attention> found;
    bool has_server = false;
    for (const kube::Pod* pod : parts_.frontends) {
      std::optional<Attention> own = kube::is_ready(*pod)
                                         ? of_list(*pod, reading_of(readings, pod->metadata.key()))
                                         : of_unready_pod(*pod, "frontend");
      has_server |= !own && kube::is_ready(*pod);
      if (!found) found = std::move(own);
    }
    const bool is_starting = !found && !parts_.frontends.empty();
    if (!found && !has_server && expects_models() && wants_frontend()) {
      found = item(is_starting ? "Its frontend is still starting." : "No frontend is ready.",
                   ready_message(), describe_command());
    }
    if (!found) return std::nullopt;
    found->reason = kFrontendTrouble;
    if (has_server) return found;
    if (!is_starting) found->severity = Attention::Severity::kError;
    const auto is_ready = [](const kube::Pod* pod) { return kube::is_ready(*pod); };
    if (std::ranges::none_of(parts_.frontends, is_ready) && !parts_.models.empty())
      found->summary += fmt::format(" Requests for {} fail.", names_text(all_models()));
    return found;
  }

  [[nodiscard]] std::optional<Attention> of_pause() const {
    const kube::Condition* pause = pause_condition(parts_);
    if (pause == nullptr) return std::nullopt;
    const std::vector<std::string>& models = parts_.object->status.paused_by;
    // `why` has the most specific fix for a single model.
    return item("Its update is paused, and the old workers keep serving.", pause->message,
                why(models.size() == 1 ? models.front() : "dgd/" + key_.name), kUpdatePaused);
  }

  [[nodiscard]] std::optional<Attention> of_base_weights() const {
    const kube::Condition* changed =
        graph_condition(parts_, kinds::kBaseWeightsChangedCondition, kube::ConditionStatus::kTrue);
    if (changed == nullptr) return std::nullopt;
    return item("An update has given its adapters other base weights.", changed->message,
                describe_command(), kBaseWeightsChanged);
  }

  [[nodiscard]] std::optional<Attention> of_other_parts() const {
    if (parts_.object != nullptr && parts_.object->status.state == kinds::GraphState::kFailed)
      return item("The graph cannot be applied.", ready_message(), describe_command());
    for (const kube::Pod* pod : parts_.others) {
      if (auto found = of_unready_pod(*pod, "pod")) return found;
    }
    const kube::Condition* ready = ready_condition();
    if (ready == nullptr || ready->last_transition_time + kUsualStartMax > now_)
      return std::nullopt;
    if (pause_condition(parts_) != nullptr) return std::nullopt;
    // An update waits for as long as its new workers keep loading adapters.
    if ((is_updating(parts_) || is_restarting(parts_)) &&
        parts_.last_copy_change + kUsualStartMax > now_)
      return std::nullopt;
    // A quota, for example, leaves no pod that could have an item. An update keeps bringing new
    // ones.
    const auto is_quiet = [&](const kube::Pod* pod) { return is_ready_for(*pod, kUsualStartMax); };
    for (const auto* pods : {&parts_.workers, &parts_.frontends, &parts_.others}) {
      if (!std::ranges::all_of(*pods, is_quiet)) return std::nullopt;
    }
    return item("The graph stays unready.", ready->message, describe_command());
  }

 private:
  [[nodiscard]] Attention item(std::string summary, std::string_view message, std::string command,
                               std::string_view reason = kGraphTrouble) const {
    return {.severity = Attention::Severity::kWarning,
            .subject = Attention::Subject::kGraph,
            .ns = key_.ns,
            .name = key_.name,
            .summary = std::move(summary),
            .message = message_text(message),
            .command = std::move(command),
            .reason = reason};
  }

  [[nodiscard]] std::string why(const std::string& name) const {
    return why_command({.ns = key_.ns, .name = name}, style_);
  }

  [[nodiscard]] std::string kubectl(std::string_view verb, const std::string& name) const {
    return fmt::format("kubectl {} {} -n {}{}", verb, name, key_.ns, style_.cluster_flags);
  }

  [[nodiscard]] std::string describe_command() const { return kubectl("describe dgd", key_.name); }

  // Returns null unless the graph is known to be unready.
  [[nodiscard]] const kube::Condition* ready_condition() const {
    return graph_condition(parts_, kinds::kReadyCondition, kube::ConditionStatus::kFalse);
  }

  [[nodiscard]] std::string ready_message() const {
    const kube::Condition* ready = ready_condition();
    return ready == nullptr ? "Check the replicas of its frontend." : ready->message;
  }

  [[nodiscard]] bool is_ready_for(const kube::Pod& pod, Duration time) const {
    return kube::is_ready(pod) &&
           kube::find_condition(pod, "Ready")->last_transition_time.value_or(WallTime()) + time <=
               now_;
  }

  // A role whose pods are all unready has items of its own, or is only starting.
  [[nodiscard]] bool expects_models() const {
    std::map<std::string_view, bool> has_ready_pod;
    for (const kube::Pod* pod : parts_.engines)
      has_ready_pod[pod->metadata.label(kinds::kSelectorLabel)] |=
          is_ready_for(*pod, kSettlingTime);
    return !has_ready_pod.empty() &&
           std::ranges::count(std::views::values(has_ready_pod), false) == 0;
  }

  // A frontend with a modelRef counts among the workers.
  [[nodiscard]] bool wants_frontend() const {
    const auto is_frontend = [](const kinds::Component& one) {
      return one.type == kinds::kFrontend && !one.model_ref;
    };
    return parts_.object != nullptr &&
           std::ranges::any_of(parts_.object->spec.components, is_frontend);
  }

  [[nodiscard]] std::vector<const Model*> all_models() const {
    std::vector<const Model*> rows;
    for (const ServedModel& model : parts_.models) rows.push_back(model.row);
    return rows;
  }

  [[nodiscard]] std::optional<Attention> of_unready_pod(const kube::Pod& pod,
                                                        std::string_view kind) const {
    if (kube::is_ready(pod) || is_starting_normally(pod, now_)) return std::nullopt;
    return item(fmt::format("Its {} {} is not ready.", kind, pod.metadata.name), error_of_pod(pod),
                kubectl("describe pod", pod.metadata.name));
  }

  [[nodiscard]] std::optional<Attention> of_list(const kube::Pod& pod,
                                                 const Reading& reading) const {
    if (!reading.served || !is_ready_for(pod, kSettlingTime) || !expects_models())
      return std::nullopt;
    const std::string& name = pod.metadata.name;
    if (reading.served->empty()) {
      return item(fmt::format("Its frontend {} serves no model{}{}.", name,
                              parts_.models.empty() ? "" : ", so requests fail for ",
                              parts_.models.empty() ? "" : names_text(all_models())),
                  "It needs a ready worker of each role in its Dynamo namespace, and the model's "
                  "tokenizer. Its log has the cause.",
                  kubectl("logs --tail=50", name));
    }
    std::vector<const Model*> missing;
    for (const ServedModel& model : parts_.models) {
      if (!model.settled_name.empty() &&
          !worker::lists_adapter(*reading.served, model.settled_name))
        missing.push_back(model.row);
    }
    if (missing.empty()) return std::nullopt;
    return item(
        fmt::format("Its frontend {} does not serve {}.", name, names_text(missing)),
        "A worker of each role must hold an adapter and announce it. Check that each role has "
        "the modelRef, and read the frontend's log.",
        kubectl("logs --tail=50", name));
  }

  const kube::ObjectKey& key_;
  const GraphParts& parts_;
  WallTime now_;
  const CommandStyle& style_;
};

}  // namespace

void add_graph_items(const View& view, const Observation& observation, const Readings& readings,
                     std::vector<Attention>& items) {
  PartsByGraph graphs = parts_by_graph(observation);
  add_served_models(view, observation, graphs);
  for (const auto& [key, parts] : graphs) {
    const GraphCheck check(key, parts, observation);
    if (auto item = check.of_frontends(readings)) items.push_back(*std::move(item));
    if (auto item = check.of_pause()) items.push_back(*std::move(item));
    if (auto item = check.of_base_weights()) items.push_back(*std::move(item));
    if (auto item = check.of_other_parts()) items.push_back(*std::move(item));
  }
}

void add_graph_notes(const Observation& observation, const Readings& readings, View& view) {
  const PartsByGraph graphs = parts_by_graph(observation);
  for (const auto& [key, parts] : graphs) {
    if (std::string note = update_note(parts, observation.time); !note.empty())
      view.graph_notes.push_back(std::move(note));
    for (const kube::Pod* pod : parts.frontends) {
      const Reading& reading = reading_of(readings, pod->metadata.key());
      if (reading.served || reading.state == Reading::State::kNotAsked || parts.engines.empty())
        continue;
      view.unasked_frontend =
          fmt::format("Frontend {} could not be asked what it serves: {}.", pod->metadata.name,
                      reading.state == Reading::State::kForbidden ? "port-forwarding is forbidden"
                                                                  : reading.problem);
    }
  }
  if (!view.unasked_frontend.empty()) view.graph_notes.push_back(view.unasked_frontend);
  if (!observation.graphs && !graphs.empty()) {
    view.graph_notes.emplace_back(
        "Graphs cannot be listed, so their updates and errors are missing. The "
        "permissions to list and watch dynamographdeployments are needed.");
  }
}

}  // namespace dynamod::view
