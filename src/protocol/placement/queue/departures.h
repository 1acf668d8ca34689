// Detects overload from departures, which are clients that give up before their answer. It learns
// how long they wait, and whether a further request has any chance. Its times scale with that wait,
// so no timeout has to be configured. It does no I/O and reads no clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "base/lru_map.h"
#include "base/system/clock.h"

namespace dynamod::placement {

// Stands for the program that has sent a request; see inference::identify_client().
using ClientId = std::uint64_t;

// A request's *stay* is its time in the queue and in the engine. The *patience* is the longest stay
// of the clients that have left lately. Its owner drops the object once the patience is zero.
class Departures {
 public:
  // `now` is the time of the first departure, which the caller then reports.
  explicit Departures(SteadyTime now) : first_at_(now), round_{.began_at = now} {}

  // A client has left after `stay`. It is remembered for twice that time, unless it is one of a few
  // that leave after outlasting the others.
  void note_departure(ClientId client, Duration stay, SteadyTime now);
  // A request enters the queue.
  void note_arrival(SteadyTime now);
  // A request goes to the engine, after `queued` in the queue.
  void note_start(ClientId client, Duration queued, SteadyTime now);
  // A request was answered, and its client is known to have waited for at least `wait`.
  void note_answer(ClientId client, Duration wait, SteadyTime now);

  // Returns zero if no departure is remembered.
  [[nodiscard]] Duration patience(SteadyTime now) const;

  // Returns the mean of the last few stays, which one long stay does not mask as it does the
  // patience.
  [[nodiscard]] Duration usual_stay() const { return usual_stay_; }

  // Becomes true when one client has left for every two answers, steadily for a quarter of the
  // usual stay or for 2 s, and stays true while there is a patience. A stopped script or a
  // cancelled group is a single event, and does not count however large it is.
  [[nodiscard]] bool is_overloaded(SteadyTime now) const;

  // Returns true if a client that has waited for `wait` is more patient than those that leave.
  [[nodiscard]] bool is_outlasted_by(Duration wait, SteadyTime now) const;

  // Returns true if `client` has outlasted the others before, and has not left lately.
  [[nodiscard]] bool is_patient(ClientId client, SteadyTime now) const;

  // Returns how long `waiting` requests take to start at the recent rate, or Duration::max() if
  // none has started lately.
  [[nodiscard]] Duration time_to_start(std::size_t waiting, SteadyTime now) const;

  // Returns true if a new request should be refused while `waiting` others wait: its own client
  // keeps giving up and has never shown that it waits longer, the queue cannot start within the
  // patience, and enough fresh requests have just arrived.
  [[nodiscard]] bool is_hopeless(ClientId client, std::size_t waiting, SteadyTime now) const;

 private:
  struct Memory {
    Duration time = {};
    SteadyTime until = SteadyTime::min();
  };

  struct Client {
    SteadyTime leaves_since = {};
    SteadyTime left_at = SteadyTime::min();
    Duration patient_wait = {};  // the longest that has outlasted the patience

    void note_departure(Duration stay, SteadyTime now);
    [[nodiscard]] bool has_left_lately(Duration patience, SteadyTime now) const;
    [[nodiscard]] bool keeps_leaving(Duration patience, SteadyTime now) const;
  };

  // Their records take about as much memory as one open request.
  static constexpr std::size_t kClientsMax = 512;

  struct Round {
    SteadyTime began_at;
    std::size_t departures = 0;
    std::size_t answers = 0;
  };

  [[nodiscard]] Client& record_of(ClientId client);
  [[nodiscard]] bool keeps_leaving(ClientId client, SteadyTime now) const;
  [[nodiscard]] Duration round_length() const;
  void end_round_if_due(SteadyTime now);
  void note_wait(ClientId client, Duration wait, SteadyTime now);

  SteadyTime first_at_;
  LruMap<ClientId, Client> clients_{kClientsMax};
  Client all_clients_;
  double newcomers_ = 0;  // the share of the departures whose client had not left lately
  Memory longest_stay_;
  Memory lasting_stay_;  // the stay that is remembered the longest
  Duration usual_stay_ = {};
  double patient_answers_ = 1;  // the share of the outlasting requests that are answered
  Round round_;
  unsigned bad_rounds_ = 0;        // Counts consecutive bad rounds.
  std::deque<SteadyTime> starts_;  // It keeps only the starts within the last patience() interval.
  SteadyTime arrivals_paid_at_ = {};  // when the arrivals so far fit their budget
};

}  // namespace dynamod::placement
