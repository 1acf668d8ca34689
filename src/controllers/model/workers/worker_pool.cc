// Polling, order queues and the shared limit of the worker pool.
#include "controllers/model/workers/worker_pool.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "base/seconds.h"
#include "base/with_timeout.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

using Kind = worker::Outcome::Kind;

constexpr Duration kFirstListRetry = std::chrono::seconds(1);

const char* word(Operation::Kind task) {
  constexpr std::array kWords = {"load", "reload", "unload"};
  return kWords.at(std::to_underlying(task));
}

CounterMetric orders_ended(Metrics& metrics, Operation::Kind task, const char* result) {
  return metrics.counter("dynamod_adapter_orders_total",
                         "Loads, reloads and unloads that ended, by result.",
                         {{"task", word(task)}, {"result", result}});
}

}  // namespace

struct WorkerPool::Worker {
  Worker(WorkerIdentity identity, const WorkerPoolOptions& options, Rng& rng,
         const Executor& executor)
      : queue(std::move(identity), options.retry, rng), wake(executor) {}

  WorkerQueue queue;
  Notifier wake;              // its poller: something to look at now
  SteadyTime list_at{};       // when it is asked next
  std::size_t in_flight = 0;  // orders, those of earlier incarnations too
  std::size_t counted = 0;    // of them, how many hold a shared place
  std::size_t resident = 0;   // adapters in its last list, as the metric counts them
  std::uint64_t lists_begun = 0;
  std::uint64_t lists_ended = 0;
  bool is_starved = false;    // in starved_
  bool removed = false;
};

WorkerPool::WorkerPool(Services services, WorkerPoolOptions options, OnChange on_change)
    : services_(services),
      options_(options),
      on_change_(std::move(on_change)),
      load_seconds_(services.metrics.histogram("dynamod_adapter_load_seconds",
                                               "How long a worker took to load an adapter.",
                                               {0.005, 0.02, 0.1, 0.5, 1, 5, 15, 60, 300, 1800})),
      resident_metric_(services.metrics.gauge(
          "dynamod_adapters_resident", "Adapters in the workers' last lists, ours and others.")),
      polls_(services.executor),
      orders_(services.executor) {
  using enum Operation::Kind;
  for (const auto task : {kLoad, kReload, kUnload}) {
    succeeded_.push_back(orders_ended(services.metrics, task, "ok"));
    orders_ended(services.metrics, task, "failed");  // rate() misses the event that creates a series
  }
}

void WorkerPool::set(WorkerIdentity identity) {
  auto& worker = workers_[identity.pod_uid];
  if (!worker) {
    worker = std::make_shared<Worker>(identity, options_, services_.rng, services_.executor);
    worker->queue.count_names_in(&listed_names_);
    worker->queue.update(identity, services_.clock.now());
    worker->list_at = services_.clock.now();
    polls_.spawn("poll worker " + identity.pod_name.str(), poll(worker));
    return;
  }
  if (worker->queue.identity() == identity) return;
  const bool was_callable = worker->queue.identity().callable;
  const bool is_to_be_asked = (identity.callable && !was_callable) || identity.has_unready_agent;
  const bool reborn = worker->queue.update(std::move(identity), services_.clock.now());
  count_resident(*worker);
  if (reborn) note_demand(*worker, {});
  if (!reborn && !is_to_be_asked) return;
  worker->list_at = services_.clock.now();
  worker->wake.notify();
}

void WorkerPool::inherit(const Text& pod_uid) {
  workers_.at(pod_uid)->queue.inherit(services_.clock.now(), options_.load_limit);
}

void WorkerPool::remove(const Text& pod_uid) {
  const auto place = workers_.find(pod_uid);
  if (place == workers_.end()) return;
  const WorkerPtr worker = place->second;
  workers_.erase(place);
  worker->removed = true;
  worker->queue.count_names_in(nullptr);
  note_demand(*worker, {});
  in_all_ -= worker->counted;
  worker->counted = 0;
  count_resident(*worker);
  worker->wake.notify();
  progress_.notify_all();
  pump_starved();
}

const WorkerQueue* WorkerPool::find(const Text& pod_uid) const {
  const auto found = workers_.find(pod_uid);
  return found == workers_.end() ? nullptr : &found->second->queue;
}

void WorkerPool::submit(Operation order) {
  const auto place = workers_.find(order.pod_uid);
  if (place == workers_.end()) return;
  place->second->queue.submit(std::move(order));
  pump(place->second);
}

bool WorkerPool::cancel_load(const Text& pod_uid, const std::string& name) {
  const auto found = workers_.find(pod_uid);
  return found != workers_.end() && found->second->queue.cancel_load(name);
}

void WorkerPool::show(EndpointView& view, const std::vector<std::string>& names) const {
  if (const WorkerQueue* queue = find(view.worker->pod_uid))
    queue->show(view, names, services_.clock.now());
}

WorkerContact WorkerPool::contact_of(const Text& pod_uid) const {
  const WorkerQueue* queue = find(pod_uid);
  return queue == nullptr ? WorkerContact() : queue->contact();
}

bool WorkerPool::holds(const Text& pod_uid, std::string_view name) const {
  const WorkerQueue* queue = find(pod_uid);
  return queue != nullptr && queue->lists(name);
}

bool WorkerPool::holds(const Text& pod_uid, const kinds::DynamoModel& model) const {
  const auto& accepted = model.status.accepted;
  return holds(pod_uid, model.spec.model_name) ||
         (accepted && holds(pod_uid, accepted->model_name));
}

bool WorkerPool::works_on(const std::string& name, const Text& pod_uid) const {
  const auto works = [&](const auto& entry) {
    const WorkerQueue& queue = entry.second->queue;
    return queue.answers() && queue.works_on(name);
  };
  const auto next = workers_.upper_bound(pod_uid);
  return std::any_of(next, workers_.end(), works) || std::any_of(workers_.begin(), next, works);
}

// Starts what may start on this worker.
void WorkerPool::pump(const WorkerPtr& worker) {
  if (closed_ || worker->removed || !worker->queue.identity().callable || !worker->queue.answers())
    return;
  while (worker->queue.has_waiting() && worker->queue.slots_in_use() < options_.orders_per_worker) {
    if (in_all_ >= options_.orders_in_all) {
      if (!std::exchange(worker->is_starved, true)) starved_.push_back(worker);
      return;
    }
    auto started = worker->queue.start_next(services_.clock.now());
    if (!started) return;
    ++worker->in_flight;
    ++orders_running_;
    count_worker(*worker);
    const std::string name = std::string(word(started->kind)) + " " + started->name.str();
    orders_.spawn(name, run_order(worker, *std::move(started)));
  }
}

// Each takes what it may, and stands last again when that was not all: places go round.
void WorkerPool::pump_starved() {
  while (in_all_ < options_.orders_in_all && !starved_.empty()) {
    const WorkerPtr worker = starved_.front().lock();
    starved_.pop_front();
    if (!worker) continue;
    worker->is_starved = false;
    pump(worker);
  }
}

// A worker that does not answer may hang for an hour on each order: they take no shared place
// meanwhile, nor do unloads that others pass.
void WorkerPool::count_worker(Worker& worker) {
  const bool holds_places = !worker.removed && worker.queue.answers();
  const std::size_t counted = holds_places ? worker.in_flight - worker.queue.draining() : 0;
  in_all_ += counted;
  in_all_ -= worker.counted;
  worker.counted = counted;
}

void WorkerPool::count_resident(Worker& worker) {
  const std::size_t resident = worker.removed ? 0 : worker.queue.resident();
  resident_ += resident;
  resident_ -= worker.resident;
  worker.resident = resident;
  resident_metric_.set(static_cast<double>(resident_));
}

Async<> WorkerPool::run_order(WorkerPtr worker, Operation started) {
  const SteadyTime began = services_.clock.now();
  const worker::Outcome outcome = co_await carry_out(worker, started);
  const SteadyTime now = services_.clock.now();
  --worker->in_flight;
  --orders_running_;
  const bool is_cancelled = !outcome.ok() && worker->queue.was_superseded(started);
  const bool repaired = worker->queue.finish(started, outcome, now, options_.load_limit);
  count_worker(*worker);
  if (repaired) {
    services_.metrics
        .counter("dynamod_drift_repaired_total",
                 "Adapters that went from a worker by themselves and were loaded again.")
        .add();
  }
  if (!is_cancelled) report(*worker, started, outcome, now - began);
  // Idle: ask at once what is there now; busy: let some more come together first.
  const bool is_idle = worker->queue.slots_in_use() == 0 && !worker->is_starved;
  worker->list_at = std::min(worker->list_at, is_idle ? now : now + list_pause());
  worker->wake.notify();
  progress_.notify_all();
  pump_starved();
  pump(worker);
  co_return Result<>{};
}

Task<worker::Outcome> WorkerPool::carry_out(WorkerPtr worker, Operation order) {
  const worker::WorkerAddress address = worker->queue.identity().worker_address();
  lora::SourceTerms source_terms =
      order.terms.source ? *order.terms.source : lora::SourceTerms();
  const bool has_agent = worker->queue.traits().has_agent;
  // Another container may have taken over the port while the operation was queued.
  if (!has_agent && lora::needs_agent(source_terms)) {
    co_return worker::Outcome{.reason = lora::EndpointReason::kAgentRequired,
                              .message = "the worker cannot enforce the terms of the source"};
  }
  // An agent serves the old adapter until the new one is there.
  const bool swaps = order.kind == Operation::Kind::kReload && worker->queue.has_agent();
  if (swaps && !worker->queue.unloaded(order)) co_return worker::Outcome{};
  if (order.kind != Operation::Kind::kLoad && !swaps) {
    services_.faults.at("worker.before_unload");
    worker::Outcome unloaded = co_await services_.client.unload(address, order.name.str());
    services_.faults.at("worker.after_unload");
    const bool gone = unloaded.kind == Kind::kDone || unloaded.kind == Kind::kAbsent;
    if (order.kind == Operation::Kind::kUnload || !gone) co_return unloaded;
    const bool goes_on = worker->queue.unloaded(order);
    if (!goes_on) co_return unloaded;
    count_worker(*worker);
  }
  services_.faults.at("worker.before_load");
  const CopyTerms terms = worker->queue.traits().has_agent ? order.terms : CopyTerms{};
  if (!terms.digest.empty()) source_terms.digest = terms.digest.str();
  const PeerHints hints = order.hints ? *order.hints : PeerHints();
  const worker::LoadRequest wanted{.name = order.name.str(),
                                   .uri = order.uri.str(),
                                   .probe = order.probe,
                                   .uid = terms.uid.str(),
                                   .revision = terms.revision.str(),
                                   .moves = terms.moves,
                                   .terms = has_agent ? source_terms : lora::SourceTerms(),
                                   .peers = hints.peers,
                                   .known_digest = hints.digest};
  worker::Outcome loaded = co_await services_.client.load(address, wanted);
  services_.faults.at("worker.after_load");
  co_return loaded;
}

void WorkerPool::report(const Worker& worker, const Operation& order,
                        const worker::Outcome& outcome, Duration took) {
  Metrics& metrics = services_.metrics;
  const bool failed = outcome.kind == Kind::kFailed || outcome.kind == Kind::kUnknown;
  const bool unload = order.kind == Operation::Kind::kUnload;
  const std::string pod = worker.queue.identity().pod_name.str();
  if (!failed) {
    succeeded_[std::to_underlying(order.kind)].add();
    if (!unload) load_seconds_.observe(to_seconds(took));
    services_.log.info(unload ? "Unloaded LoRA" : "Loaded LoRA",
                       {{"model", order.model.str()}, {"lora", order.name.str()}, {"pod", pod}});
    return;
  }
  orders_ended(metrics, order.kind, "failed").add();
  const std::string reason(lora::to_string(outcome.reason));
  metrics
      .counter("dynamod_adapter_failures_total",
               "Loads, reloads and unloads that failed, by reason.", {{"reason", reason}})
      .add();
  services_.log.error(unload ? "Failed to unload LoRA" : "Failed to load LoRA",
                      {{"model", order.model.str()},
                       {"lora", order.name.str()},
                       {"pod", pod},
                       {"reason", reason},
                       {"error", outcome.message}});
}

Async<> WorkerPool::poll(WorkerPtr worker) {
  while (!worker->removed) {
    const bool callable = worker->queue.identity().callable;
    const bool is_polled = callable || worker->queue.identity().has_unready_agent;
    const bool due = is_polled && worker->list_at <= services_.clock.now();
    if (due && !callable) {
      co_await diagnose(worker);
      continue;
    }
    if (due) {
      ++worker->lists_begun;
      CO_CHECK(co_await list_once(worker));
      ++worker->lists_ended;
      progress_.notify_all();
      worker->list_at = std::min(worker->list_at, next_list(*worker));
      continue;
    }
    if (!is_polled) {
      co_await worker->wake.wait();
      continue;
    }
    const SteadyTime until = worker->list_at;
    const auto timer = services_.clock.at(until, [worker] { worker->wake.notify(); });
    co_await worker->wake.wait();
    services_.clock.cancel(timer);
  }
  co_return Result<>{};
}

Duration WorkerPool::list_pause() const {
  return options_.list_after_change + options_.list_per_adapter * resident_;
}

SteadyTime WorkerPool::next_list(const Worker& worker) {
  const SteadyTime now = services_.clock.now();
  const unsigned failures = worker.queue.list_failures();
  if (failures == 0 && worker.queue.unconfirmed()) return now + list_pause();
  const bool tells_progress = failures == 0 && worker.queue.reports_progress();
  Duration wait = tells_progress ? options_.progress_period : options_.list_period;
  if (worker.queue.expects_gateway()) wait = std::min(wait, kFirstListRetry);
  if (failures > 0) wait = backoff(kFirstListRetry, failures - 1, wait);
  return now + services_.rng.jitter(wait, options_.list_spread);
}

Async<> WorkerPool::list_once(WorkerPtr worker) {
  const std::uint64_t epoch = worker->queue.epoch();
  const std::uint64_t ticket = worker->queue.begin_list();
  worker->list_at = SteadyTime::max();  // a change while it is in flight sets an earlier time again
  // After the ticket, so that no load is confirmed before the reset that it needs was tried.
  const std::vector<std::string> warned = co_await reset_prefix_cache(worker);
  if (!warned.empty() && !worker->removed) on_change_(worker->queue.identity(), warned);
  worker::ListOutcome list =
      co_await services_.client.list(worker->queue.identity().worker_address());
  if (worker->removed) co_return Result<>{};
  if (list.failure) {
    const bool changed =
        worker->queue.list_failed(epoch, {list.failure->reason, list.failure->message});
    count_worker(*worker);
    if (changed) on_change_(worker->queue.identity(), {});
    pump_starved();
    co_return Result<>{};
  }
  auto change = worker->queue.listed(epoch, ticket, list.names, services_.clock.now());
  change.contact |= worker->queue.described(epoch, list.traits, list.is_dynamo);
  std::ranges::move(worker->queue.reported(epoch, list.adapters, services_.clock.now()),
                    std::back_inserter(change.names));
  if (epoch == worker->queue.epoch()) note_demand(*worker, list);
  count_resident(*worker);
  count_worker(*worker);
  if (change.contact) {
    on_change_(worker->queue.identity(), {});
  } else if (!change.names.empty()) {
    on_change_(worker->queue.identity(), change.names);
  }
  pump_starved();
  pump(worker);
  if (is_gone_ && list.traits.has_agent && !list.resident.empty())
    co_await revoke_orphans(worker, std::move(list.resident));
  co_return Result<>{};
}

void WorkerPool::note_demand(const Worker& worker, const worker::ListOutcome& list) {
  for (const DemandChange& change : demand_.set(worker.queue.identity().pod_uid, list)) {
    if (on_demand_change_) on_demand_change_(change);
  }
}

// After a failure, the next list shows the copies again.
Task<> WorkerPool::revoke_orphans(WorkerPtr worker, std::vector<worker::ResidentCopy> copies) {
  std::vector<std::string> uids;
  for (worker::ResidentCopy& copy : copies) {
    if (is_gone_(copy.uid)) uids.push_back(std::move(copy.uid));
  }
  if (uids.empty()) co_return;
  const WorkerIdentity identity = worker->queue.identity();
  const worker::Outcome outcome =
      co_await services_.client.revoke(identity.worker_address(), std::move(uids));
  if (outcome.ok()) co_return;
  services_.log.warning("Failed to tell an agent of deleted models",
                        {{"pod", identity.pod_name.str()}, {"error", outcome.message}});
}

// An agent whose engine denies its key is not ready, and the pod's status does not say why.
Task<> WorkerPool::diagnose(WorkerPtr worker) {
  const std::uint64_t epoch = worker->queue.epoch();
  worker->list_at = services_.clock.now() + options_.list_period;
  const worker::HealthOutcome seen =
      co_await services_.client.health(worker->queue.identity().address);
  constexpr auto kDenied = lora::EndpointReason::kEngineDenied;
  std::optional<Failure> denial;
  if (seen.health.reason == lora::to_string(kDenied))
    denial = Failure{kDenied, lora::worker_text(seen.health.message)};
  if (!worker->removed && worker->queue.diagnosed(epoch, std::move(denial)))
    on_change_(worker->queue.identity(), {});
}

// Returns the names whose warning may have changed.
Task<std::vector<std::string>> WorkerPool::reset_prefix_cache(WorkerPtr worker) {
  WorkerQueue& queue = worker->queue;
  const SteadyTime now = services_.clock.now();
  if (closed_ || !queue.answers() || !queue.prefix_cache().wants_reset(now))
    co_return std::vector<std::string>();
  const std::uint64_t epoch = queue.epoch();
  const std::uint64_t mark = queue.prefix_cache().begin_reset(now);
  const auto backend =
      queue.identity().runs_vllm ? worker::Backend::kVllm : worker::Backend::kUnknown;
  const worker::CacheReset reset =
      co_await services_.client.reset_prefix_cache(queue.identity().address, backend);
  if (queue.epoch() != epoch) co_return std::vector<std::string>();
  co_return queue.prefix_cache().finish_reset(mark, reset);
}

Async<> WorkerPool::wait_until(std::function<bool()> reached) {
  while (!reached()) co_await progress_.wait();
  co_return Result<>{};
}

// Reaching the limit is no error: the caller goes on with what is known.
Task<> WorkerPool::wait_at_most(Duration limit, const char* what, std::function<bool()> reached) {
  (void)co_await with_timeout(services_.clock, limit, what, wait_until(std::move(reached)));
}

Task<> WorkerPool::refresh(std::vector<Text> pod_uids, Duration limit) {
  std::vector<std::pair<WorkerPtr, std::uint64_t>> awaited;
  for (const Text& pod_uid : pod_uids) {
    const auto found = workers_.find(pod_uid);
    if (found == workers_.end() || !found->second->queue.answers()) continue;
    Worker& worker = *found->second;
    worker.list_at = std::min(worker.list_at, services_.clock.now() + list_pause());
    worker.wake.notify();
    awaited.emplace_back(found->second, worker.lists_begun + 1);
  }
  return wait_at_most(limit, "lists", [awaited = std::move(awaited)] {
    return std::ranges::all_of(awaited, [](const auto& entry) {
      return entry.first->removed || entry.first->lists_ended >= entry.second;
    });
  });
}

Task<> WorkerPool::wait_asked(Duration limit) {
  return wait_at_most(limit, "first answers of workers", [this] {
    return std::ranges::all_of(workers_, [](const auto& entry) {
      return entry.second->queue.asked() || !entry.second->queue.identity().callable;
    });
  });
}

// What still runs is abandoned by stop(); the workers finish it.
Task<> WorkerPool::drain(Duration limit) {
  return wait_at_most(limit, "drain worker orders", [this] {
    return orders_running_ == 0 && std::ranges::none_of(workers_, [](const auto& entry) {
      const WorkerQueue& queue = entry.second->queue;
      return queue.identity().callable && queue.answers() && queue.unconfirmed();
    });
  });
}

Task<> WorkerPool::stop() {
  closed_ = true;
  co_await orders_.stop();
  co_await polls_.stop();
  resident_metric_.set(0);
}

}  // namespace dynamod::controllers::model
