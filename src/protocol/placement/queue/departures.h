// What a queue concludes from clients that give up: how long they wait, whether that shows an
// overload, and whether a further request has any chance. Pure.
#pragma once

#include <cstddef>
#include <deque>

#include "base/system/clock.h"

namespace dynamod::placement {

// A request's *stay* is its time in the queue and in the engine. The *patience* is the longest stay
// of the clients that have left lately. Its owner drops the object once the patience is zero.
class Departures {
 public:
  // `now` is the time of the first departure, which the caller then reports.
  explicit Departures(SteadyTime now) : first_at_(now), round_{.began_at = now} {}

  // A client has left after `stay`. It is remembered for twice that time.
  void note_departure(Duration stay, SteadyTime now);
  // A request enters the queue.
  void note_arrival(SteadyTime now);
  // A request goes to the engine, after `queued` in the queue.
  void note_start(Duration queued, SteadyTime now);
  // A request was answered, and its client is known to have waited for at least `wait`.
  void note_answer(Duration wait, SteadyTime now);

  // Returns zero if no departure is remembered.
  [[nodiscard]] Duration patience(SteadyTime now) const;

  // Returns the mean of the last few stays, which one long stay does not mask as it does the
  // patience.
  [[nodiscard]] Duration usual_stay() const { return usual_stay_; }

  // Becomes true when one client has left for every two answers, steadily for a quarter of the
  // usual stay, and stays true while there is a patience. A stopped script or a cancelled group is
  // a single event, and does not count however large it is.
  [[nodiscard]] bool is_overloaded(SteadyTime now) const;

  // Whether a client that has waited for `wait` is more patient than those that leave.
  [[nodiscard]] bool is_outlasted_by(Duration wait, SteadyTime now) const;

  // Returns how long `waiting` requests take to start at the recent rate, or Duration::max() if
  // none has started lately.
  [[nodiscard]] Duration time_to_start(std::size_t waiting, SteadyTime now) const;

  // Whether a new request should be refused while `waiting` others wait. It should if the overload
  // has lasted, no client has shown that it waits longer, the queue cannot start within the
  // patience, and enough fresh requests have just arrived.
  [[nodiscard]] bool is_hopeless(std::size_t waiting, SteadyTime now) const;

 private:
  struct Memory {
    Duration time = {};
    SteadyTime until = SteadyTime::min();
  };

  struct Round {
    SteadyTime began_at;
    std::size_t departures = 0;
    std::size_t answers = 0;
  };

  [[nodiscard]] Duration round_length() const;
  void end_round_if_due(SteadyTime now);
  void note_wait(Duration wait, SteadyTime now);

  SteadyTime first_at_;
  SteadyTime last_at_ = {};
  Memory longest_stay_;
  Memory lasting_stay_;  // the stay that is remembered the longest
  Duration usual_stay_ = {};
  Duration patient_wait_ = {};  // the longest that has outlasted the patience
  Round round_;
  unsigned bad_rounds_ = 0;           // in a row
  std::deque<SteadyTime> starts_;     // within the last patience
  SteadyTime arrivals_paid_at_ = {};  // when the arrivals so far fit their budget
};

}  // namespace dynamod::placement
