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

bool pins_adapters(const CommandLine& line) {
  return line.options.may_exceed(Option::kAttentionDataParallelSize, 1);
}

placement::Slots stated_slots(const CommandLine& line) {
  const bool has_default =
      pins_adapters(line) && line.is_complete() && !line.options.has(Option::kBatchSlots);
  const std::uint32_t flag =
      has_default ? kSglangBatchSlots : stated_count(line, Option::kBatchSlots);
  // If there is only one slot, the base model and an adapter take turns in it.
  const std::uint32_t batch = flag <= 1 ? flag : flag - base_model_batch_slots(line.engine);
  return {.host = pins_adapters(line) ? batch : stated_count(line, Option::kHostSlots),
          .batch = batch};
}

}  // namespace dynamod::engines
