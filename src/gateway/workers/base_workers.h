// A base model and its workers. It puts their FleetView, Balancer and RetryBudget under one lock,
// so that all of a gateway's threads can use them. No call waits or does I/O under the lock.
#pragma once

#include <atomic>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "gateway/catalogue/model.h"
#include "gateway/queue/gateway_queue.h"
#include "gateway/routing/balancer.h"
#include "gateway/routing/retry_budget.h"
#include "gateway/workers/assignment.h"
#include "gateway/workers/worker_engines.h"
#include "kinds/worker/idle_state.h"

namespace dynamod::gateway {

// Says what an attempt means for the RetryBudget. A request's first attempt is kNewRequest, which
// adds to the budget. An attempt that follows a kBroken or kDied one is kRetry, which spends from
// it. Any other is kFree.
enum class Charge : std::uint8_t { kNewRequest, kFree, kRetry };

// Describes which workers may take a request's next attempt.
struct WorkerQuery {
  std::span<const WorkerPtr> tried = {};
  std::string_view response_tag = {};  // while a worker has this tag, no other is chosen
  Holders holders = Holders::kAny;
  Preferences preferences = {};
  Charge charge = Charge::kNewRequest;
  const placement::Prompt* prompt = &kNoPrompt;
  bool is_movable = false;  // See Wanted::is_movable.
  // If it is set, only workers that isolate such a request qualify.
  std::optional<SaltedRequest> salted = std::nullopt;
  TenantKey tenant = 0;
};

// Returns whose retry budget a request uses. Without API keys, each model counts as a tenant.
[[nodiscard]] TenantKey retry_owner(const Model* model, TenantKey tenant);

// `model` is null for the base model.
[[nodiscard]] Wanted wanted_of(const Model* model, const WorkerQuery& query);

struct Assignments {
  std::optional<Assignment> request = std::nullopt;
  std::optional<Assignment> background_copy = std::nullopt;  // the request does not wait for it
};

// Says why a request cannot be sent now.
// kWorkers: no worker is eligible.
// kRetries: the retry budget is spent.
// kStranded: the worker with the query's response_tag cannot get the adapter, which others serve.
// kTurn: the request has entered a GatewayQueue, and must wait there.
enum class Shortage : std::uint8_t { kWorkers, kRetries, kStranded, kTurn };

// Tells an agent where it can copy an adapter's files from; see protocol/placement/peers.h.
struct LoadHints {
  std::vector<std::string> peers;
  std::string known_digest;
};

struct WorkerHealth {
  WorkerPtr worker;
  std::optional<Sickness> sickness;
};

// The requests for a base model and its adapters, by which an autoscaler sizes its workers.
struct BaseDemand {
  std::atomic<std::uint64_t> requests = 0;  // that have begun
  std::atomic<std::uint64_t> in_flight = 0;
  std::atomic<std::uint64_t> held = 0;  // Counts those in flight that wait in the gateway.
  // The last time that a request waited while there was no usable worker.
  std::atomic<SteadyTime> lacked_workers_at = SteadyTime::min();
  std::atomic<std::uint64_t> publications = 0;  // Counts the trainers' loads that are under way.
  std::atomic<kinds::IdleState> idle_state = kinds::IdleState::kAwake;
  std::atomic<SteadyTime> idle_changed_at = SteadyTime::min();

  // Returns whether the operator has stopped the workers or is starting them, and they may come.
  [[nodiscard]] bool awaits_waking() const {
    const kinds::IdleState state = idle_state;
    return state != kinds::IdleState::kAwake && state != kinds::IdleState::kWakeFailed;
  }
};

class BaseWorkers : public std::enable_shared_from_this<BaseWorkers> {
 public:
  BaseWorkers(std::string_view name, Upstream upstream);

  [[nodiscard]] const std::string& name() const { return name_; }

  [[nodiscard]] const std::string& hash() const { return hash_; }

  // The other calls ignore a worker that was removed.
  [[nodiscard]] std::shared_ptr<Worker> add(WorkerPod pod);
  void remove(const Worker& worker);
  void set_terminating(const Worker& worker);
  void disconnect(const Worker& worker);
  [[nodiscard]] Result<> apply(const Worker& worker, const placement::HoldingsUpdate& update,
                               SteadyTime now);

  [[nodiscard]] std::size_t size() const { return size_; }

  [[nodiscard]] std::size_t usable() const;
  // Returns the worker with this Worker::response_tag, or null.
  [[nodiscard]] WorkerPtr find_response_tag(std::string_view tag) const;

  [[nodiscard]] BaseDemand& demand() { return demand_; }

  // All the engines' names for the base model, and their smallest context length or 0. Both outlast
  // the last worker that reported them.
  [[nodiscard]] std::vector<std::string> served_names() const;
  // These stand in for served_names() until a worker has reported its own.
  void presume_served_names(std::vector<std::string> names);

  [[nodiscard]] std::uint32_t max_model_len() const { return max_model_len_; }

  // Returns which parts of a prompt the engines ignore on `route`. It needs no lock, because
  // WorkerEngines::omissions() reads only an atomic.
  [[nodiscard]] engines::Omissions omissions(const inference::Route& route) const
      DYN_NO_THREAD_SAFETY_ANALYSIS {
    return decode_.engines.omissions(route);
  }

  // If some worker is usable but none would isolate the request, returns one of their engines.
  [[nodiscard]] std::optional<IsolationObstacle> isolation_obstacle(
      const SaltedRequest& request) const;

  struct WorkerState {
    bool is_usable;
    bool is_holder;             // it has loaded the model
    std::uint32_t batch_slots;  // 0 if unknown
    std::uint32_t active_adapters;
  };

  // `model` may be null. `visit` runs under the lock.
  void for_each_worker(const Model* model,
                       const std::function<void(const WorkerPtr&, WorkerState)>& visit) const;

  struct Keeper {
    WorkerPtr worker;
    bool is_available = false;  // it is usable, and not terminating
    bool keeps = false;         // the operator has loaded the version there
  };

  // Returns the workers that can take published versions. `version` may be null.
  [[nodiscard]] std::vector<Keeper> keepers(const placement::Version* version) const;

  struct ReplacedCopy {
    WorkerPtr worker;
    std::string name;
    placement::Version version;
  };

  // Returns FleetView::replaced_copies() for the workers that have versioned names.
  [[nodiscard]] std::vector<ReplacedCopy> replaced_copies() const;

  // When a request last failed at Dynamo's frontend, and was answered once it was pinned.
  [[nodiscard]] std::atomic<SteadyTime>& pin_helped_at() { return pin_helped_at_; }

  // When the pod of one of the workers was last deleted. A crash does not count.
  [[nodiscard]] std::atomic<SteadyTime>& worker_stopped_at() { return worker_stopped_at_; }

  // Returns the base model's fair queue, which is used only in front of Dynamo's frontend.
  [[nodiscard]] const std::shared_ptr<GatewayQueue>& queue() const { return queue_; }

  // Returns the queue of the requests for which the agents have had no memory.
  [[nodiscard]] const std::shared_ptr<GatewayQueue>& memory_queue() const { return memory_queue_; }

  // Expires old failures, and appends every worker.
  void review(SteadyTime now, std::vector<WorkerHealth>& all);

  // Chooses a worker and counts the request there in one step, so concurrent requests see each
  // other. On success, `request` is always set. `model` is null for the base model, and `clock`
  // must outlive the assignments.
  [[nodiscard]] std::expected<Assignments, Shortage> assign(const Model* model,
                                                            const WorkerQuery& query,
                                                            const Clock& clock);
  // These call the Balancer's functions of the same names. If the result has a `request`, the
  // caller
  // should move there.
  [[nodiscard]] Assignments relieve(Assignment& waiting, const Model* model,
                                    const WorkerQuery& query, Duration waited,
                                    std::span<const WorkerPtr> left);
  [[nodiscard]] Assignments reconsider(Assignment& waiting, const Model* model,
                                       const WorkerQuery& query);
  [[nodiscard]] LoadHints hints_for(const Model& model, const Worker& loader) const;
  // Returns the digest of the version's files, or "" until a worker has reported it.
  [[nodiscard]] std::string known_digest(const Model& model) const;

 private:
  friend class Assignment;
  friend struct FrontendPlanner;

  // The workers of one role.
  struct Pool {
    [[nodiscard]] bool has(const Worker& worker) const;
    [[nodiscard]] bool has_workers() const;
    [[nodiscard]] std::vector<WorkerId> ids_of(std::span<const WorkerPtr> some) const;
    [[nodiscard]] std::vector<WorkerId> excluded_by(const WorkerQuery& query) const;
    [[nodiscard]] std::optional<WorkerId> find_tag(std::string_view tag) const;

    FleetView fleet;
    Balancer balancer{fleet};
    std::vector<WorkerPtr> workers = {};  // The index is the ID; a removed worker is null.
    WorkerEngines engines = {};
  };

  [[nodiscard]] Pool& pool_of(const Worker& worker) DYN_REQUIRES(mutex_) {
    return worker.pod.role == Role::kPrefill ? prefill_ : decode_;
  }

  [[nodiscard]] Assignment unsent(Pool& pool, const WorkerRoute& route, const Clock& clock)
      DYN_REQUIRES(mutex_);
  [[nodiscard]] Assignments assignments_of(const Balancer::Relief& relief, const Wanted& wanted,
                                           const Clock& clock) DYN_REQUIRES(mutex_);
  void combine_engine_models() DYN_REQUIRES(mutex_);

  const std::string name_;
  const std::string hash_;
  std::atomic<std::size_t> size_ = 0;
  std::atomic<std::uint32_t> max_model_len_ = 0;
  BaseDemand demand_;
  std::atomic<SteadyTime> pin_helped_at_ = SteadyTime::min();
  std::atomic<SteadyTime> worker_stopped_at_ = SteadyTime::min();
  const std::shared_ptr<GatewayQueue> queue_ =
      std::make_shared<GatewayQueue>(GatewayQueue::Peer::kFrontend);
  const std::shared_ptr<GatewayQueue> memory_queue_ =
      std::make_shared<GatewayQueue>(GatewayQueue::Peer::kWorker);
  mutable Mutex mutex_;
  Pool decode_ DYN_GUARDED_BY(mutex_);
  Pool prefill_ DYN_GUARDED_BY(mutex_);
  RetryBudget retries_ DYN_GUARDED_BY(mutex_);
  // This is when the loads so far fit the frontend's budget.
  SteadyTime frontend_changes_paid_at_ DYN_GUARDED_BY(mutex_) = {};
  // This is when a request last found several generations.
  SteadyTime had_generations_at_ DYN_GUARDED_BY(mutex_) = SteadyTime::min();
  std::map<const Worker*, placement::EngineModels> engine_models_ DYN_GUARDED_BY(mutex_);
  std::vector<std::string> served_names_ DYN_GUARDED_BY(mutex_);
};

}  // namespace dynamod::gateway
