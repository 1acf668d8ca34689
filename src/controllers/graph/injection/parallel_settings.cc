// The conflicts come from the table of engines. What is left here concerns slots and the agent.
#include "controllers/graph/injection/parallel_settings.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "protocol/engines/engine_slots.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::controllers::graph {

namespace {

using engines::CommandLine;
using engines::Conflict;
using engines::ConflictEffect;
using engines::Option;

bool may_have(const CommandLine& line, ConflictEffect effect) {
  return std::ranges::any_of(engines::lora_conflicts(line), [effect](const Conflict& conflict) {
    return conflict.effect == effect && !conflict.depends_on_model;
  });
}

void add_sglang_warnings(const CommandLine& line, std::vector<std::string>& warnings) {
  const engines::Options& options = line.options;
  if (options.may_exceed(Option::kNodeRank, 0)) {
    warnings.emplace_back(
        "with --node-rank above 0 SGLang has no API server, so the agent never becomes ready: add "
        "the agent only to the pods of rank 0");
  }
  const std::int64_t batch =
      options.number(Option::kBatchSlots).value_or(engines::kSglangBatchSlots);
  const bool is_batch_known =
      !options.has(Option::kBatchSlots) || options.number(Option::kBatchSlots);
  const bool exceeds_overlap_limit =
      !options.has(Option::kHostSlots) ||
      (is_batch_known && options.number(Option::kHostSlots).value_or(0) - batch > batch);
  if (options.is_on(Option::kOverlapLoading) && exceeds_overlap_limit) {
    warnings.emplace_back(
        "with --enable-lora-overlap-loading, SGLang starts only if --max-loaded-loras is at most "
        "twice --max-loras-per-batch: write such numbers");
  }
  if (engines::pins_adapters(line) && !options.has(Option::kBatchSlots)) {
    warnings.push_back(
        fmt::format("with --attn-dp-size, SGLang keeps all adapters on the GPU and holds only {}: "
                    "set --max-loras-per-batch to one more than you need",
                    batch - 1));
  }
}

}  // namespace

bool may_refuse_lora(const CommandLine& line) {
  return may_have(line, ConflictEffect::kStopsWithLora);
}

bool may_refuse_runtime_loading(const CommandLine& line) {
  return may_have(line, ConflictEffect::kStopsWithRuntimeLoading);
}

std::vector<std::string> parallel_warnings(const CommandLine& line) {
  std::vector<std::string> warnings;
  for (Conflict& conflict : engines::lora_conflicts(line))
    warnings.push_back(std::move(conflict.message));
  if (line.engine == engines::EngineKind::kSglang) add_sglang_warnings(line, warnings);
  return warnings;
}

}  // namespace dynamod::controllers::graph
