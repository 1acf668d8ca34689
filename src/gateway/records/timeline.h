// Divides the duration of one request into phases. The access log, the Server-Timing header and the
// trace all show this record. Pure.
//
// A download counts as a load in front of Dynamo, for a copy that the operator is loading, and if
// the client left meanwhile.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "protocol/telemetry/agent_reports.h"

namespace dynamod::gateway {

// docs/requests.md explains each.
enum class RequestPhase : std::uint8_t {
  kUpload,
  kWorker,
  kAttempts,
  kDownload,
  kLoad,
  kQueue,
  kFirstToken,
  kGeneration,
};
inline constexpr auto kPhaseNames = std::to_array<std::string_view>(
    {"upload", "worker", "attempts", "download", "load", "queue", "first_token", "generation"});

// Holds the time spent in each phase. The times add up to the request's duration.
struct PhaseTimes {
  std::array<Duration, kPhaseNames.size()> times = {};

  [[nodiscard]] Duration& operator[](RequestPhase phase) {
    return times[std::to_underlying(phase)];
  }

  [[nodiscard]] Duration operator[](RequestPhase phase) const {
    return times[std::to_underlying(phase)];
  }

  [[nodiscard]] Duration total() const;
  // Returns the time from the end of the upload until the last attempt reached its engine.
  [[nodiscard]] Duration waited() const;
  // Returns a header value such as "queue;dur=812.4, first_token;dur=95.0, total;dur=907.5". Phases
  // that round to 0 are left out.
  [[nodiscard]] std::string server_timing() const;
};

// Formats a duration as milliseconds with one decimal, such as "12.5".
[[nodiscard]] std::string milliseconds_text(Duration time);

class Timeline {
 public:
  explicit Timeline(SteadyTime start) : since_(start) {}

  void enter(RequestPhase phase, SteadyTime now);
  // Starts an attempt. The whole time of the previous one now counts as kAttempts.
  void begin_attempt(SteadyTime now);
  // Replaces the current attempt's waits with the exact ones from the agent's answer, because its
  // interim reports come late and name no cause. The remaining time counts as `at_engine`.
  void correct_attempt(const telemetry::WaitMicroseconds& waits, RequestPhase at_engine,
                       SteadyTime now);
  void end_attempt(SteadyTime now);

  [[nodiscard]] PhaseTimes times(SteadyTime now) const;

 private:
  PhaseTimes settled_;
  PhaseTimes attempt_;  // The latest attempt, which settled_ does not include.
  bool is_attempting_ = false;
  RequestPhase phase_ = RequestPhase::kUpload;
  SteadyTime since_;
};

}  // namespace dynamod::gateway
