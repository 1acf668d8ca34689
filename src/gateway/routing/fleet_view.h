// One gateway's view of the workers of a base model: what their agents have reported, combined
// with the requests that this gateway has in flight. It chooses nothing, does no I/O and takes no
// lock.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "gateway/routing/affinity_index.h"
#include "gateway/routing/worker_route.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::gateway {

// Far more than an engine holds; it bounds what one faulty agent can cost.
inline constexpr std::size_t kCopiesPerWorkerMax = 20'000;

// Tracks the streams that wait for their first token on one worker, and so could still move.
struct Backlog {
  std::vector<std::uint64_t> tickets = {};  // Identifies those streams, in ascending order.
  std::uint64_t first_tokens = 0;
};

// An agent's counts include this gateway's requests. Each update therefore yields the requests of
// others, as its count minus ours at that moment, and the load is that plus our current count. The
// view may be stale. That can cost a retry, but the agent checks the version of each request.
class FleetView {
 public:
  // A worker is used only if its snapshot lists `capability`.
  explicit FleetView(std::string_view capability = placement::kCanCarry)
      : capability_(capability) {}

  FleetView(const FleetView&) = delete;
  FleetView& operator=(const FleetView&) = delete;

  // The worker gets no request before its first snapshot.
  [[nodiscard]] WorkerId add_worker(std::string_view pod_uid);
  // From now on the worker gets only the requests that no other is ready to answer.
  void set_terminating(WorkerId id);
  // The caller must still finish the worker's open routes.
  void remove_worker(WorkerId id);

  // Applies a snapshot or a change from the agent's holdings stream. Fails with kBadRequest if it
  // does not follow the previous update, and with kTooLarge beyond kCopiesPerWorkerMax. The worker
  // is then disconnected.
  [[nodiscard]] Result<> apply(WorkerId id, const placement::HoldingsUpdate& update,
                               SteadyTime now = {});
  // The worker gets no request until its next snapshot.
  void disconnect(WorkerId id);

  // Returns every worker as this request finds it. The next call overwrites the result.
  [[nodiscard]] std::span<const Candidate> candidates(const Wanted& wanted,
                                                      const Constraints& constraints);

  // Counts a request that will occupy the engine for `work`. A copy that it adds counts as loading
  // at once, so that a burst causes one load.
  [[nodiscard]] WorkerRoute open(WorkerRoute route, const Wanted& wanted, Duration work,
                                 SteadyTime now);
  // Opens a route for a background load, for which no request waits. If it finishes with a failure,
  // further background copies pause for the worker and for the model.
  [[nodiscard]] WorkerRoute open_copy(const Wanted& wanted, WorkerId id, SteadyTime now);
  void note_first_token(const WorkerRoute& route);
  // Counts the request as waiting for its turn, until leave_queue() or finish(). Returns about how
  // many wait before it, taking other gateways' requests to be spread evenly among this one's.
  [[nodiscard]] std::size_t place_in_queue(WorkerRoute& route);
  void leave_queue(const WorkerRoute& route);
  // The worker has answered from the route's copy, perhaps before reporting it as loaded.
  void confirm(const WorkerRoute& route, SteadyTime now);
  // Stops counting the route, and passes its result to FleetHealth. After a result that is not
  // final, a copy that the worker has not reported is taken not to exist. If needs_verdict(result),
  // judge() must follow, unless the worker is removed first.
  void finish(const WorkerRoute& route, AttemptResult result = AttemptResult::kInconclusive,
              SteadyTime now = {});
  void judge(const Visit& visit, AttemptResult result, Verdict verdict, SteadyTime now);

  // Call about once a second.
  void expire_history(SteadyTime now) { health_.expire(ejected_max(), now); }

  struct Peers {
    std::vector<WorkerId> workers = {};
    std::string digest = {};  // "" until one of them has reported it
  };

  // Returns the workers from which `loader` could copy the version's files: those that have loaded
  // it, then those that began to load it before `loader` did.
  [[nodiscard]] Peers peers_for(const placement::Version& version,
                                std::optional<WorkerId> loader) const;
  enum class Copies : std::uint8_t { kAny, kKept };
  // Returns, for each WorkerId, whether the worker has loaded such a copy of the version.
  [[nodiscard]] std::vector<bool> loaded_on(const placement::Version& version,
                                            Copies copies = Copies::kAny) const;

  struct ReplacedCopy {
    WorkerId worker;
    const HeldVersion* held;
  };

  // Returns the loaded spare copies whose worker keeps another version of the same model.
  [[nodiscard]] std::vector<ReplacedCopy> replaced_copies() const;

  // Returns why the worker is unhealthy, or nothing. Starting, pausing and terminating do not
  // count.
  [[nodiscard]] std::optional<Sickness> sickness(WorkerId id, SteadyTime now) const;

  // Returns true if some worker has stopped being usable, or may be failing the version's requests.
  [[nodiscard]] bool has_doubts(const placement::Version& version) const;

  [[nodiscard]] std::size_t usable_workers() const { return usable_workers_; }

  // Returns when a restarted agent will unload the spare copies in its engine. It does not know
  // which models they belong to, so it cannot report them.
  [[nodiscard]] SteadyTime unreported_unloads_at() const { return unreported_unloads_at_; }

  // Every WorkerId is below this number.
  [[nodiscard]] std::size_t size() const { return workers_.size(); }

  [[nodiscard]] const WorkerLoad& load(WorkerId id) const { return candidates_[id].load; }

  [[nodiscard]] const Backlog& backlog(WorkerId id) const { return workers_[id].backlog; }

  // These two lookups include the last report of disconnected workers.
  [[nodiscard]] auto versions_of(const std::string& uid) const {
    return entries_of(versions_, uid);
  }

  [[nodiscard]] auto versions_named(std::string_view name) const {
    return entries_of(by_name_, name);
  }

 private:
  enum class Phase : std::uint8_t { kDisconnected, kConnected, kRemoved };

  struct WorkerState {
    Phase phase = Phase::kDisconnected;
    std::string epoch = {};
    std::uint64_t sequence = 0;
    bool is_ready = false;
    bool is_draining = false;     // The agent reports this.
    bool is_terminating = false;  // The pod shows this.
    bool is_capable = false;
    placement::EngineProgress progress = placement::EngineProgress::kNormal;
    bool was_usable = false;
    std::uint32_t own = 0;  // the requests of this gateway
    std::unordered_set<HeldVersion*> held = {};
    // The agent has reported requests for these copies, or has not yet reported them at all.
    std::unordered_set<HeldVersion*> active = {};
    Backlog backlog = {};
    bool reports_queue = false;
    std::vector<std::uint64_t> queued = {};  // These are values of WorkerRoute::order, ascending.
  };

  [[nodiscard]] std::size_t ejected_max() const { return usable_workers_ / 2; }

  [[nodiscard]] WorkerRoute count(const WorkerRoute& route);
  void stop_waiting(const WorkerRoute& route);
  void apply_copy(WorkerId id, const placement::Copy& copy, SteadyTime now);
  void recount_active(WorkerId id);
  void drop_copies(WorkerId id);
  template <class Change>
  void change_copy(WorkerId id, HeldVersion& held, Change change);
  [[nodiscard]] HeldVersion& find_or_add(const placement::Version& version, std::string_view name);
  void erase(const HeldVersion& held);
  void update_availability(WorkerId id);

  std::string capability_;
  std::vector<WorkerState> workers_;
  // These are parallel to workers_. Their loads are always current, so a choice copies none.
  std::vector<Candidate> candidates_;
  HeldVersions versions_;
  std::unordered_multimap<std::string_view, HeldVersion*> by_name_;  // keys point into the values
  FleetHealth health_;
  AffinityIndex index_;
  WorkEstimates estimates_{candidates_};
  std::uint64_t last_ticket_ = 0;
  std::size_t usable_workers_ = 0;
  SteadyTime unreported_unloads_at_ = SteadyTime::min();
};

}  // namespace dynamod::gateway
