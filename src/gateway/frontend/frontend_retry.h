// Decides what a request does after an answer of Dynamo's frontend, from that answer and from what
// its earlier attempts have shown. RetryPolicy still limits the attempts, and pauses between them.
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/clock.h"
#include "gateway/frontend/frontend_answer.h"

namespace dynamod::gateway {

// What one request has learned in its attempts so far.
struct FrontendMemory {
  Steering steering = Steering::kIfInDoubt;
  bool distrusts_holders = false;  // The frontend has failed since the agents were last asked.
  bool was_doubtful = false;       // An answer was doubtful since the last load.
  bool was_held = false;
  bool has_seen_base = false;  // The frontend has listed the base model after a 404.
  unsigned breaks = 0;
  unsigned discards = 0;  // Counts answers that may have come from the base model.
  std::size_t redraws = 0;
  std::size_t name_index = 0;  // Chooses among the base model's names, and advances with each miss.
  std::optional<SteadyTime> lag_start = {};  // The wait for a lagging frontend counts from here.

  // Records that an agent has just loaded the adapter, which the frontend cannot know yet.
  void note_load(SteadyTime now);
  // Returns whether a pin that is refused with this status may be drawn again.
  [[nodiscard]] bool has_redraws(int status, std::size_t generations) const;

  friend bool operator==(const FrontendMemory&, const FrontendMemory&) = default;
};

// What the gateway knows about the adapter of a request, apart from the frontend's answer.
enum class AdapterState : std::uint8_t {
  kAvailable,  // It has a ready copy or is loaded on demand, or the request is for the base model.
  kLoading,
  kFailed,
};

// One attempt that got an answer.
struct FrontendAttempt {
  FrontendAnswer answer = {};
  Duration took = {};
  AdapterState adapter = AdapterState::kAvailable;
  bool is_canary = false;
  bool has_api = true;            // The frontend serves this operation for every adapter.
  bool came_from_holders = true;  // If not, the base model may have given the answer.
};

enum class FrontendStep : std::uint8_t {
  kAccept,       // The answer goes to the client.
  kRedraw,       // Send the request again, outside the retry budget.
  kRetry,        // The frontend may do better in a moment.
  kHold,         // The frontend can serve nothing yet.
  kDiscard,      // Drop the answer, and repeat the request with pins.
  kBreak,        // A worker has failed. The answer goes to the client if no retry is left.
  kListNames,    // Ask the frontend for its models, and call step_after_list().
  kFailAdapter,  // End the request with the adapter's own failure.
  kFailName,     // End the request, because the frontend does not learn the adapter's name.
};

struct NextStep {
  FrontendStep step = FrontendStep::kAccept;
  Duration excused = {};  // This much of the attempt does not count against the hold limit.
};

// Updates `memory` and returns the next step.
[[nodiscard]] NextStep next_step(FrontendMemory& memory, const FrontendAttempt& attempt,
                                 SteadyTime now);

// Continues after kListNames, and never returns that step. `name_index` is the name of the base
// model to use from now on, or empty if the frontend lists none of them.
[[nodiscard]] NextStep step_after_list(FrontendMemory& memory, const FrontendAttempt& attempt,
                                       std::optional<std::size_t> name_index);

}  // namespace dynamod::gateway
