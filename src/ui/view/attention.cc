// Commands contain only names of Kubernetes objects, which a shell takes literally.
#include "ui/view/attention.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"
#include "kinds/worker/worker_port.h"
#include "ui/view/graph_items.h"
#include "ui/view/idle_bases.h"
#include "ui/view/model_health.h"
#include "ui/view/pod_start.h"
#include "ui/view/setting_items.h"
#include "ui/view/symptom_items.h"
#include "ui/view/weights_items.h"

namespace dynamod::view {

namespace {

using Severity = Attention::Severity;
using Subject = Attention::Subject;
using NameInNamespace = std::pair<std::string_view, std::string_view>;

// The reasons of agents and gateways, and what each means.
constexpr auto kSicknesses = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"down", "The engine runs outside the pod, so start it again yourself."},
    {"stalled", "Its engine has stopped making progress. Read its log, or delete the pod."},
    {"suspect", "Its engine has work and shows no progress: it hangs, or is in a long prefill."},
    {"paused", "Its engine is asleep or paused, and takes no requests until it is resumed."},
    {"errors", "It fails requests that other workers answer."},
    {"model_errors", "It fails the requests for one model."},
    {"load_errors", "It cannot load adapters that other workers load."},
    {"not_ready", "Its engine is down or restarting."},
    {"denied", "Its agent refuses a gateway's token. The agent's log has the cause."},
    {"unreachable", "A gateway cannot reach its agent. Check the pod and the network."},
});

bool lacks_only_workers(const Model& model) {
  const kinds::ReasonTraits& reason = kinds::find_reason(model.reason);
  return model.health == Health::kFailed && reason.outlook == kinds::Outlook::kAwaitsPods &&
         reason.link != kinds::Link::kPlacement;
}

Attention base_item(const Base& base, const std::vector<const Model*>& waiting,
                    const CommandStyle& style) {
  const std::string cause =
      base.workers == 0 ? "No worker serves this base model" : "None of its workers is ready";
  const std::string effect = waiting.size() == 1
                                 ? message_text(waiting.front()->shown_name()) + " is"
                                 : fmt::format("{} models are", waiting.size());
  return {.subject = Subject::kBase,
          .ns = base.ns,
          .name = base.name,
          .summary = fmt::format("{}, so {} not served.", cause, effect),
          .message = waiting.front()->message,
          .command = why_command(*waiting.front(), style)};
}

bool needs_attention(const Model& model) {
  if (model.is_kept) return false;
  if (model.symptom && model.reason == model.symptom->reason)
    return false;  // it gets its item later
  // A user who scales a model to zero expects no answers; one who suspends it does.
  return model.health <= Health::kDegraded ||
         (model.health == Health::kSuspended && !model.serves &&
          model.reason != kinds::Reason::kScaledToZero);
}

void add_models(const View& view, const CommandStyle& style, std::vector<Attention>& items) {
  std::map<NameInNamespace, std::vector<const Model*>> waiting;
  for (const Base& base : view.bases) {
    if (base.ready_workers == 0) waiting[{base.ns, base.name}];
  }
  for (const Model& model : view.models) {
    const auto base = waiting.find({model.ns, model.base});
    if (base != waiting.end() && lacks_only_workers(model)) {
      base->second.push_back(&model);
    } else if (needs_attention(model)) {
      items.push_back(
          {.severity = model.health == Health::kFailed ? Severity::kError : Severity::kWarning,
           .ns = model.ns,
           .name = model.name,
           .summary = model.summary,
           .message = model.message,
           .command = why_command(model, style)});
    }
  }
  for (const Base& base : view.bases) {
    const auto models = waiting.find({base.ns, base.name});
    if (models != waiting.end() && !models->second.empty() &&
        base.idle_state == kinds::IdleState::kAwake)
      items.push_back(base_item(base, models->second, style));
  }
}

void add_answer_warnings(const View& view, const CommandStyle& style,
                         std::vector<Attention>& items) {
  for (const Model& model : view.models) {
    if (model.warnings.empty() || model.is_kept) continue;
    items.push_back({.severity = Severity::kWarning,
                     .ns = model.ns,
                     .name = model.name,
                     .summary = "It may not answer as it was trained.",
                     .message = fmt::format("{}", fmt::join(model.warnings, "; also, ")),
                     .command = why_command(model, style),
                     .reason = kAnswerWarning});
  }
}

// `pod` is a Worker or a Gateway.
std::optional<Attention> pod_item(const auto& pod, Subject subject, const Readings& readings,
                                  const CommandStyle& style) {
  const Reading::State state = reading_of(readings, {pod.ns, pod.name}).state;
  // A worker without LoRA answers with an error, and a gateway never should.
  const bool is_silent = state == Reading::State::kUnreachable ||
                         (state == Reading::State::kRejected && subject == Subject::kGateway);
  if (pod.is_ready && !is_silent) return std::nullopt;
  const std::string_view sick = subject == Subject::kGateway ? kSickGateway : kSickWorker;
  return Attention{
      .severity = Severity::kWarning,
      .subject = subject,
      .ns = pod.ns,
      .name = pod.name,
      .summary = pod.is_ready ? "The pod is ready, but does not answer." : "The pod is not ready.",
      .message = pod.problem,
      .command =
          fmt::format("kubectl describe pod {} -n {}{}", pod.name, pod.ns, style.cluster_flags),
      .reason = pod.is_ready ? sick : ""};
}

std::optional<Attention> gateway_item(const Gateway& gateway, const Readings& readings,
                                      const CommandStyle& style) {
  if (auto item = pod_item(gateway, Subject::kGateway, readings, style)) return item;
  const auto reading = readings.find({gateway.ns, gateway.name});
  if (reading == readings.end() || reading->second.samples.empty() ||
      !reading->second.samples.back().has_invalid_file)
    return std::nullopt;
  return Attention{
      .severity = Severity::kWarning,
      .subject = Subject::kGateway,
      .ns = gateway.ns,
      .name = gateway.name,
      .summary = "Its keys file or its certificate is invalid.",
      .message =
          "The previous certificate stays in use, and so do the keys that still stand in "
          "the file. The log has the cause.",
      .command = fmt::format("kubectl logs {} -n {}{} | grep 'Cannot reload'", gateway.name,
                             gateway.ns, style.cluster_flags),
      .reason = kSickGateway};
}

std::string sickness_summary(const Worker& worker, const Reading& reading) {
  if (!reading.engine || !reading.engine->is_down)
    return fmt::format("It is sick: {}.", worker.sickness);
  return fmt::format(
      "The engine at {} {}.", message_text(reading.engine->address),
      reading.engine->refuses_connections ? "refuses connections" : "is not healthy");
}

// A pod with nothing but the agent drives an engine elsewhere.
bool runs_its_engine(const Observation& observation, const Worker& worker) {
  return observation.workers && std::ranges::any_of(*observation.workers, [&](const auto& pod) {
           return pod->metadata.name == worker.name && pod->metadata.ns == worker.ns &&
                  !std::ranges::all_of(pod->spec.containers, kinds::is_agent);
         });
}

std::string sickness_advice(const Observation& observation, const Worker& worker) {
  if (worker.sickness == "down" && runs_its_engine(observation, worker)) {
    return fmt::format(
        "{} an engine that has ended, and it answers again once it has loaded its weights. Its "
        "log says why it ended.",
        observation.commands.is_serve ? "`dynamod serve` restarts" : "The pod restarts");
  }
  const auto* known =
      std::ranges::find(kSicknesses, worker.sickness, [](const auto& row) { return row.first; });
  return std::string(known == kSicknesses.end() ? "" : known->second);
}

// It is an error if no other worker of the base model takes requests.
Attention sick_item(const View& view, const Worker& worker, const Reading& reading,
                    const Observation& observation) {
  const CommandStyle& style = observation.commands;
  const bool has_server = std::ranges::any_of(view.workers, [&worker](const Worker& other) {
    return other.is_ready && other.sickness != "stalled" && other.sickness != "paused" &&
           other.sickness != "down" && other.sickness != "unreachable" && other.ns == worker.ns &&
           other.base == worker.base;
  });
  return {.severity = has_server ? Severity::kWarning : Severity::kError,
          .subject = Subject::kWorker,
          .ns = worker.ns,
          .name = worker.name,
          .summary = sickness_summary(worker, reading),
          .message = sickness_advice(observation, worker),
          .command = fmt::format("kubectl logs {} --all-containers --tail=50 -n {}{}", worker.name,
                                 worker.ns, style.cluster_flags),
          .reason = kSickWorker};
}

// Nothing else can say which models' requests fail while no gateway answers. An empty `base` stands
// for all base models.
std::string with_affected_models(const View& view, const std::string& ns, std::string_view base,
                                 std::string message) {
  std::vector<const Model*> models;
  for (const Model& model : view.models) {
    if (model.ns == ns && (base.empty() || model.base == base)) models.push_back(&model);
  }
  if (models.empty()) return message;
  return fmt::format("No gateway answers for {}. {}", names_text(models), message);
}

// Whether a ready worker is set up for a gateway, and has none.
bool lacks_gateway(const kube::Pod& pod, const Pods& gateways, const Readings& readings) {
  if (pod.metadata.annotation(kinds::kGatewayAnnotation) != "true" || !kube::is_ready(pod) ||
      kube::terminating(pod))
    return false;
  const std::string_view graph = pod.metadata.label(kinds::kGraphDeploymentLabel);
  // Only the agent knows of a gateway outside the cluster, or that another graph's gateway uses it.
  const auto reading = readings.find(pod.metadata.key());
  const bool is_followed =
      reading != readings.end() && reading->second.list && reading->second.list->has_gateway;
  if (graph.empty() && is_followed) return false;
  return std::ranges::none_of(gateways, [&](const auto& gateway) {
    const std::string_view own = gateway->metadata.label(kinds::kGraphDeploymentLabel);
    return gateway->metadata.ns == pod.metadata.ns && !kube::terminating(*gateway) &&
           (own.empty() || own == graph || is_followed);
  });
}

void add_missing_gateways(const View& view, const Observation& observation,
                          const Readings& readings, std::vector<Attention>& items) {
  std::set<NameInNamespace> reported;
  for (const auto& pod : observation.workers.value_or(Pods())) {
    if (!lacks_gateway(*pod, observation.gateways, readings)) continue;
    const auto worker = std::ranges::find_if(view.workers, [&pod](const Worker& each) {
      return each.name == pod->metadata.name && each.ns == pod->metadata.ns;
    });
    if (worker == view.workers.end() || !reported.emplace(worker->ns, worker->base).second)
      continue;
    const bool is_graph = !pod->metadata.label(kinds::kGraphDeploymentLabel).empty();
    items.push_back(
        {.subject = Subject::kBase,
         .ns = worker->ns,
         .name = worker->base,
         .summary = "Its workers are set up for a gateway, and none is running.",
         .message = with_affected_models(
             view, worker->ns, worker->base,
             is_graph ? "Check the graph's GatewayReady and dynamod.dev/gateway-replicas."
                      : "Run one in this namespace (the chart's gateway.enabled), or inject "
                        "the agent without --gateway."),
         .command = fmt::format("kubectl {} -n {}{}",
                                is_graph ? "describe dynamographdeployments" : "get deployments",
                                worker->ns, observation.commands.cluster_flags),
         .reason = kMissingGateway});
  }
}

// A download needs no attention, and a failure is an item of its model. An agent that has not
// answered may have any trouble with its pod.
bool is_reported_with_weights(const View& view, const Worker& worker) {
  if (worker.weights_reason.empty() || worker.weights_reason == kinds::Reason::kWorkerStarting)
    return false;
  if (!worker.weights_failed || worker.weights_reason == kinds::Reason::kWeightsNotFound)
    return true;
  return std::ranges::any_of(view.models, [&worker](const Model& model) {
    return model.weights && model.ns == worker.ns && model.reason == worker.weights_reason;
  });
}

// A pod that starts beside a ready one of its kind, as in a rollout, needs no attention. A gateway
// that is the first to require keys does, because the others stay open until it is ready.
void find_routine_starts(const Pods& pods, WallTime now, std::set<NameInNamespace>& found) {
  const auto group_of = [](const kube::Pod& pod) {
    const kube::ObjectMeta& meta = pod.metadata;
    return std::array<std::string_view, 5>{
        meta.ns, meta.label(kinds::kBaseModelHashLabel), meta.label(kinds::kGraphDeploymentLabel),
        meta.label(kinds::kComponentTypeLabel), has_api_keys(pod) ? "keys" : ""};
  };
  std::set<std::array<std::string_view, 5>> served;
  for (const auto& pod : pods) {
    if (kube::is_ready(*pod) && !kube::terminating(*pod)) served.insert(group_of(*pod));
  }
  // Without a spare GPU, a new pod waits for that of an old one while the graph's update moves.
  const auto graph_of = [](const kube::Pod& pod) {
    return std::pair(std::string_view(pod.metadata.ns),
                     pod.metadata.label(kinds::kGraphDeploymentLabel));
  };
  std::set<std::pair<std::string_view, std::string_view>> moving;
  for (const auto& pod : pods) {
    if (!graph_of(*pod).second.empty() && is_changing(*pod, now)) moving.insert(graph_of(*pod));
  }
  for (const auto& pod : pods) {
    const bool awaits_turn = is_unscheduled(*pod) && moving.contains(graph_of(*pod));
    if ((awaits_turn || is_starting_normally(*pod, now)) && served.contains(group_of(*pod)))
      found.emplace(pod->metadata.ns, pod->metadata.name);
  }
}

void add_pods(const View& view, const Observation& observation, const Readings& readings,
              std::vector<Attention>& items) {
  const CommandStyle& style = observation.commands;
  std::set<NameInNamespace> starting;
  find_routine_starts(observation.gateways, observation.time, starting);
  if (observation.workers) find_routine_starts(*observation.workers, observation.time, starting);
  std::set<std::string_view> served_namespaces;
  for (const Gateway& gateway : view.gateways) {
    if (!pod_item(gateway, Subject::kGateway, readings, style))
      served_namespaces.insert(gateway.ns);
  }
  for (const Gateway& gateway : view.gateways) {
    auto item = gateway_item(gateway, readings, style);
    if (!item || starting.contains({gateway.ns, gateway.name})) continue;
    if (!served_namespaces.contains(gateway.ns)) {
      item->severity = Severity::kError;
      item->message = with_affected_models(view, gateway.ns, "", std::move(item->message));
    }
    items.push_back(*std::move(item));
  }
  for (const Worker& worker : view.workers) {
    if (worker.is_terminating || worker.is_waking || is_reported_with_weights(view, worker))
      continue;
    // A Dynamo worker may be healthy for a moment, before it has registered all its endpoints.
    if (worker.sickness == "down" && starting.contains({worker.ns, worker.name})) continue;
    if (!worker.sickness.empty()) {
      items.push_back(
          sick_item(view, worker, reading_of(readings, {worker.ns, worker.name}), observation));
    } else if (auto item = pod_item(worker, Subject::kWorker, readings, style)) {
      if (!starting.contains({worker.ns, worker.name})) items.push_back(*std::move(item));
    }
  }
}

// Returns whether the copy is missing, and other workers hide that by standing in for it.
bool has_substitute(const kinds::DynamoModel& model, const kinds::ModelEndpoint& copy,
                    WallTime now) {
  constexpr Duration kLateCopy = std::chrono::seconds(30);
  if (copy.ready) return false;
  if (model.metadata.annotation(kinds::kPublisherAnnotation).empty()) {
    return kinds::is_storage_fault(copy.reason) &&
           kube::is_condition_true(model.status.conditions, kinds::kReadyCondition);
  }
  return kinds::find_reason(copy.reason).is_failure() ||
         (copy.reason == kinds::Reason::kLoading && copy.since && now - *copy.since > kLateCopy);
}

// No model shows the fault of a worker that has a substitute, so the worker gets an item.
void add_failing_loaders(const Observation& observation, std::vector<Attention>& items) {
  std::set<std::pair<std::string, std::string>> named;
  for (const Attention& item : items) {
    if (item.subject == Subject::kWorker) named.emplace(item.ns, item.name);
  }
  for (const auto& model : observation.models) {
    if (model->metadata.deleting() || model->status.ready_endpoints == 0) continue;
    const std::string& ns = model->metadata.ns;
    for (const kinds::ModelEndpoint& copy : model->status.endpoints) {
      if (!has_substitute(*model, copy, observation.time) ||
          !named.emplace(ns, copy.pod_name.str()).second)
        continue;
      items.push_back(
          {.severity = Severity::kWarning,
           .subject = Subject::kWorker,
           .ns = ns,
           .name = copy.pod_name.str(),
           .summary =
               fmt::format("It has not loaded {}, which other workers have.", model->metadata.name),
           .message = message_text(copy.message.str()),
           .command = fmt::format("kubectl logs {} --all-containers --tail=50 -n {}{}",
                                  copy.pod_name.view(), ns, observation.commands.cluster_flags),
           .reason = kSickWorker});
    }
  }
}

}  // namespace

std::vector<Attention> attention_of(const View& view, const Observation& observation,
                                    const Readings& readings, std::vector<Attention> slot_items) {
  std::vector<Attention> items = std::move(slot_items);
  add_models(view, observation.commands, items);
  add_failed_wakes(view, observation.commands, items);
  add_weights_items(view, observation, items);
  add_symptom_items(view, observation.commands, items);
  add_answer_warnings(view, observation.commands, items);
  if (observation.missing_operator) items.push_back(*observation.missing_operator);
  add_pods(view, observation, readings, items);
  add_failing_loaders(observation, items);
  add_missing_gateways(view, observation, readings, items);
  add_graph_items(view, observation, readings, items);
  const std::string& logs_command = observation.commands.logs_command;
  for (Attention& item : items) {
    if (!logs_command.empty() && item.command.starts_with("kubectl ")) item.command = logs_command;
  }
  add_ignored_settings(view, observation, items);
  std::map<TrafficKey, double> traffic;
  if (view.traffic) {
    for (const ModelTraffic& used : view.traffic->models)
      traffic[{used.ns, used.model_name, used.base}] = used.all.requests_per_second;
  }
  std::map<NameInNamespace, double> rates;  // The key is the object's namespace and name.
  for (const Model& model : view.models) {
    if (const double* rate = find_traffic(traffic, {model.ns, model.model_name, model.base}))
      rates[{model.ns, model.name}] = *rate;
  }
  std::ranges::sort(items, {}, [&rates](const Attention& item) {
    const NameInNamespace name(item.ns, item.name);
    const auto rate = rates.find(name);
    return std::tuple(item.severity, item.reason != kRequestTrouble, item.reason == kAnswerWarning,
                      item.subject, rate == rates.end() ? 0 : -rate->second, name);
  });
  return items;
}

}  // namespace dynamod::view
