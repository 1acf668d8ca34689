// Collects what protocol/telemetry/activity.h reports. Safe to use from any thread. It is only in
// memory, and takes about 200 bytes for each model that has had a request.
#pragma once

#include <atomic>
#include <bitset>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/intrusive/list.hpp>

#include "gateway/router.h"
#include "protocol/telemetry/activity.h"

namespace dynamod::gateway {

class ActivityLog {
  // Of a sixth of the window.
  struct Period {
    std::int64_t number = 0;
    telemetry::RecentRequests requests = {};
    std::uint64_t delayed = 0;  // they have waited too long if the queue stands
    // The ends of requests without success.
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
    WallTime last_used = {};
    SteadyTime answered_at = SteadyTime::min();
    std::size_t open = 0;
    Periods periods = {};
    std::shared_ptr<Versions> versions = nullptr;
  };

 public:
  enum class State : std::uint8_t { kHeld, kQueued, kBeforeFirstToken, kRunning };

  // The record of an open request. Its thread changes the state without a lock.
  class Request : public boost::intrusive::list_base_hook<> {
   public:
    void set_state(State state, SteadyTime now) {
      state_.store(state, std::memory_order_relaxed);
      changed_at_.store(now, std::memory_order_relaxed);
    }

    // Whether its model has a canary, so that end() needs its totals.
    [[nodiscard]] bool is_compared() const { return versions_ != nullptr; }

   private:
    friend class ActivityLog;

    Entry* entry_ = nullptr;  // null until it has a model
    std::shared_ptr<Versions> versions_;
    SteadyTime arrived_ = {};
    std::atomic<State> state_ = State::kHeld;
    std::atomic<SteadyTime> changed_at_;
  };

  // Of a request whose wait is over, or whose client has left.
  struct Waited {
    Duration before_engine = {};
    Duration until_first_token = {};  // the same, unless it is a stream
    bool has_answer = false;
    bool needed_load = false;
  };

  explicit ActivityLog(WallTime start) : start_(start) {}

  // `target` is the stable version. `request` stays where it is until end().
  void begin(Request& request, const Target& target, SteadyTime now, WallTime wall);
  void end_wait(const Request& request, const Waited& waited, SteadyTime now);
  // For the version that has answered, and also for a canary that the request has given up on.
  void count_version(const Request& request, bool is_canary, const telemetry::VersionTotals& totals,
                     SteadyTime now);
  // Also without begin(). `name` is the one that the client has asked for, or "".
  void end(Request& request, const std::string& name, telemetry::Outcome outcome, SteadyTime now,
           WallTime wall);

  // Call every second. It looks for standing queues.
  void review(SteadyTime now);
  // Call now and then. It forgets deleted models.
  void prune(const Router& router, SteadyTime now);

  // With kRecent, the report has only the models that have recent requests.
  enum class Scope : std::uint8_t { kAll, kRecent };
  [[nodiscard]] telemetry::Activity report(const Router& router, Scope scope, SteadyTime now,
                                           WallTime wall) const;

 private:
  // Whether a base model had a delayed request, in each of the window's seconds.
  using Delays = std::bitset<telemetry::kRecentWindow / std::chrono::seconds(1)>;

  static Period& current(Periods& periods, SteadyTime now);
  static void count_end(Periods& periods, telemetry::Outcome outcome, SteadyTime now);
  // `answered_at` is the last success that shows their trouble to be over.
  [[nodiscard]] static Period sum(const Periods& periods, SteadyTime answered_at, SteadyTime now);
  static void count_open(const Request& request, SteadyTime now, Period& counts);
  [[nodiscard]] bool has_standing_queue(const std::string& base) const;

  const WallTime start_;
  mutable std::mutex mutex_;
  std::unordered_map<std::string, Entry> entries_;  // by the clients' name
  Periods unnamed_;
  std::map<std::string, Periods> unknown_;
  SteadyTime answered_at_ = SteadyTime::min();  // for any model
  boost::intrusive::list<Request> open_;
  std::map<std::string, Delays> delays_;  // by base model
};

// The series of the 100 models with the most troubled requests, for alerts.
[[nodiscard]] std::string trouble_metrics_text(const telemetry::Activity& activity);

}  // namespace dynamod::gateway
