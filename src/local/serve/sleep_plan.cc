#include "local/serve/sleep_plan.h"

#include <cstdint>
#include <string>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "kinds/worker/idle_state.h"
#include "protocol/lora/base_model.h"

namespace dynamod::serve {

// The memory is pinned, so the kernel can never swap it out. The allocator of some versions also
// rounds each block up to a power of two.
bool ram_holds(std::uint64_t sleep_bytes, std::uint64_t available_ram_bytes) {
  return sleep_bytes != 0 && sleep_bytes <= available_ram_bytes / 2;
}

SleepStep next_sleep_step(const SleepScene& scene) {
  using kinds::SleepState;
  if (scene.is_deleted)
    return scene.pod == SleepState::kAsleep ? SleepStep::kShow : SleepStep::kNone;
  const bool is_idle = scene.workers == kinds::IdleState::kIdle;
  if (!is_idle) return scene.pod == SleepState::kAsleep ? SleepStep::kWake : SleepStep::kNone;
  if (scene.pod == SleepState::kUnable) return SleepStep::kNone;
  if (scene.was_restarted) return SleepStep::kStopRestarted;
  if (scene.pod == SleepState::kAsleep || !scene.is_ready) return SleepStep::kNone;
  return scene.has_slept || ram_holds(scene.sleep_bytes, scene.available_ram_bytes)
             ? SleepStep::kSleep
             : SleepStep::kStopForRam;
}

json::object sleep_patch(kinds::SleepState state, const std::string& base_name) {
  json::object patch;
  json::object& metadata = make_object(patch, "metadata");
  json::value& label = make_object(metadata, "labels")[lora::kBaseModelHashLabel];
  if (state != kinds::SleepState::kAsleep) label = lora::base_model_hash(base_name);
  json::value& annotation = make_object(metadata, "annotations")[kinds::kSleepAnnotation];
  if (state != kinds::SleepState::kUnable) annotation = to_string(state);
  return patch;
}

}  // namespace dynamod::serve
