// Both engines refuse to start if their host flag is below their batch flag.
#include "controllers/graph/injection/slot_flags.h"

#include <algorithm>
#include <cstdint>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/env.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::controllers::graph {

namespace {

using engines::kDefaultBatchSlots;
using engines::kDefaultHostSlots;

constexpr std::string_view kHostSlotsVariable = "DYNAMOD_HOST_SLOTS";
constexpr std::string_view kBatchSlotsVariable = "DYNAMOD_BATCH_SLOTS";

bool is_unreadable(const engines::CommandLine& line, engines::Option option) {
  return line.options.has(option) && !line.options.number(option);
}

bool has_unreadable_slots(const engines::CommandLine& line) {
  return is_unreadable(line, engines::Option::kHostSlots) ||
         is_unreadable(line, engines::Option::kBatchSlots);
}

// Each flag, then its value.
std::vector<std::string> missing_slot_flags(const engines::CommandLine& line) {
  const engines::SlotFlags flags = engines::SlotRules(line.engine).flags();
  const auto host = line.options.number(engines::Option::kHostSlots);
  const std::int64_t usual = kDefaultBatchSlots + engines::base_model_batch_slots(line.engine);
  std::int64_t batch = std::min(usual, host.value_or(usual));
  // With overlapped loading, SGLang takes at most twice as many host slots as batch slots.
  const bool overlaps = line.options.is_on(engines::Option::kOverlapLoading);
  if (overlaps && host) batch = std::max(batch, *host - *host / 2);
  batch = line.options.number(engines::Option::kBatchSlots).value_or(batch);
  std::int64_t default_host = std::max<std::int64_t>(kDefaultHostSlots, batch);
  if (overlaps && batch < kDefaultHostSlots) default_host = std::min(default_host, 2 * batch);
  std::vector<std::string> words;
  if (!line.options.has(engines::Option::kBatchSlots))
    words.insert(words.end(), {std::string(flags.batch), std::to_string(batch)});
  if (!line.options.has(engines::Option::kHostSlots))
    words.insert(words.end(), {std::string(flags.host), std::to_string(default_host)});
  return words;
}

bool has_own_slots(const json::object& agent) {
  const auto is_flag = [](const std::string& word) {
    return word.starts_with("--host-slots") || word.starts_with("--batch-slots");
  };
  const json::array& env = array_in(agent, "env");
  return std::ranges::any_of(words_of(agent), is_flag) || has_env(env, kHostSlotsVariable) ||
         has_env(env, kBatchSlotsVariable);
}

void share_slot_settings(json::object& agent, const engines::CommandLine& line, AgentRole role) {
  // A script or a program of the user's can pass any further flag to the engine.
  engines::Options options = line.options;
  options.has_unreadable_word |= line.form == engines::CommandForm::kScript ||
                                 (line.launcher == engines::Launcher::kUnnamed && line.program);
  std::string text = engines::slot_settings_text(options, line.engine);
  // Beside Dynamo's worker, the agent assumes vLLM.
  if (is_beside_dynamo(role) && line.engine != engines::EngineKind::kVllm)
    text = trimmed(fmt::format("{} {}", engines::traits_of(line.engine).name, text));
  if (!text.empty()) default_variable(agent, "DYNAMOD_ENGINE_FLAGS", text);
}

}  // namespace

std::string add_slot_flags(json::object& container, const engines::CommandLine& line) {
  const engines::OptionValue* enabled = line.options.find(engines::Option::kEnableLora);
  if (!line.is_complete() || has_unreadable_slots(line) ||
      (enabled != nullptr && enabled->word.is("false")))
    return "";
  const std::vector<std::string> words = missing_slot_flags(line);
  if (!engines::insert_flags(container, line, words)) return "";
  return fmt::format("{}", fmt::join(words, " "));
}

std::vector<std::string> slot_warnings(const engines::CommandLine& line) {
  if (has_unreadable_slots(line)) {
    const engines::SlotFlags flags = engines::SlotRules(line.engine).flags();
    return {
        fmt::format("the value of {} or {} cannot be read: write numbers, or set {} and {} for "
                    "the agent",
                    flags.host, flags.batch, kHostSlotsVariable, kBatchSlotsVariable)};
  }
  const std::vector<std::string> words = missing_slot_flags(line);
  if (words.empty()) return {};
  return {
      fmt::format("the gateway needs to know the engine's slots: write {} or your own numbers "
                  "on its command line",
                  fmt::join(words, " "))};
}

void share_slots(json::object& agent, const engines::CommandLine& line, AgentRole role) {
  share_slot_settings(agent, line, role);
  if (has_own_slots(agent)) return;
  placement::Slots slots = engines::stated_slots(line);
  if (serves_gateway(role)) {
    if (line.is_complete() && !line.options.has(engines::Option::kBatchSlots))
      slots.batch = engines::SlotRules(line.engine).flags().batch_default -
                    engines::base_model_batch_slots(line.engine);
    // Demand must not load without a limit. An engine with fewer slots reads adapters again.
    if (slots.host == 0) slots.host = std::max(kDefaultHostSlots, slots.batch);
  }
  if (slots.host != 0) {
    slots.batch = std::min(slots.batch, slots.host);
    default_variable(agent, kHostSlotsVariable, std::to_string(slots.host));
  }
  if (slots.batch != 0) default_variable(agent, kBatchSlotsVariable, std::to_string(slots.batch));
}

}  // namespace dynamod::controllers::graph
