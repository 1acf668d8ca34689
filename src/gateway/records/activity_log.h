// Counts the recent and open requests of each model, for the report that
// protocol/telemetry/activity.h defines. It is kept only in memory, with an entry for each model
// that has had a request. Any thread may use it.
#pragma once

#include <atomic>
#include <bitset>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/intrusive/list.hpp>

#include "base/mutex.h"
#include "gateway/records/past_totals.h"
#include "gateway/router.h"
#include "protocol/telemetry/activity.h"

namespace dynamod::gateway {

class ActivityLog {
  // Holds the counts for one sixth of telemetry::kRecentWindow. The window slides by whole periods.
  struct Period {
    std::int64_t number = 0;
    telemetry::RecentRequests requests = {};
    // These requests count as having waited long only if the base model has a standing queue.
    std::uint64_t delayed = 0;
    // These span the unsuccessful requests, from the first arrival to the last end.
    SteadyTime first_trouble = SteadyTime::max();
    SteadyTime last_trouble = SteadyTime::min();
  };

  using Periods = std::vector<Period>;  // oldest first; only those with requests

  struct Versions {
    placement::Version stable;
    placement::Version canary;
    telemetry::Comparison totals;
  };

  struct Entry {
    std::string base = {};
    std::string uid = {};  // `requests` counts for this DynamoModel. It is "" for a base model.
    std::uint64_t requests = 0;
    WallTime last_used = {};
    SteadyTime answered_at = SteadyTime::min();
    std::size_t open = 0;
    Periods periods = {};
    std::shared_ptr<Versions> versions = nullptr;
    std::unique_ptr<PastTotals> past = nullptr;  // See kAdaptersWithPastMax.
  };

  struct RefusedTenant {
    std::string last_model = {};
    SteadyTime refused_at = {};
    SteadyTime answered_at = SteadyTime::min();
    Periods periods = {};
  };

 public:
  enum class State : std::uint8_t {
    kHeld,
    kLoading,
    kQueued,
    kAwaitingTokens,  // A stream waits for its first or next token.
    kGenerating,      // The engine works on an answer that is not streamed.
    kUnread,          // The answer waits for the client to read it.
  };

  // The record of an open request. Its thread changes the state without a lock.
  class Request : public boost::intrusive::list_base_hook<> {
   public:
    void set_state(State state) { state_.store(state, std::memory_order_relaxed); }

    void note_output(SteadyTime now) { output_at_.store(now, std::memory_order_relaxed); }

    // Notes that it has waited for idle workers until now, which is no sign of trouble. A request
    // for a new adapter of a folder has `started` before it is counted here.
    void note_waking(SteadyTime started, SteadyTime now) {
      excused_.store(now - started, std::memory_order_relaxed);
      note_output(now);
    }

    [[nodiscard]] Duration excused() const { return excused_.load(std::memory_order_relaxed); }

    // Whether its model has a canary, so that count_version() needs its totals.
    [[nodiscard]] bool is_compared() const { return versions_ != nullptr; }

   private:
    friend class ActivityLog;

    Entry* entry_ = nullptr;  // null until it has a model
    std::shared_ptr<Versions> versions_;
    SteadyTime arrived_ = {};
    std::atomic<State> state_ = State::kHeld;
    std::atomic<Duration> excused_ = Duration::zero();
    std::atomic<SteadyTime> output_at_;  // Before any output, it is the arrival time.
  };

  // Describes how long a request waited until its answer began or its client left.
  struct Waited {
    Duration before_engine = {};
    Duration until_first_token = {};  // It equals before_engine, except for streams.
    // This is before_engine minus the download, which is no sign of a queue.
    Duration without_download = {};
    bool has_answer = false;
    bool needed_load = false;
  };

  explicit ActivityLog(WallTime start) : start_(start) {}

  // Counts an open request. `target` is the stable version. The log links to `request`, which must
  // not move or be destroyed before end().
  void begin(Request& request, const Target& target, SteadyTime now, WallTime wall);
  void end_wait(const Request& request, const Waited& waited, SteadyTime now);
  // Adds to the comparison of a canary with its stable version. Call it for the version that has
  // answered, and also for a canary that the request has given up on.
  void count_version(const Request& request, bool is_canary, const telemetry::VersionTotals& totals,
                     telemetry::Outcome outcome, SteadyTime now);

  // A name is empty if the request ended before it was known.
  struct Names {
    const std::string& model;
    const std::string& tenant;
  };

  // Counts the request's outcome. It may be called without begin(), if no model was found.
  void end(Request& request, Names names, telemetry::Outcome outcome, SteadyTime now,
           WallTime wall);

  // Notes which base models have delayed requests. Call it every second. A queue is standing if
  // such seconds add up to telemetry::kStandingTime within the window.
  void review(SteadyTime now);
  // Drops expired counts and the entries of deleted models. Call it periodically.
  void prune(const Router& router, SteadyTime now);

  // Returns when the model was last used: `wall` while it has an open request, and the epoch if it
  // has had none.
  [[nodiscard]] WallTime last_use(const std::string& model, WallTime wall) const;

  // With kRecent, the report has only the models that have recent requests.
  enum class Scope : std::uint8_t { kAll, kRecent };
  [[nodiscard]] telemetry::Activity report(const Router& router, Scope scope, SteadyTime now,
                                           WallTime wall) const;

 private:
  // Whether a base model had a delayed request, in each of the window's seconds.
  using Delays = std::bitset<telemetry::kRecentWindow / std::chrono::seconds(1)>;

  static Period& current(Periods& periods, SteadyTime now);
  static void count_end(Periods& periods, telemetry::Outcome outcome, SteadyTime arrived,
                        SteadyTime now);
  // Adds up the periods in the window. Brief trouble is left out if a later request has succeeded.
  // `answered_at` is the arrival of the newest successful request.
  [[nodiscard]] static Period sum(const Periods& periods, SteadyTime answered_at, SteadyTime now);
  static void count_open(const Request& request, SteadyTime now, Period& counts);
  void count_past(Entry& entry, telemetry::Outcome outcome, SteadyTime now, PastTotals::Share share)
      DYN_REQUIRES(mutex_);
  void count_for_tenant(Names names, telemetry::Outcome outcome, SteadyTime arrived, SteadyTime now)
      DYN_REQUIRES(mutex_);
  [[nodiscard]] bool has_standing_queue(const std::string& base) const DYN_REQUIRES(mutex_);

  const WallTime start_;
  mutable Mutex mutex_;
  // The key is the name that clients use.
  std::unordered_map<std::string, Entry> entries_ DYN_GUARDED_BY(mutex_);
  Periods unnamed_ DYN_GUARDED_BY(mutex_);
  PastTotals past_ DYN_GUARDED_BY(mutex_);
  std::size_t adapters_with_past_ DYN_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Periods> unknown_ DYN_GUARDED_BY(mutex_);
  std::map<std::string, RefusedTenant> tenants_ DYN_GUARDED_BY(mutex_);
  // The latest arrival of a request that was answered, for any model.
  SteadyTime answered_at_ DYN_GUARDED_BY(mutex_) = SteadyTime::min();
  boost::intrusive::list<Request> open_ DYN_GUARDED_BY(mutex_);
  // The key is the base model's name.
  std::map<std::string, Delays> delays_ DYN_GUARDED_BY(mutex_);
};

// Returns Prometheus series for alerts, for at most 100 models. Those with the most troubled
// requests are chosen first, and then the busiest.
[[nodiscard]] std::string trouble_metrics_text(const telemetry::Activity& activity);

}  // namespace dynamod::gateway
