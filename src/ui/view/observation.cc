// Workers first, then the models with their copies, then the sums over both.
#include "ui/view/observation.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "kinds/group_pod.h"
#include "kinds/model/reasons.h"
#include "kinds/weights_pod.h"
#include "ui/view/attention.h"
#include "ui/view/fleet_activity.h"
#include "ui/view/graph_items.h"
#include "ui/view/idle_bases.h"
#include "ui/view/model_health.h"
#include "ui/view/model_row.h"
#include "ui/view/pod_start.h"
#include "ui/view/slot_advice.h"
#include "ui/view/stops.h"
#include "ui/view/workloads.h"

namespace dynamod::view {

namespace {

// A running operator writes the status of a changed model well within this.
constexpr Duration kUnseenChangeLimit = std::chrono::seconds(10);

std::string problem_of(const kube::Pod& pod, const Reading& reading) {
  const std::string unready =
      kube::is_ready(pod) || kube::terminating(pod) ? kube::unready_text(pod) : error_of_pod(pod);
  return unready.empty() ? reading.problem : message_text(unready);
}

// The names of base models by their hash, for pods that have only the label.
std::map<std::string, std::string_view, std::less<>> bases_by_hash(const Observation& observation) {
  std::set<std::string_view> names;
  for (const auto& model : observation.models) names.insert(model->spec.base_model_name);
  std::map<std::string, std::string_view, std::less<>> bases;
  for (const std::string_view name : names) bases.emplace(lora::base_model_hash(name), name);
  return bases;
}

Worker worker_row(const kube::Pod& pod, std::string_view base, const Reading& reading) {
  Worker worker{.ns = pod.metadata.ns,
                .name = pod.metadata.name,
                .base = std::string(base),
                .node = pod.spec.node_name,
                .is_ready = kube::is_ready(pod) && !kube::terminating(pod),
                .is_terminating = kube::terminating(pod),
                .is_live = reading.list.has_value(),
                .problem = problem_of(pod, reading),
                .keeps_crashing = keeps_crashing(pod)};
  if (const auto wait = kinds::weights_wait(pod)) {
    worker.weights_reason = message_text(wait->reason);
    worker.weights_failed = wait->is_failure();
    worker.problem = wait->text();
  }
  for (const auto* statuses :
       {&pod.status.container_statuses, &pod.status.init_container_statuses}) {
    for (const auto& status : *statuses)
      worker.restarts = std::max(worker.restarts, status.restart_count);
  }
  if (reading.list) {
    worker.engine = reading.list->engine;
    // A stall also makes the pod unready.
    if (worker.is_ready || (!worker.is_terminating && reading.list->sickness == "stalled"))
      worker.sickness = reading.list->sickness;
    worker.slots = reading.list->slots;
    worker.kept = reading.list->loaded;
    worker.on_demand = static_cast<std::uint32_t>(reading.list->on_demand.size());
  }
  if (reading.engine && reading.engine->is_down && !worker.is_terminating) worker.sickness = "down";
  if (worker.slots.host == 0) {
    const std::string_view slots = pod.metadata.annotation(kinds::kHostSlotsAnnotation);
    std::from_chars(slots.data(), slots.data() + slots.size(), worker.slots.host);
  }
  return worker;
}

// An agent's own word comes first.
void add_sickness_from_gateways(const Observation& observation, const Readings& readings,
                                std::vector<Worker>& workers) {
  for (const auto& gateway : observation.gateways) {
    const auto& samples = reading_of(readings, gateway->metadata.key()).samples;
    if (samples.empty()) continue;
    for (Worker& worker : workers) {
      const auto sick = samples.back().sick_workers.find(worker.name);
      if (sick != samples.back().sick_workers.end() && worker.ns == gateway->metadata.ns &&
          worker.is_ready && worker.sickness.empty())
        worker.sickness = message_text(sick->second);
    }
  }
}

std::vector<Worker> workers_of_pods(const Observation& observation, const Readings& readings) {
  const auto bases = bases_by_hash(observation);
  const auto superseded = superseded_pods(*observation.workers);
  std::vector<Worker> workers;
  for (const auto& pod : *observation.workers) {
    if (kube::ended(*pod) || kinds::is_group_follower(*pod)) continue;
    // The label decides which models a pod gets; the annotation may be absent or wrong.
    const std::string_view hash = pod->metadata.label(kinds::kBaseModelHashLabel);
    std::string_view base = pod->metadata.annotation(kinds::kBaseModelAnnotation);
    if (const auto named = bases.find(hash); named != bases.end()) base = named->second;
    workers.push_back(
        worker_row(*pod, base.empty() ? hash : base, reading_of(readings, pod->metadata.key())));
    workers.back().is_superseded = superseded.contains(pod.get());
  }
  add_sickness_from_gateways(observation, readings, workers);
  return workers;
}

std::vector<Worker> workers_of_statuses(const Observation& observation) {
  std::map<std::pair<std::string_view, std::string_view>, Worker> found;
  for (const auto& model : observation.models) {
    for (const kinds::ModelEndpoint& endpoint : model->status.endpoints) {
      if (endpoint.pod_name.empty()) continue;
      const auto [entry, is_new] = found.try_emplace({model->metadata.ns, endpoint.pod_name});
      if (!is_new) continue;
      const bool is_ready = endpoint.reason != kinds::Reason::kPodNotReady;
      entry->second = {.ns = model->metadata.ns,
                       .name = endpoint.pod_name.str(),
                       .base = model->spec.base_model_name,
                       .is_ready = is_ready,
                       .problem = is_ready ? "" : message_text(endpoint.message)};
    }
  }
  std::vector<Worker> workers;
  for (auto& [key, worker] : found) workers.push_back(std::move(worker));
  return workers;
}

void note_overdue_change(const Observation& observation, WallTime now, Model& model) {
  if (model.reason != kinds::Reason::kPending) return;
  const auto since = observation.unseen_since.find({model.ns, model.name});
  if (since == observation.unseen_since.end() || now - since->second <= kUnseenChangeLimit) return;
  model.health = Health::kDegraded;
  model.reason = "ChangeNotSeen";
  model.summary = "No operator has reported on its last change; is one running?";
}

// Namespaces and base models' hashes. A pod serves while it waits for a readiness gate.
using ServedBases = std::set<std::pair<std::string_view, std::string>>;

ServedBases served_bases(const Pods& workers) {
  ServedBases bases;
  for (const auto& pod : workers) {
    if (!kube::ended(*pod) && (kube::is_ready(*pod) || kube::containers_ready(*pod)))
      bases.emplace(pod->metadata.ns, pod->metadata.label(kinds::kBaseModelHashLabel));
  }
  return bases;
}

// Without an operator, a status stays ready after the last worker has gone.
void note_outdated_statuses(const Observation& observation, const std::vector<Base>& idle_bases,
                            std::vector<Model>& models) {
  ServedBases served = served_bases(*observation.workers);
  for (const Base& base : idle_bases) {
    if (base.is_idle_or_waking()) served.emplace(base.ns, lora::base_model_hash(base.name));
  }
  std::unordered_map<std::string_view, std::string> hashes;  // The key is the base model's name.
  for (std::size_t i = 0; i < models.size(); ++i) {
    const auto& conditions = observation.models[i]->status.conditions;
    Model& model = models[i];
    if (!kube::is_condition_true(conditions, kinds::kReadyCondition) ||
        observation.models[i]->metadata.deleting() || model.health == Health::kIdle)
      continue;
    // Workers without a modelRef, and those of a draft model, have another base model or none.
    if (model.weights && !model.weights->reason.empty() && model.total_endpoints == 0) continue;
    const auto [hash, is_new] = hashes.try_emplace(model.base);
    if (is_new) hash->second = lora::base_model_hash(model.base);
    if (served.contains({model.ns, hash->second})) continue;
    model.health = Health::kFailed;
    model.serves = false;
    model.reason = to_string(kinds::Reason::kNoReadyEndpoints);
    model.summary = "No worker is ready.";
    model.message = "The status still says Ready; is an operator running?";
    model.ready_endpoints = 0;
  }
}

// A status also stays ready after the last holder has gone. A running operator corrects that within
// moments.
void note_lost_copies(Model& model) {
  if (model.health != Health::kReady || !model.is_lora || model.policy == "OnDemand" ||
      model.ready_endpoints == 0 || !model.copies.empty())
    return;
  model.health = Health::kFailed;
  model.serves = false;
  model.reason = to_string(kinds::Reason::kNoReadyEndpoints);
  model.summary = "The workers that held it are gone.";
  model.message = "The status still says Ready, because no operator is running.";
  model.ready_endpoints = 0;
}

std::vector<Model> models_of(const Observation& observation, const std::vector<Worker>& workers,
                             const Readings& readings) {
  std::unordered_map<std::string_view, WorkerIndex> by_namespace;
  for (const Worker& worker : workers) {
    const auto& list = reading_of(readings, {worker.ns, worker.name}).list;
    by_namespace[worker.ns].add(worker.name, list ? &*list : nullptr);
  }
  std::vector<Model> models;
  models.reserve(observation.models.size());
  // The operator may have answered since the connection was lost.
  const WallTime now = observation.connection.data_from.value_or(observation.time);
  for (const auto& model : observation.models) {
    Model& row = models.emplace_back(model_row(*model, by_namespace[model->metadata.ns], now));
    note_overdue_change(observation, now, row);
    if (observation.missing_operator) note_lost_copies(row);
  }
  return models;
}

// Counts the kept copies from the models' statuses, for the workers whose own list is not known.
void count_kept_copies(View& view) {
  std::map<std::pair<std::string_view, std::string_view>, Worker*> unlisted;
  for (Worker& worker : view.workers) {
    if (!worker.is_live) unlisted[{worker.ns, worker.name}] = &worker;
  }
  for (const Model& model : view.models) {
    for (const Copy& copy : model.copies) {
      const auto worker = unlisted.find({model.ns, copy.worker});
      if (worker != unlisted.end() && copy.state == CopyState::kLoaded) ++worker->second->kept;
    }
  }
}

std::vector<Base> bases_of(const View& view, const std::vector<Base>& idle_bases) {
  std::map<std::pair<std::string_view, std::string_view>, Base> found;
  for (const Base& base : idle_bases) found[{base.ns, base.name}] = base;
  for (const Worker& worker : view.workers) {
    Base& base = found[{worker.ns, worker.base}];
    const bool is_limited = worker.slots.host != 0 && (base.workers == 0 || base.slots != 0);
    base.slots = is_limited ? base.slots + worker.slots.host : 0;
    base.slots_used += worker.kept + worker.on_demand;
    ++base.workers;
    if (worker.is_ready) ++base.ready_workers;
  }
  for (const Model& model : view.models) {
    if (!model.weights || model.weights->reason.empty()) found[{model.ns, model.base}];
  }
  std::vector<Base> bases;
  for (auto& [key, base] : found) {
    base.ns = key.first;
    base.name = key.second;
    bases.push_back(std::move(base));
  }
  return bases;
}

void count_adapters(View& view) {
  std::map<std::pair<std::string_view, std::string_view>, Base*> bases;
  for (Base& base : view.bases) bases[{base.ns, base.name}] = &base;
  for (const Model& model : view.models) {
    if (!model.is_lora || model.is_kept) continue;
    Base& base = *bases.at({model.ns, model.base});
    ++base.adapters;
    if (model.is_ready_or_idle()) ++base.ready_adapters;
    if (model.serves && model.health != Health::kFailed) ++base.serving_adapters;
    if (model.is_unused()) ++base.unused_adapters;
    base.watched_since = model.watched_since;
  }
}

std::vector<std::string> notices_of(const Observation& observation, const Readings& readings) {
  if (observation.connection.state != Connection::State::kConnected) return {};
  if (!observation.workers) {
    return {
        "Pods cannot be listed, so workers are shown as the models' statuses name them, and "
        "traffic is missing. The permissions to list and watch pods are needed."};
  }
  const auto forbidden = std::ranges::find_if(
      readings, [](const auto& entry) { return entry.second.state == Reading::State::kForbidden; });
  if (forbidden == readings.end()) return {};
  return {fmt::format(
      "Port-forwarding is forbidden in namespace {}, so slots, download progress, copies loaded on "
      "demand and traffic are missing. The permissions to get and create pods/portforward are "
      "needed.",
      forbidden->first.ns)};
}

}  // namespace

bool has_api_keys(const kube::Pod& gateway) {
  const auto is_flag = [](const std::string& word) { return word.starts_with("--api-keys-file"); };
  const auto is_variable = [](const kube::EnvVar& each) {
    return each.name == "DYNAMOD_API_KEYS_FILE";
  };
  return std::ranges::any_of(gateway.spec.containers, [&](const kube::Container& container) {
    return std::ranges::any_of(container.args, is_flag) ||
           std::ranges::any_of(container.command, is_flag) ||
           std::ranges::any_of(container.env, is_variable);
  });
}

const Reading& reading_of(const Readings& readings, const kube::ObjectKey& pod) {
  static const Reading kNone;
  const auto found = readings.find(pod);
  return found == readings.end() ? kNone : found->second;
}

View build_view(const Observation& observation, const Readings& readings) {
  View view{.time = observation.time,
            .connection = observation.connection,
            .sees_requests = observation.workers.has_value(),
            .notices = notices_of(observation, readings),
            .traffic = observation.traffic};
  add_graph_notes(observation, readings, view);
  view.workers = observation.workers ? workers_of_pods(observation, readings)
                                     : workers_of_statuses(observation);
  for (const auto& pod : observation.gateways) {
    if (kube::terminating(*pod)) continue;
    const Reading& reading = reading_of(readings, pod->metadata.key());
    view.gateways.push_back({.ns = pod->metadata.ns,
                             .name = pod->metadata.name,
                             .is_ready = kube::is_ready(*pod),
                             .problem = problem_of(*pod, reading),
                             .is_forbidden = reading.state == Reading::State::kForbidden,
                             .requires_keys = has_api_keys(*pod),
                             .keeps_crashing = keeps_crashing(*pod)});
  }
  for (const Gateway& gateway : view.gateways) {
    const Reading& reading = reading_of(readings, {gateway.ns, gateway.name});
    const bool is_coming = reading.state == Reading::State::kNotAsked && gateway.is_ready;
    if (is_coming || reading.samples.size() == 1) view.has_all_traffic = false;
  }
  view.stops = stops_of(observation, readings);
  view.models = models_of(observation, view.workers, readings);
  const std::vector<Base> idle_bases = find_idle_bases(observation, view.workers);
  if (observation.workers) note_outdated_statuses(observation, idle_bases, view.models);
  count_kept_copies(view);
  view.bases = bases_of(view, idle_bases);
  add_idle_notes(observation, view);
  add_activity(readings, view);
  count_adapters(view);
  std::vector<Attention> slot_items = advise_slots(observation, readings, view);
  view.attention = attention_of(view, observation, readings, std::move(slot_items));
  view.attention_total = view.attention.size();
  view.attention.resize(std::min(view.attention_total, kAttentionMax));
  view.attention.shrink_to_fit();
  return view;
}

}  // namespace dynamod::view
