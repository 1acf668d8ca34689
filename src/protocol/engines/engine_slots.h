// How many adapters an engine can hold, as its command line states it. Pure.
#pragma once

#include <cstdint>
#include <utility>

#include "protocol/engines/command_line.h"
#include "protocol/placement/slots.h"

namespace dynamod::engines {

// Larger values are read as this one. No engine has the memory for them.
inline constexpr std::uint32_t kSlotsMax = 100'000;

// The default of SGLang's --max-loras-per-batch.
inline constexpr std::uint32_t kSglangBatchSlots = 8;

// Whether each loaded adapter occupies a batch slot, as in SGLang with data-parallel attention.
[[nodiscard]] bool pins_adapters(const CommandLine& line);

// The slots that are available to adapters, in a plain engine or a Dynamo worker. A count is 0 (no
// limit) if its flag is absent or its value cannot be read.
[[nodiscard]] placement::Slots stated_slots(const CommandLine& line);

// How many of the slots in the engine's batch flag the base model takes: one in SGLang.
[[nodiscard]] constexpr std::uint32_t base_model_batch_slots(EngineKind engine) {
  switch (engine) {
    case EngineKind::kVllm:
    case EngineKind::kDynamo:
    case EngineKind::kMock:
      return 0;
    case EngineKind::kSglang:
      return 1;
  }
  std::unreachable();
}

}  // namespace dynamod::engines
