// What an engine's flags mean for its start: how many ranks it runs, and with which settings it
// cannot serve adapters. Pure. tests/engine_rules/commands checks these rules.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/engines/command_line.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

// Larger sizes count as unreadable, so that the product of all cannot overflow.
inline constexpr std::int64_t kParallelSizeMax = std::int64_t{1} << 15;

// Each rank takes one GPU. A count is empty if the value of a flag cannot be read.
struct RankCounts {
  std::optional<std::int64_t> model = {};  // the ranks that hold one copy of the model
  std::optional<std::int64_t> data = {};   // the number of such copies

  [[nodiscard]] std::optional<std::int64_t> total() const {
    return model && data ? std::optional(*model * *data) : std::nullopt;
  }
};

[[nodiscard]] RankCounts rank_counts(const Options& options);

// Ordered, so that the minimum of two conditions is their conjunction.
enum class Certainty : std::uint8_t { kNo, kPossible, kCertain };

enum class ConflictEffect : std::uint8_t {
  kStopsWithLora,
  kStopsWithRuntimeLoading,  // it starts with LoRA only if no adapter can be added later
  kLimitsLoading,            // it starts, but loads fail or do not reach all of it
};

struct ConflictRule {
  EngineKind engine = EngineKind::kVllm;
  Versions versions = {};
  Evidence evidence = Evidence::kExecuted;
  ConflictEffect effect = ConflictEffect::kStopsWithLora;
  Certainty (*applies)(const Options&) = nullptr;
  bool needs_experts = false;  // only mixture-of-experts models are affected
  std::string_view problem = {};
  std::string_view remedy = {};
};

[[nodiscard]] std::span<const ConflictRule> conflict_rules();

struct Conflict {
  ConflictEffect effect = ConflictEffect::kStopsWithLora;
  // The flags show it, and the rule holds for every version that the image may contain.
  bool is_certain = false;
  // It depends on a model with experts, and the flags do not show that the model has any.
  bool depends_on_model = false;
  std::string message;  // one sentence, with the remedy
};

// An image of an unknown version is judged by the rules of the newest known one.
[[nodiscard]] std::vector<Conflict> lora_conflicts(const CommandLine& line);

// Why the engine would not start with LoRA, with the remedy. Returns "" unless that is certain for
// every version that the image may contain.
[[nodiscard]] std::string startup_conflict(const CommandLine& line);

// What LoRA needs with these settings, beyond EngineTraits::lora_flags, unless it is given.
[[nodiscard]] std::vector<Flag> further_lora_flags(const CommandLine& line);
// Returns the variables that LoRA needs with these settings. `line` has its LoRA flags.
[[nodiscard]] std::vector<Flag> further_lora_variables(const CommandLine& line);

}  // namespace dynamod::engines
