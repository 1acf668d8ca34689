// Where the time of one request went. The access log, the Server-Timing header and the trace all
// show this record. Pure.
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

// They add up to the request's duration.
struct PhaseTimes {
  std::array<Duration, kPhaseNames.size()> times = {};

  [[nodiscard]] Duration& operator[](RequestPhase phase) {
    return times[std::to_underlying(phase)];
  }

  [[nodiscard]] Duration operator[](RequestPhase phase) const {
    return times[std::to_underlying(phase)];
  }

  [[nodiscard]] Duration total() const;
  // From the end of the upload until the last attempt reached its engine.
  [[nodiscard]] Duration waited() const;
  // "queue;dur=812.4, first_token;dur=95.0, total;dur=907.5", without the phases that round to 0.
  [[nodiscard]] std::string server_timing() const;
};

// With one decimal.
[[nodiscard]] std::string milliseconds_text(Duration time);

class Timeline {
 public:
  explicit Timeline(SteadyTime start) : since_(start) {}

  void enter(RequestPhase phase, SteadyTime now);
  // All of the previous attempt now counts as kAttempts.
  void begin_attempt(SteadyTime now);
  // An agent reports a wait late and without its cause, and measures it exactly for its answer. The
  // rest of the attempt is `at_engine`.
  void correct_attempt(const telemetry::WaitMicroseconds& waits, RequestPhase at_engine,
                       SteadyTime now);
  void end_attempt(SteadyTime now);

  [[nodiscard]] PhaseTimes times(SteadyTime now) const;

 private:
  PhaseTimes settled_;
  PhaseTimes attempt_;  // the last one
  bool is_attempting_ = false;
  RequestPhase phase_ = RequestPhase::kUpload;
  SteadyTime since_;
};

}  // namespace dynamod::gateway
