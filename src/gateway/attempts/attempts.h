// The attempt loop: takes one request to an upstream that answers it, within the limits of
// retry_policy.h and the hold limit.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/attempts/dispatcher.h"
#include "gateway/attempts/retry_policy.h"

namespace dynamod::gateway {

// For each thread. Requests that an agent holds count against its queue instead.
inline constexpr std::size_t kHeldRequestsMax = 1024;

class Attempts {
 public:
  // All outlive it.
  Attempts(DispatchServices& services, Exchange& exchange, Dispatcher& dispatcher);

  // Failures are answers too.
  [[nodiscard]] Task<Answer> run();

 private:
  [[nodiscard]] bool may_attempt() const;
  [[nodiscard]] bool has_room_to_hold() const;
  [[nodiscard]] bool stays_stranded(Shortage shortage);
  [[nodiscard]] WorkerQuery next_query() const;
  [[nodiscard]] SteadyTime hold_end() const;

  // Whether the target is a canary that the client did not ask for.
  [[nodiscard]] bool may_fall_back() const {
    return exchange_.target.choice == VersionChoice::kCanary;
  }

  [[nodiscard]] Answer accept(Attempt attempt);
  void extend_hold(const Attempt& failed, SteadyTime began);
  void note_failure(Attempt attempt);
  [[nodiscard]] bool is_refused_for_overload() const;
  void forget_overload();
  [[nodiscard]] Answer give_up();
  // The error of an attempt if there is one, else `own`.
  [[nodiscard]] Answer error_or(const ApiError& own);

  // These return the answer that ends the request, or nothing if it goes on.
  [[nodiscard]] Task<std::optional<Answer>> on_shortage(Shortage shortage);
  [[nodiscard]] Task<std::optional<Answer>> wait_for_turn();
  [[nodiscard]] Task<std::optional<Answer>> pause(bool has_failed);
  [[nodiscard]] std::optional<Answer> refresh_target();

  DispatchServices& services_;
  Exchange& exchange_;
  Dispatcher& dispatcher_;
  RetryPolicy policy_;
  SteadyTime deadline_;
  Duration pause_;
  std::optional<SteadyTime> stranded_since_;
  // The first `spent_` have answered with an error. The others are tried again after a pause.
  std::vector<WorkerPtr> tried_;
  std::size_t spent_ = 0;
  std::vector<WorkerPtr> overloaded_;  // They have just refused it for overload.
  std::vector<Assignment> unjudged_;
  std::optional<Answer> error_;
  AttemptResult error_result_ = AttemptResult::kUnsent;  // of error_
  std::string cause_;                                    // of the last failure
};

}  // namespace dynamod::gateway
