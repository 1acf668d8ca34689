// Collects what protocol/telemetry/activity.h reports. Safe to use from any thread. It is only in
// memory, with an entry for each model that has had a request.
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
    // From the first arrival to the last end of the requests without success.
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
    kAwaitingTokens,  // a stream: for its first, or for its next
    kGenerating,      // an answer that is not streamed
    kUnread,          // by its client
  };

  // The record of an open request. Its thread changes the state without a lock.
  class Request : public boost::intrusive::list_base_hook<> {
   public:
    void set_state(State state) { state_.store(state, std::memory_order_relaxed); }

    void note_output(SteadyTime now) { output_at_.store(now, std::memory_order_relaxed); }

    // Whether its model has a canary, so that count_version() needs its totals.
    [[nodiscard]] bool is_compared() const { return versions_ != nullptr; }

   private:
    friend class ActivityLog;

    Entry* entry_ = nullptr;  // null until it has a model
    std::shared_ptr<Versions> versions_;
    SteadyTime arrived_ = {};
    std::atomic<State> state_ = State::kHeld;
    std::atomic<SteadyTime> output_at_;  // or its arrival
  };

  // Of a request whose wait is over, or whose client has left.
  struct Waited {
    Duration before_engine = {};
    Duration until_first_token = {};  // the same, unless it is a stream
    Duration without_download = {};   // of before_engine; a download is no sign of a queue
    bool has_answer = false;
    bool needed_load = false;
  };

  explicit ActivityLog(WallTime start) : start_(start) {}

  // `target` is the stable version. `request` stays where it is until end().
  void begin(Request& request, const Target& target, SteadyTime now, WallTime wall);
  void end_wait(const Request& request, const Waited& waited, SteadyTime now);
  // For the version that has answered, and also for a canary that the request has given up on.
  void count_version(const Request& request, bool is_canary, const telemetry::VersionTotals& totals,
                     telemetry::Outcome outcome, SteadyTime now);

  // As far as they are known; otherwise "".
  struct Names {
    const std::string& model;
    const std::string& tenant;
  };

  // Also without begin().
  void end(Request& request, Names names, telemetry::Outcome outcome, SteadyTime now,
           WallTime wall);

  // Call every second. It looks for standing queues.
  void review(SteadyTime now);
  // Call now and then. It forgets deleted models.
  void prune(const Router& router, SteadyTime now);

  // `wall` while the model has a request. The epoch if it has had none.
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
  // `answered_at` is the arrival of the newest request that has succeeded.
  [[nodiscard]] static Period sum(const Periods& periods, SteadyTime answered_at, SteadyTime now);
  static void count_open(const Request& request, SteadyTime now, Period& counts);
  void count_for_tenant(Names names, telemetry::Outcome outcome, SteadyTime arrived,
                        SteadyTime now);
  [[nodiscard]] bool has_standing_queue(const std::string& base) const;

  const WallTime start_;
  mutable std::mutex mutex_;
  std::unordered_map<std::string, Entry> entries_;  // by the clients' name
  Periods unnamed_;
  std::map<std::string, Periods> unknown_;
  std::map<std::string, RefusedTenant> tenants_;
  SteadyTime answered_at_ = SteadyTime::min();  // for any model
  boost::intrusive::list<Request> open_;
  std::map<std::string, Delays> delays_;  // by base model
};

// The series of the 100 models with the most troubled requests, and then the busiest, for alerts.
[[nodiscard]] std::string trouble_metrics_text(const telemetry::Activity& activity);

}  // namespace dynamod::gateway
