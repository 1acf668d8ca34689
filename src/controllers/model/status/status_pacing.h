// Limits the bytes that large statuses write to etcd, which stores the whole object for each write.
// Changes of a few endpoints are merged while the workers keep changing, and written once they
// stop. Pure: the caller passes the time.
//
// A premature report is never due and has no events. A report is premature while an answer is
// expected soon: a worker's first list (unless the model has no status yet), a resolve, a trial
// load, or what a provisional placement waits for.
//
// Any other status is paced once it is due. It is due at once if a call or a user's request waits
// for it, or if the generation, the routing, or a condition's status or reason changes. Mere
// progress waits for the controller's status_period. That includes a new message, one more ready
// endpoint (also the first), and a change of CanaryReady or Reconciling that has no event. A first
// status that lacks only loads waits 100 ms, because they may end by then. The budgets never delay
// a status that a call waits for, or the first Ready status of a generation.
//
// A newer status replaces one that waits, so a short state may never be stored. Pacing saves
// nothing if pods restart more than 20 s apart, because each restart then writes every status.
#pragma once

#include <cstddef>
#include <optional>

#include "base/system/clock.h"
#include "controllers/model/state/witness.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

struct ByteRate {
  std::size_t bytes_per_second = 0;
  std::size_t burst_bytes = 0;
};

// The rates are shared by all models.
struct StatusPacingOptions {
  // The rate while endpoints keep changing. The burst lets one model on 200 workers write 30 times.
  ByteRate changing = {.bytes_per_second = 20 << 10, .burst_bytes = 2 << 20};
  // The rate for models whose endpoints have not changed for `quiet_period`.
  ByteRate quiet = {.bytes_per_second = 512 << 10, .burst_bytes = 512 << 10};
  Duration quiet_period = std::chrono::seconds(20);
  // The rate for conditions that an outage changes on many models: about 50 OnDemand models a
  // second.
  ByteRate health = {.bytes_per_second = 100'000, .burst_bytes = 200'000};
};

// Whether gateways send the same requests to the same canary version.
[[nodiscard]] bool routes_alike(const std::optional<kinds::CanaryStatus>& a,
                                const std::optional<kinds::CanaryStatus>& b);

// Whether the two differ in a condition that an outage changes on many models at once.
[[nodiscard]] bool changes_health(const kinds::DynamoModelStatus& stored,
                                  const kinds::DynamoModelStatus& next);

// Returns whether the change from the stored status to `next` may wait for the budget. It may if
// `next` has at least kLargeStatusEndpoints, and the number of ready ones changes by less than a
// quarter of the total. It may not during a deletion, or if the generation, the accepted version,
// the canary's routing or the handled reconcile request changes. Conditions must keep their status
// and reason, except for a change between two reasons that both mean that the model serves.
[[nodiscard]] bool is_paced(const kinds::DynamoModel& model, const kinds::DynamoModelStatus& next);

// The approximate size of an object with this status.
[[nodiscard]] std::size_t stored_bytes(const kinds::DynamoModelStatus& status);

// A token bucket that serves reservations in order of arrival.
class ByteBudget {
 public:
  explicit ByteBudget(ByteRate rate) : rate_(rate) {}

  // Returns when `bytes` may be written: `now` or later.
  [[nodiscard]] SteadyTime reserve(std::size_t bytes, SteadyTime now);

 private:
  [[nodiscard]] Duration time_for(std::size_t bytes) const;

  ByteRate rate_;
  SteadyTime full_at_ = SteadyTime::min();
};

class StatusPacer {
 public:
  // One model's reservations. It holds at most one in each budget, which bounds the wait of all.
  struct Ticket {
    std::optional<SteadyTime> changing_at = {};
    std::optional<SteadyTime> quiet_at = {};
    std::optional<SteadyTime> health_at = {};
    std::optional<SteadyTime> unchanged_since = {};  // set while a status waits
    std::size_t endpoints_hash = 0;
  };

  explicit StatusPacer(StatusPacingOptions options)
      : changing_(options.changing),
        quiet_(options.quiet),
        health_(options.health),
        quiet_period_(options.quiet_period) {}

  // Returns when `status` may be written. If that is after `now`, ask again then or on a change.
  [[nodiscard]] SteadyTime due(Ticket& ticket, const kinds::DynamoModelStatus& status,
                               SteadyTime now);
  // Works like due(), but for a change for which changes_health() is true.
  [[nodiscard]] SteadyTime health_due(Ticket& ticket, const kinds::DynamoModelStatus& status,
                                      SteadyTime now);

  // Call when the stored status is current. A reservation in the future is kept for the next
  // change.
  static void finish(Ticket& ticket, SteadyTime now);

 private:
  ByteBudget changing_;
  ByteBudget quiet_;
  ByteBudget health_;
  Duration quiet_period_;
};

}  // namespace dynamod::controllers::model
