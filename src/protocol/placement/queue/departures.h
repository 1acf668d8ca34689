// Detects overload from departures, which are clients that give up before their answer. This
// comment explains the whole detection, which also spans fair_queue_overload.cc, engine_pace.h,
// pause_watch.h and batch_cap.h. None of them does I/O or reads a clock.
//
// A long queue can end up answering nobody: each request starts just before its client times out,
// and the engine's work is lost. Queue length does not show that, because a batch job queues
// thousands of requests and waits for all. So the queue reacts only to clients that leave, and for
// each tenant by itself. Most of its times scale with their wait, so no timeout is configured.
//
// Signals
//
// FairQueue::learn() sees how each request ends: answered, left by its client, or otherwise.
// Errors, refusals, slow readers and moves to another worker are of the last kind, and teach
// nothing. A departure counts only if the load explains it:
// - the client spent at least a quarter of its stay in the queue; or
// - EnginePace finds that a large batch slowed the answer, or that no answer finishes at all; or
// - the request started in a batch of over twice the present window, so it queued in the engine.
// Three kinds of departure resemble timeouts and are set aside, because reordering or refusing
// would only harm the tenant's other clients:
// - Editors cancel at varying times and before a long answer would be late, while most of the
//   engine's time for the tenant still reaches clients.
// - In a pause (PauseWatch), answers stop at once under a load that the engine has just carried.
//   A pause of over a minute is treated as a flood.
// - Some clients close their streams when they have read enough. Once most of a tenant's streams
//   end at other times than its usual stay, they count as answered, and its departures are dropped.
// The first two cannot begin an overload, but they count during one.
//
// States of a tenant
//
//   calm        It has no Departures. A departure that counts makes it watched.
//   watched     It has a patience. Time passes in rounds of a sixteenth of the usual stay, at most
//               0.5 s. Four rounds in a row with at least one departure for every two answers make
//               it overloaded. A stopped script or a cancelled group falls into one round.
//   overloaded  The effects below apply. Good rounds do not end this state, since they are what the
//               effects are meant to produce.
// Each departure is remembered for twice its stay. A tenant is calm again when none is remembered,
// or when it has no request left in the queue or the engine.
//
// Effects on an overloaded tenant
//
// 1. Its newest request goes first, because that one has the most time left. The excess times out
//    in the queue, where it costs nothing. A queue that is short enough to start in time keeps its
//    order, or a fixed pool of clients would never recover (FairQueue::choose_for_tenant()).
// 2. A request that has outlasted the patience shows that its client waits longer than the others,
//    and goes before them. That client's later requests start early enough to be answered within
//    the patience, unless it gives up too (FairQueue::is_due()).
// 3. If the batch makes even fresh requests time out, BatchCap limits the tenant's running
//    requests. The cap does not hold back the requests of 2, nor any while the batch is small.
// 4. While the batch has room, its adapters give up their batch slots to starved ones that have
//    more fresh requests (FairQueue::rotate_slots()). Only overloaded tenants lose a slot that way.
// 5. A new request is refused at once, so that its client need not wait for a timeout. Wrong
//    refusals do the most harm, so all of these must hold (FairQueue::overload_of()):
//    - Its own client has kept leaving for two patiences, and is not known to wait longer. If
//      most departures are of clients that have not left lately, all count as one client.
//    - At least nine of the tenant's requests wait, and more than can start within the patience.
//    - Three requests have already been let in for each that starts, so a fresh one is at hand.
//    - The window is full, or the cap is reached in a slowed engine.
//    - Within the last patience, no client has left an engine that was answering nothing. A paused
//      engine thus gets time to catch up.
//    - The request has not already waited elsewhere.
//
// These rules infer causes from timing alone, and their constants depend on each other. Add or
// change one only for a recorded trace that the present rules handle badly, and keep that trace as
// a test beside those in fair_queue_load_test.cc.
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
