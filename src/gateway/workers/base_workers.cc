#include "gateway/workers/base_workers.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "protocol/lora/base_model.h"
#include "protocol/placement/peers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

// Clients keep response IDs across upgrades of the gateway, so this must not change.
std::string response_tag_for(std::string_view pod_uid) {
  return fmt::format("{:012x}", placement::rendezvous_key(pod_uid) >> 16U);
}

}  // namespace

Wanted wanted_of(const Model* model, const WorkerQuery& query) {
  Wanted wanted = model == nullptr
                      ? Wanted::base_model()
                      : Wanted{model->version, model->name, model->demand(), query.holders};
  wanted.prompt = query.prompt;
  wanted.is_movable = query.is_movable;
  wanted.tenant = query.tenant;
  return wanted;
}

TenantKey retry_owner(const Model* model, TenantKey tenant) {
  return tenant != 0 || model == nullptr ? tenant : std::hash<std::string>()(model->version.uid);
}

BaseWorkers::BaseWorkers(std::string_view name, Upstream upstream)
    : name_(name),
      hash_(lora::base_model_hash(name_)),
      decode_{FleetView(needed_capability(upstream))},
      prefill_{FleetView(needed_capability(upstream))} {}

std::shared_ptr<Worker> BaseWorkers::add(WorkerPod pod) {
  auto worker = std::make_shared<Worker>();
  worker->response_tag = response_tag_for(pod.uid);
  worker->pod = std::move(pod);
  const MutexLock lock(mutex_);
  Pool& pool = pool_of(*worker);
  worker->id = pool.fleet.add_worker(worker->pod.uid);
  pool.workers.resize(pool.fleet.size());
  pool.workers[worker->id] = worker;
  ++size_;
  // With etcd discovery, an agent does not report the name.
  if (!worker->pod.served_name.empty()) {
    engine_models_[worker.get()].served_names = {worker->pod.served_name};
    combine_engine_models();
  }
  return worker;
}

void BaseWorkers::remove(const Worker& worker) {
  const MutexLock lock(mutex_);
  Pool& pool = pool_of(worker);
  if (!pool.has(worker)) return;
  if (engine_models_.erase(&worker) > 0) combine_engine_models();
  pool.fleet.remove_worker(worker.id);
  pool.engines.set(worker.id, std::nullopt);
  pool.workers[worker.id] = nullptr;
  --size_;
}

void BaseWorkers::set_terminating(const Worker& worker) {
  const MutexLock lock(mutex_);
  if (Pool& pool = pool_of(worker); pool.has(worker)) pool.fleet.set_terminating(worker.id);
}

void BaseWorkers::disconnect(const Worker& worker) {
  const MutexLock lock(mutex_);
  if (Pool& pool = pool_of(worker); pool.has(worker)) pool.fleet.disconnect(worker.id);
}

Result<> BaseWorkers::apply(const Worker& worker, const placement::HoldingsUpdate& update,
                            SteadyTime now) {
  const MutexLock lock(mutex_);
  Pool& pool = pool_of(worker);
  if (!pool.has(worker)) return {};
  CHECK_OK(pool.fleet.apply(worker.id, update, now));
  pool.engines.set(worker.id, reported_engine(update, worker.pod.engine), worker.pod.salt_gap);
  if (update.models) {
    engine_models_[&worker] = *update.models;
    combine_engine_models();
  }
  return {};
}

void BaseWorkers::combine_engine_models() {
  std::set<std::string_view> names;
  std::uint32_t shortest = UINT32_MAX;
  for (const auto& [worker, models] : engine_models_) {
    names.insert(models.served_names.begin(), models.served_names.end());
    if (models.max_model_len > 0) shortest = std::min(shortest, models.max_model_len);
  }
  names.erase("");
  if (!names.empty()) served_names_ = std::vector<std::string>(names.begin(), names.end());
  if (shortest < UINT32_MAX) max_model_len_ = shortest;
}

std::size_t BaseWorkers::usable() const {
  const MutexLock lock(mutex_);
  return decode_.fleet.usable_workers() + prefill_.fleet.usable_workers();
}

WorkerPtr BaseWorkers::find_response_tag(std::string_view tag) const {
  const MutexLock lock(mutex_);
  const std::optional<WorkerId> id = decode_.find_tag(tag);
  return id ? decode_.workers[*id] : nullptr;
}

void BaseWorkers::presume_served_names(std::vector<std::string> names) {
  const MutexLock lock(mutex_);
  if (served_names_.empty()) served_names_ = std::move(names);
}

std::vector<std::string> BaseWorkers::served_names() const {
  const MutexLock lock(mutex_);
  return served_names_;
}

std::optional<IsolationObstacle> BaseWorkers::isolation_obstacle(
    const SaltedRequest& request) const {
  const MutexLock lock(mutex_);
  return decode_.fleet.usable_workers() > 0 ? decode_.engines.obstacle(request) : std::nullopt;
}

void BaseWorkers::for_each_worker(
    const Model* model, const std::function<void(const WorkerPtr&, WorkerState)>& visit) const {
  const MutexLock lock(mutex_);
  for (const Pool* pool : {&decode_, &prefill_}) {
    const std::vector<bool> is_holder =
        pool->fleet.loaded_on(model == nullptr ? kBaseVersion : model->version);
    for (const WorkerPtr& worker : pool->workers) {
      if (!worker) continue;
      const WorkerLoad& load = pool->fleet.load(worker->id);
      visit(worker,
            {load.is_usable(), is_holder[worker->id], load.slots.batch, load.active_adapters});
    }
  }
}

std::vector<BaseWorkers::Keeper> BaseWorkers::keepers(const placement::Version* version) const {
  std::vector<Keeper> found;
  const MutexLock lock(mutex_);
  for (const Pool* pool : {&decode_, &prefill_}) {
    const std::vector<bool> keeps = pool->fleet.loaded_on(
        version == nullptr ? kBaseVersion : *version, FleetView::Copies::kKept);
    for (const WorkerPtr& worker : pool->workers) {
      if (worker && worker->has_versioned_names)
        found.push_back({worker, pool->fleet.load(worker->id).is_available(), keeps[worker->id]});
    }
  }
  return found;
}

std::vector<BaseWorkers::ReplacedCopy> BaseWorkers::replaced_copies() const {
  std::vector<ReplacedCopy> found;
  const MutexLock lock(mutex_);
  for (const Pool* pool : {&decode_, &prefill_}) {
    for (const auto& [id, held] : pool->fleet.replaced_copies()) {
      const WorkerPtr& worker = pool->workers[id];
      if (worker->has_versioned_names) found.push_back({worker, held->name, held->version});
    }
  }
  return found;
}

void BaseWorkers::review(SteadyTime now, std::vector<WorkerHealth>& all) {
  const MutexLock lock(mutex_);
  retries_.forget_idle_tenants(now);
  for (Pool* pool : {&decode_, &prefill_}) {
    pool->fleet.expire_history(now);
    for (const WorkerPtr& worker : pool->workers) {
      if (!worker) continue;
      all.push_back({worker, worker->refuses_token ? Sickness{SickReason::kDenied}
                                                   : pool->fleet.sickness(worker->id, now)});
    }
  }
}

std::expected<Assignments, Shortage> BaseWorkers::assign(const Model* model,
                                                         const WorkerQuery& query,
                                                         const Clock& clock) {
  const SteadyTime now = clock.now();
  const TenantKey owner = retry_owner(model, query.tenant);
  const MutexLock lock(mutex_);
  if (query.charge == Charge::kRetry && !retries_.has_retry(owner, now))
    return std::unexpected(Shortage::kRetries);
  const Wanted wanted = wanted_of(model, query);
  const std::optional<WorkerId> only = decode_.find_tag(query.response_tag);
  const std::optional<WorkerRoute> route =
      decode_.balancer.route(wanted, {.excluded = decode_.excluded_by(query),
                                      .only = only,
                                      .preferences = query.preferences,
                                      .now = now});
  if (!route) {
    const bool is_stranded =
        only && decode_.balancer.is_stranded_on(*only, wanted_of(model, {}), now);
    return std::unexpected(is_stranded ? Shortage::kStranded : Shortage::kWorkers);
  }
  if (query.charge == Charge::kRetry) retries_.spend(owner, now);
  if (query.charge == Charge::kNewRequest) retries_.note_request(owner, now);
  Assignments made{Assignment(shared_from_this(), decode_.workers[route->worker], *route, clock)};
  if (const std::optional<WorkerId> id = route->background_copy) {
    made.background_copy.emplace(unsent(decode_, decode_.fleet.open_copy(wanted, *id, now), clock));
  }
  return made;
}

Assignments BaseWorkers::relieve(Assignment& waiting, const Model* model, const WorkerQuery& query,
                                 Duration waited, std::span<const WorkerPtr> left) {
  const Clock& clock = *waiting.clock_;
  const Wanted wanted = wanted_of(model, query);
  const SteadyTime now = clock.now();
  const MutexLock lock(mutex_);
  const Balancer::Relief relief =
      decode_.balancer.relieve(waiting.route_, wanted, waited, decode_.ids_of(left),
                               {.excluded = decode_.excluded_by(query), .now = now});
  return assignments_of(relief, wanted, clock);
}

Assignments BaseWorkers::reconsider(Assignment& waiting, const Model* model,
                                    const WorkerQuery& query) {
  const Clock& clock = *waiting.clock_;
  const SteadyTime now = clock.now();
  const Wanted wanted = wanted_of(model, query);
  const MutexLock lock(mutex_);
  const Balancer::Relief relief = decode_.balancer.reconsider(
      waiting.route_, wanted, {.excluded = decode_.excluded_by(query), .now = now});
  return assignments_of(relief, wanted, clock);
}

Assignments BaseWorkers::assignments_of(const Balancer::Relief& relief, const Wanted& wanted,
                                        const Clock& clock) {
  Assignments made;
  if (const std::optional<WorkerRoute>& move = relief.move) {
    made.request.emplace(
        Assignment(shared_from_this(), decode_.workers[move->worker], *move, clock));
  }
  if (const std::optional<WorkerId> id = relief.background_copy) {
    made.background_copy.emplace(
        unsent(decode_, decode_.fleet.open_copy(wanted, *id, clock.now()), clock));
  }
  return made;
}

Assignment BaseWorkers::unsent(Pool& pool, const WorkerRoute& route, const Clock& clock) {
  Assignment assignment(shared_from_this(), pool.workers[route.worker], route, clock);
  assignment.set_result(AttemptResult::kUnsent);
  return assignment;
}

LoadHints BaseWorkers::hints_for(const Model& model, const Worker& loader) const {
  LoadHints hints;
  const MutexLock lock(mutex_);
  for (const Pool* pool : {&decode_, &prefill_}) {
    const auto id = pool->has(loader) ? std::optional(loader.id) : std::nullopt;
    FleetView::Peers peers = pool->fleet.peers_for(model.version, id);
    if (!peers.digest.empty()) hints.known_digest = std::move(peers.digest);
    for (const WorkerId peer : peers.workers) {
      if (hints.peers.size() == placement::kPeersMax) break;
      hints.peers.push_back(pool->workers[peer]->pod.address.origin());
    }
  }
  return hints;
}

std::string BaseWorkers::known_digest(const Model& model) const {
  const MutexLock lock(mutex_);
  return decode_.fleet.peers_for(model.version, std::nullopt).digest;
}

bool BaseWorkers::Pool::has(const Worker& worker) const {
  return worker.id < workers.size() && workers[worker.id].get() == &worker;
}

bool BaseWorkers::Pool::has_workers() const {
  return std::ranges::any_of(workers, [](const WorkerPtr& worker) { return worker != nullptr; });
}

std::vector<WorkerId> BaseWorkers::Pool::ids_of(std::span<const WorkerPtr> some) const {
  std::vector<WorkerId> ids;
  for (const WorkerPtr& worker : some) {
    if (has(*worker)) ids.push_back(worker->id);
  }
  return ids;
}

std::vector<WorkerId> BaseWorkers::Pool::excluded_by(const WorkerQuery& query) const {
  std::vector<WorkerId> ids = ids_of(query.tried);
  if (query.salted) engines.add_sharing(*query.salted, ids);
  return ids;
}

std::optional<WorkerId> BaseWorkers::Pool::find_tag(std::string_view tag) const {
  if (tag.empty()) return std::nullopt;
  for (const WorkerPtr& worker : workers) {
    if (worker && worker->response_tag == tag) return worker->id;
  }
  return std::nullopt;
}

}  // namespace dynamod::gateway
