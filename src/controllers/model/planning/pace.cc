// Why a call has to wait. The rules run in order, and each sees only the loads that are still due.
// To add a reason, add a Blocker, its rule here, and its text in status/endpoint_status.cc.
#include <algorithm>
#include <utility>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/peers.h"
#include "controllers/model/state/loaded_content.h"
#include "controllers/model/state/witness.h"
#include "protocol/lora/source_uri.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::ptrdiff_t kRolloutDivisor = 4;  // 25 % of the endpoints at a time, at least one
// Others wait this long for a worker's load, because the worker may hang in it.
constexpr Duration kLoadWaitLimit = std::chrono::minutes(5);
// The pause before repeating a load that the agent confirmed, but then reported with other terms.
constexpr Duration kContradictionPause = std::chrono::seconds(30);
// A stock worker must unload the last good version to try the new one again, which fails requests.
// So it waits this long, doubled after each failure.
constexpr Duration kDisruptiveRetryFirst = std::chrono::minutes(5);
constexpr Duration kDisruptiveRetryMax = std::chrono::minutes(30);

class Pacer {
 public:
  Pacer(const ModelWorld& world, const Goal& goal, bool is_rolling_out,
        std::span<EndpointPlan> endpoints, PlanTime now)
      : world_(world), goal_(goal), is_rolling_out_(is_rolling_out), all_(endpoints), now_(now) {}

  void run() {
    const SteadyTime success = world_.history.last_good ? last_success() : SteadyTime::min();
    for (EndpointPlan& one : all_) {
      for (CopyPlan& copy : one.former) pace_removal_or_restore(copy);
      pace_removal_or_restore(one);
      if (one.desired == Desired::kWanted && one.step() != Step::kNone) pace_load(one, success);
      if (one.failed_fallback != nullptr) wake_at(one.recheck_at, one.failed_fallback->retry_at);
    }
    if (goal_.mode != Mode::kActive) return;
    await_handovers(world_, goal_, all_, now_);
    if (updates_at_once()) {
      for (EndpointPlan& one : all_) {
        if (one.due() != Step::kNone)
          wake_at(one.recheck_at, now_.steady + std::chrono::seconds(1));
      }
      return;
    }
    if (std::ranges::count(all_, Step::kReload, &CopyPlan::due) > 0) limit_rollout();
    stagger_first_copy();
  }

 private:
  // Workers have read a published version already, and its load leaves the old one serving. An old
  // copy that is evicted stays away unless requests can load it. So roles and graphs that depend on
  // kept copies are paced as usual, which leaves them a version in common.
  [[nodiscard]] bool updates_at_once() const {
    const auto& placement = world_.placement;
    return is_published(*world_.model) && placement && placement->replaces_in_place &&
           (is_on_demand(*world_.model) || placement->groups.size() <= 1);
  }

  // Returns when the endpoint entered the state that `is_in_state` tests, according to the stored
  // status. Returns the current time if the status does not show that state.
  [[nodiscard]] SteadyTime since(const CopyPlan& copy, const auto& is_in_state) const {
    const kinds::ModelEndpoint* seen = find_seen(world_.status(), copy.worker);
    const bool is_recorded = seen != nullptr && is_in_state(*seen) && seen->since;
    return is_recorded ? now_.steady - (now_.wall - *seen->since) : now_.steady;
  }

  // When a worker last loaded the new source, which is a reason to try again on the others.
  [[nodiscard]] SteadyTime last_success() const {
    SteadyTime last = SteadyTime::min();
    for (const EndpointPlan& one : all_) {
      if (one.has_wanted_version() && one.worker.pod_ready)
        last = std::max(last, since(one, [](const auto& seen) { return seen.ready; }));
    }
    return last;
  }

  void pace_removal_or_restore(CopyPlan& copy) const {
    if (copy.desired == Desired::kNothing) pace_unload(copy, now_.steady);
    if (copy.desired != Desired::kLastGood) return;
    // Only an agent's copy is replaced while it is listed, and the agent reports its source itself.
    if (copy.adapter.listed) return;
    // The status must first stop claiming the wanted source here: a restarted operator trusts it.
    const kinds::ModelEndpoint* seen = find_seen(world_.status(), copy.worker);
    const bool may_load = seen == nullptr
                              ? !world_.placement || admits_load(world_.status(), copy.worker)
                              : seen->container_id != copy.worker.container_id ||
                                    seen->source != lora::source_text(goal_.versions.wanted.uri);
    if (!may_load) copy.blocker = Blocker::kStatusWrite;
  }

  // Returns the earliest time of the next attempt, or nothing if no backoff applies. `success` is
  // when a worker last loaded the new source.
  [[nodiscard]] std::optional<SteadyTime> retry_at(const EndpointPlan& one,
                                                   SteadyTime success) const {
    const auto& failed = one.adapter.failed;
    if (one.step() == Step::kAmend) return failed ? std::optional(failed->retry_at) : std::nullopt;
    if (world_.history.last_good && one.has_failed() && one.step() == Step::kReload &&
        retry_is_disruptive(one.adapter)) {
      const Duration wait =
          backoff(kDisruptiveRetryFirst, failed->attempts - 1, kDisruptiveRetryMax);
      return success > failed->at ? failed->retry_at : failed->at + wait;
    }
    if (goal_.handles_request) return std::nullopt;
    if (one.state == CopyState::kContradicted) return one.adapter.called_at + kContradictionPause;
    return one.last_failed == nullptr ? std::nullopt : std::optional(one.last_failed->retry_at);
  }

  // Whether a restarted operator would expect a load here. During a rollout it doubts every copy,
  // but for a placed model it examines only the pods in the status.
  [[nodiscard]] bool is_recorded(const WorkerView& worker) const {
    const bool is_examined = !world_.placement || find_seen(world_.status(), worker) != nullptr;
    return (is_rolling_out_ && is_examined) || admits_load(world_.status(), worker);
  }

  void pace_load(EndpointPlan& one, SteadyTime success) const {
    const bool amends = one.step() == Step::kAmend;
    if (goal_.mode == Mode::kHalted) {
      one.blocker = Blocker::kHalted;
    } else if (goal_.versions.is_unresolved()) {
      one.blocker = Blocker::kUnresolved;
    } else if (amends && is_rolling_out_ &&
               !is_mislabelled(goal_.versions.wanted, one.worker, one.adapter)) {
      one.blocker = Blocker::kRollout;
    } else if (!amends && !is_recorded(one.worker)) {
      one.blocker = Blocker::kStatusWrite;
    } else if (const auto retry = retry_at(one, success); retry > now_.steady) {
      one.blocker = Blocker::kBackoff;
      wake_at(one.recheck_at, retry);
    }
  }

  // Returns the time until which reloads wait for loads on empty workers, or nothing if there are
  // no such loads. Those go first because they try the new version without risking a serving copy.
  [[nodiscard]] std::optional<SteadyTime> first_loads_end() const {
    std::optional<SteadyTime> end;
    for (const EndpointPlan& one : all_) {
      const bool is_first =
          one.step() == Step::kLoad && (one.last_failed == nullptr || goal_.handles_request);
      if (!one.is_in_rollout() || !(is_first || one.adapter.runs(Operation::Kind::kLoad))) continue;
      const SteadyTime limit = kLoadWaitLimit + since(one, [](const auto& seen) {
                                 return seen.reason == to_string(lora::EndpointReason::kLoading);
                               });
      if (limit > now_.steady) wake_at(end, limit);
    }
    return end;
  }

  // Limits how many workers reload at once, so that a bad version cannot replace every copy. A
  // failure pauses the rollout. Retries continue outside the budget, unless they disrupt requests.
  void limit_rollout() {
    std::ptrdiff_t in_progress = 0;
    bool is_paused = false;
    bool starts_load = false;
    for (const EndpointPlan& one : all_) {
      starts_load |= one.due() == Step::kLoad || one.due() == Step::kRestore ||
                     std::ranges::count(one.former, Step::kRestore, &CopyPlan::due) > 0;
      if (!one.is_in_rollout()) continue;
      is_paused |= one.has_failed();
      const AdapterView& adapter = one.adapter;
      if (adapter.runs(Operation::Kind::kReload) || (!adapter.running && adapter.unload_may_run))
        ++in_progress;
    }
    const bool has_one_spare = world_.placement && !world_.placement->replaces_in_place;
    const auto total = std::ranges::count_if(all_, &EndpointPlan::is_in_rollout);
    const auto budget = std::max<std::ptrdiff_t>(1, has_one_spare ? 1 : total / kRolloutDivisor);
    const std::optional<SteadyTime> loads_end = first_loads_end();
    for (EndpointPlan& one : all_) {
      if (one.due() != Step::kReload || one.adapter.unload_may_run)
        continue;  // A reload that has begun goes on.
      const bool waits = one.has_failed() ? retry_is_disruptive(one.adapter) &&
                                                (loads_end || in_progress > 0 || starts_load)
                                          : is_paused || loads_end || in_progress >= budget;
      if (waits) {
        one.blocker = Blocker::kRollout;
        wake_at(one.recheck_at, loads_end);
      } else {
        ++in_progress;
      }
    }
  }

  // While no agent has the wanted version, only one of those that can copy from each other reads
  // the source. A failure ends the wait, because other workers may have the files in their caches.
  void stagger_first_copy() {
    const ModelVersion& wanted = goal_.versions.wanted;
    const auto can_copy = [](const CopyPlan& copy) {
      const WorkerView& worker = copy.worker;
      return worker.traits.has_agent && !worker.traits.is_sick && worker.is_reachable();
    };
    const auto can_wait = [&](const CopyPlan& copy) {
      return can_copy(copy) && (copy.due() == Step::kLoad || copy.due() == Step::kReload);
    };
    if (std::ranges::none_of(all_, can_wait) || wanted.uri.starts_with("file:") ||
        std::ranges::any_of(all_, &EndpointPlan::has_failed) ||
        !holders_of(world_, wanted).agents.empty())
      return;
    std::optional<SteadyTime> end;
    std::pair<std::uint64_t, const EndpointPlan*> first;
    const std::uint64_t key = placement::rendezvous_key(world_.name());
    for (const EndpointPlan& one : all_) {
      const auto& running = one.adapter.running;
      if (can_copy(one) && running && !running->falls_back && !running->amends &&
          running->source == wanted.source)
        wake_at(end, kLoadWaitLimit + since(one, [](const auto& seen) { return !seen.ready; }));
      if (can_wait(one))
        first = std::max(first, {placement::rendezvous_score(key, one.worker.key), &one});
    }
    if (end && *end <= now_.steady) return;
    for (EndpointPlan& one : all_) {
      if (!can_wait(one) || (!end && &one == first.second)) continue;
      one.blocker = Blocker::kFirstCopy;
      wake_at(one.recheck_at, end);
    }
  }

  const ModelWorld& world_;
  const Goal& goal_;
  bool is_rolling_out_;
  std::span<EndpointPlan> all_;
  PlanTime now_;
};

}  // namespace

void pace(const ModelWorld& world, const Goal& goal, bool is_rolling_out,
          std::span<EndpointPlan> endpoints, PlanTime now) {
  Pacer(world, goal, is_rolling_out, endpoints, now).run();
}

}  // namespace dynamod::controllers::model
