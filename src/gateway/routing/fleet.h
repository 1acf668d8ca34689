// One gateway's view of the workers of a base model: what their agents have reported, combined
// with the requests that this gateway has in flight. It does no I/O and takes no lock.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "base/system/clock.h"
#include "gateway/routing/affinity_index.h"
#include "gateway/routing/work_estimates.h"
#include "gateway/routing/worker_filter.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/choice.h"
#include "protocol/placement/holdings.h"

namespace dynamod::gateway {

// Far more than an engine holds; it bounds what one faulty agent can cost.
inline constexpr std::size_t kCopiesPerWorkerMax = 20'000;

// A request with fewer streams waiting ahead of it may be in its prefill, and is never moved.
inline constexpr std::size_t kBacklogMin = 4;

enum class Holders : std::uint8_t { kAny, kLoadedOnly };

struct Wanted {
  [[nodiscard]] static Wanted base_model();

  const placement::Version& version;  // without a UID for the base model
  std::string_view name;
  placement::Demand demand = {};
  Holders holders = Holders::kAny;  // kLoadedOnly adds no copy
  bool needs_terms = false;         // only workers with kCanEnforceTerms may answer
  const placement::Prompt* prompt = nullptr;
  bool is_movable = false;  // its first bytes are its first token, so until then nothing is lost
};

struct Constraints {
  std::vector<WorkerId> excluded = {};
  std::optional<WorkerId> only = std::nullopt;  // whatever its standing
  Preferences preferences = {};
  SteadyTime now = {};
};

class Fleet {
  struct HeldVersion;

 public:
  // A request that counts as in flight until it is passed to finish().
  struct Route {
    WorkerId worker = 0;
    bool adds_copy = false;
    bool is_loading = false;      // also true if it adds a copy
    HeldVersion* held = nullptr;  // null for the base model
    Visit visit = {};
    // The caller should pass it to open_copy() at once, and have that worker load the version.
    std::optional<WorkerId> background_copy = std::nullopt;
    bool is_background = false;
    QueuedWork work = {};
    std::uint64_t ticket = 0;  // orders the movable requests of a worker; 0 for others
    bool is_backlog = false;   // reconsider() may move it
    std::uint64_t first_tokens_seen = 0;
    std::uint32_t progress_seen = 0;  // by how many calls of reconsider()
  };

  struct Relief {
    std::optional<Route> move = std::nullopt;  // it is open, and has a loaded copy
    std::optional<WorkerId> background_copy = std::nullopt;
  };

  // A worker is used only if its snapshot lists `capability`. It gets new copies only if it also
  // lists kCanLoadOnDemand.
  explicit Fleet(std::string_view capability = placement::kCanCarry) : capability_(capability) {}

  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;

  // The worker gets no request before its first snapshot.
  [[nodiscard]] WorkerId add_worker(std::string_view pod_uid);
  // From now on it gets only the requests that no other worker is ready to answer.
  void set_terminating(WorkerId id);
  // Its open routes must still be finished.
  void remove_worker(WorkerId id);

  // Error kBadRequest if the update does not follow the previous one, and kTooLarge beyond
  // kCopiesPerWorkerMax. The worker is then disconnected.
  [[nodiscard]] Result<> apply(WorkerId id, const placement::HoldingsUpdate& update,
                               SteadyTime now = {});
  // The worker gets no request until its next snapshot.
  void disconnect(WorkerId id);

  // Returns nothing if no worker within the constraints can answer. A copy that a route adds counts
  // as loading at once, so that a burst causes one load.
  [[nodiscard]] std::optional<Route> route(const Wanted& wanted, Constraints constraints = {});
  // A route without a request. If its result is not final, further background copies pause.
  [[nodiscard]] Route open_copy(const Wanted& wanted, WorkerId id, SteadyTime now);
  // For a request that is still waiting for its first token; call it a few times a second. Nothing
  // moves from a worker that starts no requests, so one that hangs an engine reaches no other.
  [[nodiscard]] Relief reconsider(Route& route, const Wanted& wanted, Constraints constraints);
  void note_first_token(const Route& route);
  // The worker has answered from the route's copy, perhaps before reporting it as loaded.
  void confirm(const Route& route, SteadyTime now);
  // After a result that is not final, a copy that the worker has not reported is taken not to
  // exist. If needs_verdict(result), judge() must follow, unless the worker is removed first.
  void finish(const Route& route, AttemptResult result = AttemptResult::kInconclusive,
              SteadyTime now = {});
  void judge(const Visit& visit, AttemptResult result, Verdict verdict, SteadyTime now);

  struct Peers {
    std::vector<WorkerId> workers = {};
    std::string digest = {};  // "" until one of them has reported it
  };

  // The workers from which `loader` could copy the version's files: those that have loaded it, then
  // those that began to load it before `loader` did.
  [[nodiscard]] Peers peers_for(const placement::Version& version,
                                std::optional<WorkerId> loader) const;

  // Call about once a second.
  void expire_history(SteadyTime now) { health_.expire(ejected_max(), now); }

  // A worker that is starting, paused or terminating is not sick.
  [[nodiscard]] std::optional<Sickness> sickness(WorkerId id, SteadyTime now) const;

  // The number of workers that can take a request.
  [[nodiscard]] std::size_t usable_workers() const { return usable_workers_; }

  // As the choice sees the workers, indexed by id.
  [[nodiscard]] std::span<const placement::WorkerLoad> loads() const { return loads_; }

  // For a router that knows adapters only by name: the workers on which it would find other weights
  // under `name`. These hold another model's copy, or another version that demand has loaded.
  // Disconnected workers count with their last report.
  [[nodiscard]] std::vector<WorkerId> conflicts(const placement::Version& version,
                                                std::string_view name) const;
  // Where requests bypass the agents: the holders that could evict the route's version. Returns
  // them once in each `interval`, and otherwise none.
  [[nodiscard]] std::vector<WorkerId> take_use_reports(const Route& route, SteadyTime now,
                                                       Duration interval);

 private:
  struct HeldCopy {
    WorkerId worker = 0;
    placement::CopyState state = placement::CopyState::kGone;  // kGone: only `own` keeps it here
    bool is_kept = false;
    bool is_canary = false;
    bool is_outdated = false;  // see mark_outdated()
    // Above 0 for a copy that this gateway asked for and the agent has not reported. It is
    // forgotten after this many more updates without a request.
    std::uint8_t updates_left = 0;
    std::uint32_t reported = 0;  // the agent's count of requests
    std::uint32_t others = 0;    // of those, the ones from other gateways and clients
    std::uint32_t own = 0;
    std::size_t content = 0;  // a hash of its digest; 0 if the agent reports none
  };

  struct HeldVersion {
    placement::Version version;
    std::string name;
    std::vector<HeldCopy> copies = {};
    SteadyTime next_use_report = SteadyTime::min();
    std::string content = {};  // as last reported
    SteadyTime copies_from = SteadyTime::min();
  };

  enum class Phase : std::uint8_t { kDisconnected, kConnected, kRemoved };

  struct WorkerState {
    Phase phase = Phase::kDisconnected;
    std::string epoch = {};
    std::uint64_t sequence = 0;
    bool is_ready = false;
    bool is_draining = false;     // says the agent
    bool is_terminating = false;  // says the pod
    bool is_capable = false;
    bool enforces_terms = false;
    bool takes_loads = false;
    bool offers_files = false;
    placement::EngineProgress progress = placement::EngineProgress::kNormal;
    bool is_usable = false;  // follows from the phase, is_ready, is_capable and the progress
    bool was_usable = false;
    bool is_hidden = false;  // during one choice
    std::uint32_t others = 0;
    std::uint32_t own = 0;
    std::unordered_set<HeldVersion*> held = {};
    std::unordered_set<HeldVersion*> active = {};  // with reported requests, or unreported
    std::vector<std::uint64_t> waiting = {};       // the tickets without a first token, ascending
    std::uint64_t first_tokens = 0;
  };

  class Exclusion;

  [[nodiscard]] std::size_t ejected_max() const { return usable_workers_ / 2; }

  // The choice: fleet_choice.cc. look_up() comes first, and the routes are not open yet.
  void look_up(const Wanted& wanted, SteadyTime now);
  void mark_outdated(const placement::Version& wanted);
  [[nodiscard]] WorkerFilter filter_for(const Wanted& wanted, Constraints& constraints) const;
  [[nodiscard]] std::vector<WorkerId> available_holders() const;
  [[nodiscard]] std::optional<WorkerId> leaving_holder() const;
  [[nodiscard]] std::optional<Route> choose_for_backlog(const Route& route,
                                                        const WorkerFilter& filter);
  [[nodiscard]] std::optional<Route> choose_by_standing(
      const WorkerFilter& filter, std::span<const FleetHealth::Assessment> assessments,
      const Preferences& preferences);
  [[nodiscard]] std::optional<Route> choose_with_files(WorkerFilter filter);
  [[nodiscard]] std::optional<Route> choose(const WorkerFilter& filter);
  [[nodiscard]] Route begin(Route route, const Wanted& wanted);

  [[nodiscard]] Route open(Route route);
  void stop_waiting(const Route& route);
  void apply_copy(WorkerId id, const placement::Copy& copy);
  void recount_active(WorkerId id);
  void drop_copies(WorkerId id);
  template <class Change>
  void change_copy(WorkerId id, HeldVersion& held, Change change);
  [[nodiscard]] HeldVersion& find_or_add(const placement::Version& version, std::string_view name);
  void erase(const HeldVersion& held);
  void refresh(WorkerId id);

  std::string capability_;
  std::vector<WorkerState> workers_;
  std::vector<placement::WorkerLoad> loads_;                         // parallel to workers_
  std::unordered_multimap<std::string, HeldVersion> versions_;       // by the model's UID
  std::unordered_multimap<std::string_view, HeldVersion*> by_name_;  // keys point into the values
  FleetHealth health_;
  AffinityIndex index_;
  WorkEstimates estimates_{loads_};
  std::uint64_t last_ticket_ = 0;
  std::size_t usable_workers_ = 0;
  std::size_t base_turn_ = 0;
  // Of the last look_up(). The vectors are parallel to workers_.
  placement::Demand demand_;
  std::vector<placement::Affinity> affinities_;
  std::vector<HeldVersion*> held_versions_;  // set for the holders of an adapter
};

}  // namespace dynamod::gateway
