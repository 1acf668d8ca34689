// A gateway's report on each model that it has served: how the requests of the last half minute
// fared, when the last one came, and how a canary compares. Metrics cannot say this, because they
// have no series for most models, and need two samples.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/clock.h"
#include "protocol/telemetry/counts.h"

namespace dynamod::telemetry {

// A gateway serves this on its metrics port.
inline constexpr std::string_view kActivityPath = "/activity";

// How a request ended. It is the `result` label, and docs/reference/metrics.md explains each.
enum class Outcome : std::uint8_t {
  kOk,
  kInvalid,
  kUnauthorized,
  kNotFound,
  kBusy,
  kUnavailable,
  kLoadFailed,
  kWorkerError,
  kInterrupted,
  kCancelled,
  kLimited,
};
inline constexpr auto kOutcomeNames = std::to_array<std::string_view>(
    {"ok", "invalid", "unauthorized", "not_found", "busy", "unavailable", "load_failed",
     "worker_error", "interrupted", "cancelled", "limited"});

// Whether the request has failed or was refused, and its client is not to blame.
[[nodiscard]] bool is_service_error(Outcome outcome);

// A report covers at least this time, and at most a sixth more.
inline constexpr Duration kRecentWindow = std::chrono::seconds(30);
// It leaves out errors and abandoned requests that came within this time, once a newer request has
// succeeded. Such trouble is over, and comes with every start and restart.
inline constexpr Duration kBriefTrouble = std::chrono::seconds(10);
// A request has waited too long after this time, or after kQueueDelay in a standing queue. A queue
// stands if its base model had such a delayed request for kStandingTime of the window.
inline constexpr Duration kLongWait = std::chrono::seconds(15);
inline constexpr Duration kQueueDelay = std::chrono::seconds(2);
inline constexpr Duration kStandingTime = std::chrono::seconds(20);

enum class Measure : std::uint8_t {
  // These cover the window.
  kArrived,
  kLoaded,  // answered after a load
  kCanaryEnded,
  kCanaryFailed,
  // These cover the window and the requests that still wait.
  kWaitedLong,
  kWaits,  // the requests that kWaitMilliseconds adds up
  kWaitMilliseconds,
  // These count the open requests.
  kHeld,  // They wait for a worker or a load.
  kQueued,
  kRunning,
  kSilent,  // running for kLongWait without streaming, so either long or hung
};
inline constexpr auto kMeasureNames = std::to_array<std::string_view>(
    {"arrived", "loaded", "canaryEnded", "canaryFailed", "waitedLong", "waits", "waitMilliseconds",
     "held", "queued", "running", "silent"});

struct RecentRequests {
  Counts<Outcome, kOutcomeNames> ended = {};
  Counts<Measure, kMeasureNames> measures = {};

  [[nodiscard]] std::uint64_t failed() const;
  [[nodiscard]] std::uint64_t refused() const;
  // Counts those that were rejected for a mistake of the client, or for a limit of its tenant.
  [[nodiscard]] std::uint64_t rejected() const;
  // Those that failed, were refused or abandoned, or have waited too long.
  [[nodiscard]] std::uint64_t troubled() const;
  // What those are shares of.
  [[nodiscard]] std::uint64_t total() const;

  RecentRequests& operator+=(const RecentRequests& other);
  friend bool operator==(const RecentRequests&, const RecentRequests&) = default;
};

enum class Total : std::uint8_t {
  kRequests,
  kErrors,
  kAnswers,  // the complete ones, which all of the following are about
  kFirstTokenMicroseconds,
  kOutputTokens,
  kStop,
  kLength,
  kToolCalls,
  kOtherFinish,
};
inline constexpr auto kTotalNames =
    std::to_array<std::string_view>({"requests", "errors", "answers", "firstTokenMicroseconds",
                                     "outputTokens", "stop", "length", "toolCalls", "otherFinish"});
using VersionTotals = Counts<Total, kTotalNames>;

// Both versions of an adapter over the same time: since the first request with this canary.
struct Comparison {
  WallTime since = {};
  VersionTotals stable = {};
  VersionTotals canary = {};

  friend bool operator==(const Comparison&, const Comparison&) = default;
};

// A gateway keeps its totals for the last five minutes, so that a chart need not start empty.
inline constexpr Duration kPastPeriod = std::chrono::seconds(5);
inline constexpr std::size_t kPastPeriodsMax = 60;

enum class Ended : std::uint8_t {
  kRequests,
  kErrors,  // Their outcome is neither kOk nor kCancelled.
  // Only an adapter's record has these, and the two above then count its stable version.
  kCanaryRequests,
  kCanaryErrors,
};
inline constexpr auto kEndedNames =
    std::to_array<std::string_view>({"requests", "errors", "canaryRequests", "canaryErrors"});
// The requests that have ended in one kPastPeriod.
using PeriodTotals = Counts<Ended, kEndedNames>;

struct ModelActivity {
  std::string name = {};  // the clients' name of an adapter, or a base model's
  WallTime last_used = {};
  RecentRequests recent = {};
  std::optional<Comparison> comparison = {};
  std::uint64_t requests = 0;           // all that have arrived
  std::vector<PeriodTotals> past = {};  // as in Activity; at most 100 adapters have it

  friend bool operator==(const ModelActivity&, const ModelActivity&) = default;
};

struct BaseActivity {
  std::string name = {};
  std::vector<ModelActivity> models = {};  // those that have had a request

  friend bool operator==(const BaseActivity&, const BaseActivity&) = default;
};

// A tenant whose requests have ended before their model was read, as they do at its limits.
struct TenantActivity {
  std::string name = {};
  // Its last successful request named this model; "" if there was none.
  std::string last_model = {};
  RecentRequests recent = {};  // all that have ended since the first of those

  friend bool operator==(const TenantActivity&, const TenantActivity&) = default;
};

// Its times are whole seconds of the gateway's clock.
struct Activity {
  WallTime since = {};                   // when the gateway started
  std::vector<BaseActivity> bases = {};  // all that it serves
  RecentRequests unnamed = {};           // These ended before they had a known model.
  // Those of `unnamed` again, for up to 100 names that it does not serve, or not to that client.
  std::vector<ModelActivity> unknown = {};
  std::vector<TenantActivity> tenants = {};  // There are at most 100.
  // The latest complete periods, oldest first.
  std::vector<PeriodTotals> past = {};

  friend bool operator==(const Activity&, const Activity&) = default;
};

// Enough for 100,000 models that all have traffic.
inline constexpr std::size_t kActivityBytesMax = std::size_t{64} << 20;

[[nodiscard]] std::string encode_activity(const Activity& activity);
// Errors: kBadRequest and kTooLarge.
[[nodiscard]] Result<Activity> parse_activity(std::string_view text);

}  // namespace dynamod::telemetry
