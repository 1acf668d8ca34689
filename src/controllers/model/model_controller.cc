// The steps of one reconcile, and their writes.
#include "controllers/model/model_controller.h"

#include <algorithm>
#include <utility>

#include "controllers/model/planning/peers.h"
#include "controllers/model/state/debt_record.h"
#include "controllers/model/status/writes.h"
#include "kube/condition.h"
#include "kube/decode.h"

namespace dynamod::controllers::model {

namespace {

using kinds::DynamoModel;

// A user sees no difference, and a load that is faster saves the API server a write.
constexpr Duration kFirstStatusPause = std::chrono::milliseconds(100);

constexpr Duration kListWait = std::chrono::seconds(1);

bool has_ready_condition(const kinds::DynamoModelStatus& status) {
  return kube::is_condition_true(status.conditions, kinds::kReadyCondition);
}

std::size_t change_id(const ModelWorld& world) {
  const SourceView& view = world.source;
  return std::hash<std::string>()(view.request + view.read.answered_request) +
         static_cast<std::size_t>(world.model->metadata.generation);
}

}  // namespace

Async<runtime::Requeue> ModelController::reconcile(kube::ObjectKey key) {
  const ModelPtr model = current(key);
  if (!model) {
    history_.forget(key);
    memory_.erase(key);
    unwritten_.erase(key);
    services_.trials.forget(key);
    gauges_.set(key, std::nullopt);
    co_return runtime::Requeue{};
  }
  ModelWorld world = observe(model);
  if (needs_fresh_lists(world) && memory_of(*model).listed_change != change_id(world)) {
    co_await refresh_lists(&world);
    co_return runtime::Requeue{Duration::zero()};
  }
  world.known_since_creation = memory_of(*model).known_since_creation;
  services_.placer.record(world);
  services_.placer.review_disks(world);
  const PlanTime now{services_.clock.now(), services_.clock.wall()};
  const ModelPlan plan = plan_model(world, now, options_.plan);
  services_.placer.resolve(*model, plan);
  services_.trials.apply(*model, plan.agenda.trials);
  CO_CHECK(co_await write_intent(&world, &plan));
  for (const Operation& action : plan.actions) submit(action);

  Memory& memory = memory_of(*model);
  if (!memory.announced) memory.announced = Announced::from_status(*model, now.wall);
  const ModelReport report = report_model(world, plan, now, *memory.announced);
  if (plan.finalizer == FinalizerChange::kRemove) {
    CO_CHECK(co_await let_go(&world, &plan));
    record(*model, report);
    co_return runtime::Requeue{};
  }
  CO_TRY(const std::optional<SteadyTime> write_at,
         co_await write_status(model, &plan, &report));
  // Events are paced with the status that they are about.
  if (!write_at || !changes_health(model->status, report.status)) record(*model, report);
  gauges_.set(key, health_of(*model, report.status));
  std::optional<SteadyTime> next = plan.agenda.recheck_at;
  wake_at(next, report.recheck_at);
  wake_at(next, write_at);
  if (plan.awaits_witness && !report.premature) co_return runtime::Requeue{Duration::zero()};
  if (!next) co_return runtime::Requeue{};
  co_return runtime::Requeue{std::max(*next - services_.clock.now(), Duration::zero())};
}

// Loads that still wait in a worker's queue are taken out first, if the model is halted or they
// would be sent with terms that have changed since.
ModelWorld ModelController::observe(const ModelPtr& model) {
  ModelWorld world = services_.observer.observe(model);
  HistoryView history = history_.observe(world, services_.policy.policy());
  const TermsPtr terms =
      changes_secret(world) ? read_versions(world).wanted.terms : world.source.version.terms;
  const auto is_outdated = [&](const Operation& load) {
    if (!load.falls_back) return !same_terms(load.terms.source, terms);
    const auto& good = history.last_good;
    return !good || load.uri != good->uri || !same_terms(load.terms.source, good->terms);
  };
  const bool cancels_all = is_halted(world) || mode_of(world) == Mode::kParked;
  bool has_cancelled = false;
  for (const EndpointView& endpoint : world.endpoints) {
    for (const std::string& name : world.owned_names) {
      const auto& load = endpoint.adapter(name).running;
      if (cancels_all || (load && is_outdated(*load)))
        has_cancelled |= services_.pool.cancel_load(endpoint.worker->pod_uid, name);
    }
  }
  if (has_cancelled) world = services_.observer.observe(model);
  world.history = std::move(history);
  return world;
}

// The object as we know it.
ModelPtr ModelController::current(const kube::ObjectKey& key) {
  ModelPtr model = services_.caches.models.find(key);
  if (!model) return nullptr;
  Memory& memory = memory_of(*model);
  return memory.pruned.restored(std::move(model));
}

// A new object may have the name of one that is gone.
ModelController::Memory& ModelController::memory_of(const DynamoModel& model) {
  Memory& memory = memory_[model.metadata.key()];
  if (memory.uid == model.metadata.uid) return memory;
  memory = Memory{.uid = model.metadata.uid};
  memory.known_since_creation =
      !model.metadata.has_finalizer(kinds::kFinalizer) && !applied_of(model);
  return memory;
}

// Any worker may have loaded the model for a request since its last list.
Task<> ModelController::refresh_lists(const ModelWorld* world) {
  memory_of(*world->model).listed_change = change_id(*world);
  std::vector<Text> pod_uids;
  for (const WorkerView& worker : *world->workers) pod_uids.push_back(worker.pod_uid);
  co_await services_.pool.refresh(std::move(pod_uids), kListWait);
}

Async<json::value> ModelController::patch_metadata(ModelPtr model, json::value patch) {
  const client::PatchOptions options{.resource_version = model->metadata.resource_version,
                                     .uid = model->metadata.uid};
  co_return co_await services_.client.merge_patch(DynamoModel::kType, model->metadata.key(),
                                                  std::move(patch), options);
}

// The annotations and the finalizer are on the object before any worker gets an Operation for it,
// and a replaced version is in the history before the annotations forget it.
Async<> ModelController::write_intent(const ModelWorld* world, const ModelPlan* plan) {
  const ModelPtr model = world->model;
  const HistoryView& view = world->history;
  std::optional<HistoryRecord> history = plan->write_history;
  if (plan->replaced || (history && !view.stored) || (view.stored && !view.stored->digests)) {
    CO_TRY(std::vector<std::string> digests, co_await history_.record(model, plan->replaced));
    if (!history && view.record && view.record->digests != digests) history = view.record;
    if (history) history->digests = std::move(digests);
  }
  if (!plan->write_applied && !history && !plan->write_seen &&
      plan->finalizer != FinalizerChange::kAdd)
    co_return Result<>{};
  services_.faults.at("model.before_intent");
  json::value patch =
      intent_patch(*model, plan->write_applied, plan->finalizer, history, plan->write_seen);
  CO_TRY(const json::value written, co_await patch_metadata(model, std::move(patch)));
  services_.faults.at("model.after_intent");
  services_.caches.models.note_write(written);
  if (const Versions& versions = plan->goal.versions; versions.replaces_lost) {
    services_.events.record(
        kube::reference_to(DynamoModel::kType, model->metadata), runtime::EventType::kWarning,
        "VersionLost",
        "No worker has " + versions.accepted->digest +
            " any more, so the source's present files replace it");
  }
  co_return Result<>{};
}

// The operations of one model are alike on all workers, so they share their texts.
void ModelController::submit(Operation operation) {
  for (Text* text : {&operation.name, &operation.uri, &operation.source, &operation.terms.uid,
                     &operation.terms.revision, &operation.terms.digest})
    *text = services_.client.texts().get(*text);
  services_.pool.submit(std::move(operation));
}

// When a status that differs from the stored one is to be written.
SteadyTime ModelController::status_due(const DynamoModel& model, const ModelPlan& plan,
                                       const ModelReport& report, SteadyTime now) {
  if (hurried_) return now;
  Memory& memory = memory_of(model);
  if (!memory.changed_at) memory.changed_at = now;
  Duration pause = report.urgent ? Duration::zero() : options_.status_period;
  if (report.just_began) pause = std::min(kFirstStatusPause, options_.status_period);
  const SteadyTime due = *memory.changed_at + pause;
  // `kubectl wait` and rollouts wait for this write after each change of the spec.
  const bool becomes_ready =
      has_ready_condition(report.status) && memory.ready_generation != model.metadata.generation;
  const bool is_awaited = plan.awaits_witness || plan.awaits_status || becomes_ready;
  if (now < due || is_awaited) return due;
  if (changes_health(model.status, report.status))
    return pacer_.health_due(memory.ticket, report.status, now);
  if (!is_paced(model, report.status)) return due;
  return pacer_.due(memory.ticket, report.status, now);
}

void ModelController::status_is_current(const DynamoModel& model) {
  Memory& memory = memory_of(model);
  memory.changed_at.reset();
  StatusPacer::finish(memory.ticket, services_.clock.now());
  unwritten_.erase(model.metadata.key());
}

// Gives when to come back for a write that had to wait.
Async<std::optional<SteadyTime>> ModelController::write_status(ModelPtr model,
                                                               const ModelPlan* plan,
                                                               const ModelReport* report) {
  const kube::ObjectKey key = model->metadata.key();
  if (has_ready_condition(model->status))
    memory_of(*model).ready_generation = model->status.observed_generation;
  if (report->premature) {
    // The ticket stays: a model does not lose its turn because a worker has restarted.
    memory_of(*model).changed_at.reset();
    unwritten_.erase(key);
    co_return std::nullopt;
  }
  if (report->status == model->status) {
    status_is_current(*model);
    co_return std::nullopt;
  }
  const SteadyTime now = services_.clock.now();
  const SteadyTime due = status_due(*model, *plan, *report, now);
  if (now < due) {
    unwritten_.insert(key);
    co_return due;
  }
  services_.faults.at("model.before_status");
  const client::PatchOptions options{
      .subresource = "status", .resource_version = "", .uid = model->metadata.uid};
  CO_TRY(const json::value written,
         co_await services_.client.merge_patch(DynamoModel::kType, key,
                                               status_patch(report->status), options));
  services_.faults.at("model.after_status");
  const ModelPtr stored = services_.caches.models.note_write(written);
  memory_of(*model).pruned.note(report->status, stored->status);
  status_is_current(*model);
  services_.log.info("Successfully reconciled",
                     {{"model", key.text()},
                      {"lora", model->spec.model_name},
                      {"ready", std::to_string(report->status.ready_endpoints)},
                      {"total", std::to_string(report->status.total_endpoints)}});
  co_return std::nullopt;
}

// The end of a deleted object: what could not be unloaded is written down on the pods first.
Async<> ModelController::let_go(const ModelWorld* world, const ModelPlan* plan) {
  const ModelPtr model = world->model;
  for (const Debt& debt : plan->deletion.debts) {
    const Result<> written = co_await write_debt(model, debt);
    // Without discovery the debts are guessed, and hold nothing up.
    if (!written && !world->discovery_failure) co_return written;
  }
  services_.faults.at("model.before_let_go");
  const ModelPtr newest = current(model->metadata.key());
  if (!newest) co_return Result<>{};
  json::value patch = intent_patch(*newest, std::nullopt, FinalizerChange::kRemove);
  const auto written = co_await patch_metadata(newest, std::move(patch));
  services_.faults.at("model.after_let_go");
  if (!written && written.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(written.error());
  unwritten_.erase(model->metadata.key());
  co_return Result<>{};
}

Async<> ModelController::write_debt(ModelPtr model, Debt debt) {
  const auto pod = services_.caches.pods.find({model->metadata.ns, debt.pod_name.str()});
  if (!pod || pod->metadata.uid != debt.pod_uid) co_return Result<>{};
  std::vector<std::string> names = debts_of(*pod);
  const std::size_t known = names.size();
  for (const std::string& name : debt.names) {
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  }
  if (names.size() == known) co_return Result<>{};
  json::value patch = debt_patch(*pod, names, services_.clock.wall());
  const client::ApplyOptions options{.subresource = "status"};
  const auto written = co_await services_.client.apply(kube::Pod::kType, std::move(patch), options);
  if (written || written.error().kind == Error::Kind::kNotFound) co_return Result<>{};
  co_return std::unexpected(
      Error(written.error()).within("record the pending unloads of pod " + debt.pod_name.str()));
}

void ModelController::record(const DynamoModel& model, const ModelReport& report) {
  memory_of(model).announced = report.announced;
  for (const ModelEvent& event : report.events) {
    services_.events.record(
        kube::reference_to(DynamoModel::kType, model.metadata),
        event.warning ? runtime::EventType::kWarning : runtime::EventType::kNormal, event.reason,
        event.message);
  }
}

}  // namespace dynamod::controllers::model
