// The flags are read again after the change, because the user's may have been kept.
#include "protocol/engines/slot_edit.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/result.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/placement/slots.h"

namespace dynamod::engines {

Result<> set_slot_flags(json::object& container, EngineKind engine, placement::Slots slots) {
  const SlotFlags flags = SlotRules(engine).flags();
  const std::int64_t batch = std::int64_t{slots.batch} + base_model_batch_slots(engine);
  json::object changed = container;
  const auto set = [&](std::string_view name, std::int64_t count) {
    const CommandLine line = read_command_line(changed, engine);
    return line.is_complete() && set_flag(changed, line, {name, std::to_string(count)});
  };
  if (!set(flags.batch, batch) || (slots.host != 0 && !set(flags.host, slots.host))) {
    return fail(Error::Kind::kInvalid,
                fmt::format("a script, a file or a variable has the engine's flags: write {} {}{} "
                            "there",
                            flags.batch, batch,
                            slots.host == 0 ? "" : fmt::format(" {} {}", flags.host, slots.host)));
  }
  const Options options = read_command_line(changed, engine).options;
  const std::int64_t host = options.number(Option::kHostSlots).value_or(batch);
  if (host < batch) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the engine does not start with {} host slots: give it at least {}",
                            host, batch));
  }
  if (options.is_on(Option::kOverlapLoading) && host > 2 * batch) {
    return fail(Error::Kind::kInvalid,
                fmt::format("with overlapped loading, the engine does not start with {} host "
                            "slots: give it at most {}",
                            host, 2 * batch));
  }
  container = std::move(changed);
  return {};
}

}  // namespace dynamod::engines
