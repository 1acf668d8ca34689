// The attempt loop, which sends one request until an upstream answers it or a limit is reached.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/attempts/dispatcher.h"
#include "gateway/attempts/retry_policy.h"
#include "gateway/attempts/source_check.h"

namespace dynamod::gateway {

// Each thread holds at most this many requests, plus a reserve for tenants that have few. Requests
// that wait at an agent count against the agent's limits instead.
inline constexpr std::size_t kHeldRequestsMax = placement::kQueuedRequestsMax;

// Each round asks the Dispatcher for one attempt. After a failure, RetryPolicy decides whether
// another worker is tried. If no worker can take the request, it is held: it waits for a change in
// the router, up to the hold limit. If a worker has already answered with an error, the client gets
// that instead, unless RetryPolicy::waits_despite_error() is true. Time behind other requests or in
// an engine does not count towards the limit, and a dropped connection restarts it. If the agents
// have no memory for a request, it is sent again until the answer limit. It also waits that long
// while the operator wakes idle workers.
//
// A request is not held if waiting cannot help. That is the case if its model is scaled to zero
// (503), if it has failed and cannot be loaded on demand (502), if no engine isolates its tenant
// (403), or if the worker that stores its previous response cannot get the adapter (404, after
// half a second, because that worker may be replacing its copy).
//
// After a refusal for overload, one more worker is tried. If there is none or it also refuses, the
// client gets the refusal. A request waits in a GatewayQueue for at most the answer limit. It gets
// a 429 after that, and also if that queue or the room for held requests is full.
//
// The model is looked up again after each round, so the request follows a new version. If KeepAlive
// has sent a head for the old one, a new version ends the request instead. That head also turns a
// canary into a forced one. An unforced canary gets half of the hold limit, and falls back to the
// stable version if no worker can take it. It does not fall back at a RetryPolicy::Limit, after a
// refusal for overload, or if the saved error is from a kBroken attempt and none of its loads has
// failed or outlasted the hold.
//
// The client sees no byte of an upstream's answer before the loop ends, so a retry never repeats
// output.
class Attempts {
 public:
  // The arguments must outlive the object.
  Attempts(DispatchServices& services, Exchange& exchange, Dispatcher& dispatcher);

  // Returns the answer for the client. If no attempt succeeds, that is the most informative
  // upstream error (see ErrorRank), or else the gateway's own.
  [[nodiscard]] Task<Answer> run();

 private:
  [[nodiscard]] bool may_attempt();
  [[nodiscard]] std::size_t& held_count() const;
  [[nodiscard]] bool has_room_to_hold() const;
  // Returns true once Shortage::kStranded has lasted too long to be a copy's replacement in place.
  [[nodiscard]] bool stays_stranded(Shortage shortage);
  [[nodiscard]] WorkerQuery next_query() const;
  [[nodiscard]] SteadyTime hold_end() const;

  // Returns true if the target is a canary that was not forced.
  [[nodiscard]] bool may_fall_back() const {
    return exchange_.target.choice == VersionChoice::kCanary;
  }

  [[nodiscard]] Answer accept(Attempt attempt);
  void extend_hold(const AttemptOrShortage& attempt, SteadyTime began);
  void note_failure(Attempt attempt);
  void extend_hold_for_waking();
  [[nodiscard]] ApiError hold_error() const;
  [[nodiscard]] bool is_refused_for_overload() const;
  void forget_overload();
  [[nodiscard]] Answer give_up();
  // Returns the saved error of an earlier attempt if there is one, and otherwise `own`.
  [[nodiscard]] Answer error_or(const ApiError& own);

  // These return the answer that ends the request, or nothing if it goes on.
  [[nodiscard]] Task<std::optional<Answer>> on_shortage(Shortage shortage);
  [[nodiscard]] Task<std::optional<Answer>> wait_for_turn();
  [[nodiscard]] Task<std::optional<Answer>> wait_for_memory();
  [[nodiscard]] Task<std::optional<Answer>> pause(bool has_failed);
  [[nodiscard]] std::optional<Answer> refresh_target();

  DispatchServices& services_;
  Exchange& exchange_;
  Dispatcher& dispatcher_;
  RetryPolicy policy_;
  SourceCheck source_;
  SteadyTime began_at_;
  SteadyTime deadline_;
  Duration pause_;
  std::optional<SteadyTime> stranded_since_;
  Duration queued_ = {};       // The request has waited this long for its turn.
  bool lacks_memory_ = false;  // An agent has had no memory for it since the last pause.
  // The next attempt avoids these workers. The first `spent_` have answered with an error, and stay
  // excluded until the version changes. The others are tried again after a pause. A worker that
  // refused for overload is also tried again, after a pause or another kind of failure.
  std::vector<WorkerPtr> tried_;
  std::size_t spent_ = 0;
  std::vector<WorkerPtr> overloaded_;
  // These failed attempts count against their workers only if another worker answers the request.
  std::vector<Assignment> unjudged_;
  std::optional<Answer> error_;
  // error_ came from an attempt with this result.
  AttemptResult error_result_ = AttemptResult::kUnsent;
  std::string cause_;  // It describes the last failure.
};

}  // namespace dynamod::gateway
