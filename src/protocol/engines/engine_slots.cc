// Converts the engines' flags to slots.
#include "protocol/engines/engine_slots.h"

#include <algorithm>

namespace dynamod::engines {

namespace {

std::uint32_t stated_count(const CommandLine& line, Option option) {
  return static_cast<std::uint32_t>(
      std::min<std::int64_t>(line.options.number(option).value_or(0), kSlotsMax));
}

}  // namespace

placement::Slots stated_slots(const CommandLine& line) {
  const std::uint32_t batch = stated_count(line, Option::kBatchSlots);
  // If there is only one slot, the base model and an adapter take turns in it.
  return {.host = stated_count(line, Option::kHostSlots),
          .batch = batch <= 1 ? batch : batch - base_model_batch_slots(line.engine)};
}

}  // namespace dynamod::engines
