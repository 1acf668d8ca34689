// Every setting comes with its note.
#include "local/up/start_draft.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/result.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"
#include "protocol/engines/engine_options.h"

namespace dynamod::cli {

void StartDraft::add_flag(const std::string& flag, const std::string& reason) {
  if (!command.takes_flags) {
    return warn(fmt::format("{}, and dynamod cannot add flags to this command: give vLLM {}",
                            reason, flag));
  }
  start.flags.push_back(flag);
  start.notes.push_back({flag, fmt::format("vLLM gets {}: {}.", flag, reason)});
}

void StartDraft::add_variables(EngineVariables variables, const std::string& reason) {
  std::erase_if(variables, [this](const auto& entry) { return command.variable(entry.first); });
  if (variables.empty()) return;
  std::vector<std::string> assignments;
  for (const auto& [name, value] : variables)
    assignments.push_back(fmt::format("{}={}", name, value));
  const std::string setting = fmt::format("{}", fmt::join(assignments, " "));
  start.notes.push_back({setting, fmt::format("vLLM gets {}: {}.", setting, reason)});
  start.variables.merge(variables);
}

void StartDraft::warn(const std::string& text) {
  start.notes.push_back({"", "warning: " + text + "."});
}

Result<> StartDraft::refuse_if(bool is_certain, const std::string& text) {
  if (is_certain) return fail(Error::Kind::kUnavailable, std::string(kEngineRefusal) + text);
  warn("vLLM may not start: " + text);
  return {};
}

std::string StartDraft::option_text(engines::Option option) const {
  const engines::OptionValue* value = command.options.find(option);
  return value == nullptr ? "" : value->word.text;
}

}  // namespace dynamod::cli
