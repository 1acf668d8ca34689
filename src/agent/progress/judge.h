// Decides whether an engine is busy or stuck. It does no I/O and reads no clock.
//
//   normal -> suspect -> stalled      Progress leads from either back to normal.
//   any state -> paused -> normal     The engine reports both changes itself.
//
// An engine can pass its health check while its model is frozen, and fail it during a long prefill.
// So the judge goes by progress instead: output, movement of the token counters, or the answer to a
// minimal request. A stall needs two readings of the counters, so it is found late if they can be
// read only rarely. Without counters, only a silent HTTP server counts as a stall.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/system/clock.h"
#include "protocol/placement/holdings.h"

namespace dynamod::agent {

using placement::EngineProgress;

// An engine that has work and shows no progress for this long gets a minimal request.
inline constexpr Duration kProbeAfter = std::chrono::seconds(5);
// A long prompt gets three times its expected prefill instead, up to this.
inline constexpr Duration kProbeAfterMax = std::chrono::seconds(30);
// A healthy engine answers that request in this time. SGLang takes at least a second.
inline constexpr Duration kProbeGrace = std::chrono::milliseconds(1500);

// Both count from the same moment. A restart never comes before the stall.
struct StallLimits {
  Duration stall = std::chrono::minutes(2);
  Duration restart = std::chrono::minutes(10);
};

enum class EngineWork : std::uint8_t {
  kNone,
  kAbandoned,  // a client or a health check gave up waiting
  kRunning,    // a request, a load or an unload
};

enum class CounterTrend : std::uint8_t {
  kUnknown,  // the engine has no counters, or they have not been read
  kStill,
  kSilent,  // its HTTP server answers nothing at all
};

enum class ProbeState : std::uint8_t {
  kNone,
  kUnanswered,  // A probe has waited for kProbeGrace or longer, even if it cannot be sent yet.
  kRefused,     // it has just ended with an error, which a frozen engine can also send
};

// What has been observed since the last judgement.
struct ProgressEvidence {
  bool is_up = true;  // false while the engine is starting or gone
  bool is_paused = false;
  bool has_progressed = false;  // output, counters that moved, or an answered probe
  EngineWork work = EngineWork::kNone;
  CounterTrend counters = CounterTrend::kUnknown;
  ProbeState probe = ProbeState::kNone;
  std::optional<SteadyTime> counted_at = {};  // the last reading, with kStill; by default, now
  // The longest expected prefill among the prompts that the engine has.
  Duration longest_prefill = {};
};

struct Judgement {
  EngineProgress state = EngineProgress::kNormal;
  std::optional<SteadyTime> waiting_since = {};  // it has had work and shown no progress
  std::optional<SteadyTime> still_since = {};    // its counters or its silence have confirmed that
  bool wants_probe = false;
  bool ends_requests = false;  // Requests without a first byte are to be ended.
  bool wants_restart = false;
};

[[nodiscard]] Judgement judge_progress(const Judgement& before, const ProgressEvidence& evidence,
                                       const StallLimits& limits, SteadyTime now);

}  // namespace dynamod::agent
