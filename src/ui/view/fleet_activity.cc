// Reports are summed over the gateways of a namespace.
#include "ui/view/fleet_activity.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "ui/view/model_health.h"
#include "ui/view/past_traffic.h"

namespace dynamod::view {

namespace {

using telemetry::Measure;
using telemetry::ModelActivity;
using telemetry::RecentRequests;
using Name = std::pair<std::string_view, std::string_view>;

struct BaseSums {
  std::optional<WallTime> watched_since = {};  // absent if no gateway reports on it
  RecentRequests recent = {};
  WorkerPressure workers = {};
  std::set<std::string_view> sick = {};
  std::uint64_t running_in_engines = 0;
  bool has_silent_engine = false;  // a ready one that does not say what it runs

  // Judges the engines for requests that go to `holders` workers, of which `sick_holders` are sick.
  [[nodiscard]] Engines engines(std::size_t sick_holders, std::size_t holders) const {
    const auto& sent = recent.measures;
    const bool are_queued = 2 * workers.waiting_in_engines > sent[Measure::kRunning];
    // Something before the engines has them, such as a frozen frontend.
    const bool are_lost =
        !has_silent_engine &&
        2 * (running_in_engines + workers.waiting_in_engines) < sent[Measure::kSilent];
    const bool are_on_sick = !sick.empty() && 4 * sick_holders >= holders;
    return are_queued || are_lost || are_on_sick ? Engines::kStuck : Engines::kWorking;
  }
};

struct Sums {
  std::map<Name, BaseSums> bases;
  // These are by the clients' name, and then by the base model, which is "" if it is not known.
  std::map<Name, std::map<std::string_view, ModelActivity>> models;
  std::map<Name, telemetry::TenantActivity> tenants;
  std::set<std::string_view> half_watched;  // namespaces with a gateway that gives no report
};

void add_model(const ModelActivity& model, ModelActivity& sum) {
  sum.last_used = std::max(sum.last_used, model.last_used);
  sum.recent += model.recent;
  sum.requests += model.requests;
  if (!model.comparison) return;
  if (!sum.comparison) sum.comparison = {.since = model.comparison->since};
  sum.comparison->since = std::min(sum.comparison->since, model.comparison->since);
  sum.comparison->stable += model.comparison->stable;
  sum.comparison->canary += model.comparison->canary;
}

ModelActivity activity_of(const Sums& sums, const Name& name, std::string_view base) {
  ModelActivity sum;
  const auto found = sums.models.find(name);
  if (found == sums.models.end()) return sum;
  for (const auto& [its_base, activity] : found->second) {
    if (its_base.empty() || its_base == base) add_model(activity, sum);
  }
  return sum;
}

// A replica that has started later may have replaced one, whose knowledge is lost.
void add_report(const telemetry::Activity& activity, Gateway& gateway, Sums& sums) {
  std::uint64_t named = 0;
  for (const telemetry::BaseActivity& base : activity.bases) {
    BaseSums& sum = sums.bases[{gateway.ns, base.name}];
    sum.watched_since = std::max(sum.watched_since.value_or(activity.since), activity.since);
    for (const ModelActivity& model : base.models) {
      add_model(model, sums.models[{gateway.ns, model.name}][base.name]);
      sum.recent += model.recent;
      named += model.recent.total();
    }
  }
  for (const ModelActivity& model : activity.unknown)
    add_model(model, sums.models[{gateway.ns, model.name}][""]);
  for (const telemetry::TenantActivity& tenant : activity.tenants) {
    telemetry::TenantActivity& sum = sums.tenants[{gateway.ns, tenant.name}];
    sum.recent += tenant.recent;
    if (!tenant.last_model.empty()) sum.last_model = tenant.last_model;
  }
  gateway.unnamed_errors = activity.unnamed.troubled() + activity.unnamed.rejected();
  gateway.symptom = find_unnamed_symptom(activity.unnamed, named);
  if (!gateway.symptom || activity.unknown.empty()) return;
  const auto& most = *std::ranges::max_element(
      activity.unknown, {}, [](const ModelActivity& one) { return one.recent.total(); });
  gateway.symptom->summary +=
      fmt::format(" The most frequent unknown name is {:?}.", message_text(most.name));
}

void add_gateways(const Readings& readings, View& view, Sums& sums) {
  for (Gateway& gateway : view.gateways) {
    const auto& activity = reading_of(readings, {gateway.ns, gateway.name}).activity;
    if (activity) {
      add_report(*activity, gateway, sums);
    } else if (gateway.is_ready) {
      sums.half_watched.insert(gateway.ns);
    }
  }
  if (!sums.half_watched.empty()) view.sees_requests = false;
}

void add_worker(const Worker& worker, const Reading& reading, BaseSums& sums) {
  const bool is_silent = reading.state == Reading::State::kUnreachable;
  if (!worker.sickness.empty() || (worker.is_ready && is_silent)) sums.sick.insert(worker.name);
  // A worker that drains is not ready.
  if (reading.engine) sums.running_in_engines += reading.engine->running.value_or(0);
  if (!worker.is_ready) return;
  WorkerPressure& sum = sums.workers;
  ++sum.workers;
  if (!reading.engine || !reading.engine->running) sums.has_silent_engine = true;
  if (const auto& engine = reading.engine) {
    sum.waiting_in_engines += engine->waiting;
    sum.without_batch_slot += engine->without_batch_slot;
    sum.kv_caches += engine->kv_cache_percent ? 1U : 0U;
    sum.kv_cache_percent += engine->kv_cache_percent.value_or(0);
  }
  if (!reading.list || worker.slots.host == 0) return;
  const std::vector<ListedCopy>& loads = reading.list->demand_loads;
  sum.host_slots += worker.slots.host;
  sum.host_slots_taken +=
      std::min<std::uint64_t>(worker.slots.host, worker.kept + worker.on_demand + loads.size());
  sum.downloads += static_cast<std::uint64_t>(
      std::ranges::count(loads, CopyState::kFetching, &ListedCopy::state));
}

// Refusals for want of the model are over if it has become ready within the time that the reports
// cover, and nothing suggests that requests still find no worker.
void note_end(const BaseSums& base, const RecentRequests& recent, WallTime now, Model& model) {
  static constexpr Duration kCovered = telemetry::kRecentWindow + std::chrono::seconds(10);
  const auto is_covered = [now](std::optional<WallTime> time) {
    return time && now - *time <= kCovered;
  };
  if (!model.symptom || !model.symptom->lacked_model || !is_covered(model.ready_since) ||
      !base.sick.empty() || base.workers.workers == 0 || recent.measures[Measure::kHeld] > 0)
    return;
  model.symptom = as_ended(*std::move(model.symptom),
                           is_covered(model.created) ? Earlier::kMissing : Earlier::kUnready);
}

// A gateway counts the requests for a model that it does not know yet as its own.
void note_end(const telemetry::Activity& activity, const View& view, Gateway& gateway) {
  if (!gateway.symptom || !gateway.symptom->lacked_model || activity.unknown.empty()) return;
  const auto is_served_now = [&](const ModelActivity& unknown) {
    return std::ranges::any_of(view.models, [&](const Model& model) {
      return model.symptom && model.symptom->has_ended && model.ns == gateway.ns &&
             model.model_name == unknown.name;
    });
  };
  if (std::ranges::all_of(activity.unknown, is_served_now))
    gateway.symptom = as_ended(*std::move(gateway.symptom), Earlier::kMissing);
}

void describe_use(const Sums& sums, const BaseSums& base, WallTime now, Model& model) {
  if (!sums.half_watched.contains(model.ns)) model.watched_since = base.watched_since;
  const ModelActivity activity =
      activity_of(sums, {model.ns, model.is_lora ? model.model_name : model.base}, model.base);
  // An earlier use was that of a deleted model with the same name.
  if (activity.last_used > WallTime() && activity.last_used >= model.created.value_or(WallTime())) {
    model.last_used = activity.last_used;
    model.requests = activity.requests;
  }
  if (model.canary) model.canary->comparison = activity.comparison;
  const auto sick_holders = static_cast<std::size_t>(std::ranges::count_if(
      model.copies, [&base](const Copy& copy) { return base.sick.contains(copy.worker); }));
  if (model.is_lora)
    model.symptom = find_symptom(activity.recent, base.engines(sick_holders, model.copies.size()));
  note_end(base, activity.recent, now, model);
  if (model.symptom && model.symptom->has_ended) return;
  // Otherwise its status already says what is wrong.
  if (!model.symptom || model.health <= Health::kDegraded || !model.serves) return;
  model.health = Health::kDegraded;
  model.reason = model.symptom->reason;
  model.summary = model.symptom->summary;
}

}  // namespace

void add_activity(const Readings& readings, View& view) {
  Sums sums;
  add_gateways(readings, view, sums);
  view.past_traffic = past_traffic_of(readings);
  for (const Worker& worker : view.workers) {
    add_worker(worker, reading_of(readings, {worker.ns, worker.name}),
               sums.bases[{worker.ns, worker.base}]);
  }
  for (Model& model : view.models)
    describe_use(sums, sums.bases[{model.ns, model.base}], view.time, model);
  for (Gateway& gateway : view.gateways) {
    if (const auto& activity = reading_of(readings, {gateway.ns, gateway.name}).activity)
      note_end(*activity, view, gateway);
  }
  for (const auto& [key, tenant] : sums.tenants) {
    if (auto symptom = find_symptom(tenant.recent, Engines::kWorking)) {
      view.tenants.push_back({std::string(key.first), message_text(key.second),
                              message_text(tenant.last_model), *std::move(symptom)});
    }
  }
  for (Base& base : view.bases) {
    const BaseSums& sum = sums.bases[{base.ns, base.name}];
    if (sum.watched_since) base.load = load_of(sum.recent, sum.workers);
    if (base.load && base.is_idle_or_waking()) {
      base.load->shortage = Shortage::kNone;
      base.load->is_idle_or_waking = true;
    }
    base.symptom = find_symptom(activity_of(sums, {base.ns, base.name}, base.name).recent,
                                sum.engines(sum.sick.size(), base.workers));
  }
}

}  // namespace dynamod::view
