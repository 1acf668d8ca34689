// Decides what `dynamod serve` does with an engine that can sleep. The operator decides when the
// workers are idle, and kinds/worker/idle_state.h says how the two meet. Pure.
//
// A sleeping vLLM has moved its weights and batch slots into RAM, and has dropped its KV cache. It
// keeps that RAM after it has woken, and uses it again for its next sleep.
#pragma once

#include <cstdint>
#include <string>

#include "base/document/json.h"
#include "kinds/worker/idle_state.h"

namespace dynamod::serve {

inline constexpr const char* kSleepFlag = "--enable-sleep-mode";
// Requests that are already running go on after the wake, instead of being aborted.
inline constexpr const char* kSleepTarget = "/sleep?level=1&mode=keep";
inline constexpr const char* kWakeTarget = "/wake_up";

// Returns whether the RAM holds that many bytes from a GPU, and leaves room for other programs.
[[nodiscard]] bool ram_holds(std::uint64_t sleep_bytes, std::uint64_t available_ram_bytes);

struct SleepScene {
  kinds::IdleState workers = kinds::IdleState::kAwake;
  kinds::SleepState pod = kinds::SleepState::kUnable;
  bool is_ready = true;
  bool has_slept = false;  // The engine already has its RAM.
  bool was_restarted = false;
  bool is_deleted = false;
  std::uint64_t sleep_bytes = 0;
  std::uint64_t available_ram_bytes = 0;
};

enum class SleepStep : std::uint8_t {
  kNone,
  kSleep,
  // With these two, the operator is to stop the pod.
  kStopForRam,
  // After a crash in its sleep, the engine holds the GPU. After a failed wake, it has only the
  // memory that was left then. A new pod also starts without the restarts, which count against a
  // wake.
  kStopRestarted,
  kWake,
  // A deleted pod drains until the operator tells its agent so, for which it must see the pod.
  kShow,
};

[[nodiscard]] SleepStep next_sleep_step(const SleepScene& scene);

// Returns the merge patch that gives a worker's pod this state. A pod that is asleep loses the
// label of its base model, and any other gets it back.
[[nodiscard]] json::object sleep_patch(kinds::SleepState state, const std::string& base_name);

}  // namespace dynamod::serve
