// The settings of vLLM, then those of SGLang.
#include "controllers/graph/injection/parallel_settings.h"

#include <cstdint>
#include <string_view>

#include <fmt/format.h>

#include "protocol/engines/engine_slots.h"

namespace dynamod::controllers::graph {

namespace {

using engines::Behavior;
using engines::CommandLine;
using engines::Option;

bool may_have(const CommandLine& line, Behavior behavior) {
  return !line.version || engines::has_behavior(line.engine, line.version, behavior);
}

std::string since(Behavior behavior) {
  return engines::first_version_with(behavior).text();
}

std::string expert_parallel_warning() {
  return fmt::format(
      "since {}, vLLM does not start a mixture-of-experts model with data parallelism and run-time "
      "loading of adapters: use more replicas or --tensor-parallel-size instead of "
      "--data-parallel-size",
      since(Behavior::kRefusesDataParallelExperts));
}

std::string balancer_warning() {
  return fmt::format("since {}, vLLM does not start with both LoRA and --enable-eplb: remove it",
                     since(Behavior::kRefusesExpertBalancing));
}

bool has_experts(const CommandLine& line) {
  return line.options.is_on(Option::kExpertParallel) ||
         line.options.is_on(Option::kExpertBalancing);
}

void add_vllm_warnings(const CommandLine& line, std::vector<std::string>& warnings) {
  const engines::Options& options = line.options;
  if (may_refuse_lora(line)) warnings.push_back(balancer_warning());
  // The command line need not show that the model has experts.
  if (options.may_exceed(Option::kDataParallelSize, 1) && (line.version || has_experts(line)) &&
      may_have(line, Behavior::kRefusesDataParallelExperts))
    warnings.push_back(expert_parallel_warning());
  if (options.is_on(Option::kPortPerRank)) {
    warnings.emplace_back(
        "with --data-parallel-multi-port-external-lb, only the first rank's server gets adapters "
        "and a gateway's requests: remove the flag, or use more replicas");
  }
}

void add_sglang_warnings(const CommandLine& line, std::vector<std::string>& warnings) {
  const engines::Options& options = line.options;
  if (options.may_exceed(Option::kTokenizerWorkers, 1)) {
    warnings.emplace_back(
        "with --tokenizer-worker-num above 1, a load reaches only one of SGLang's processes, and "
        "requests to the others fail: remove the flag");
  }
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

std::string startup_conflict(const CommandLine& line) {
  if (!line.is_version_pinned || engines::is_newer_than_known(line.engine, line.version)) return "";
  const auto has = [&line](Behavior behavior) {
    return engines::has_behavior(line.engine, line.version, behavior);
  };
  if (line.options.is_on(Option::kExpertBalancing) && has(Behavior::kRefusesExpertBalancing))
    return balancer_warning();
  if (has_experts(line) && line.options.number(Option::kDataParallelSize) > 1 &&
      has(Behavior::kRefusesDataParallelExperts))
    return expert_parallel_warning();
  return "";
}

bool may_refuse_lora(const CommandLine& line) {
  return line.options.is_on(Option::kExpertBalancing) &&
         may_have(line, Behavior::kRefusesExpertBalancing);
}

bool may_refuse_runtime_loading(const CommandLine& line) {
  return has_experts(line) && line.options.may_exceed(Option::kDataParallelSize, 1) &&
         may_have(line, Behavior::kRefusesDataParallelExperts);
}

std::vector<std::string> parallel_warnings(const CommandLine& line) {
  std::vector<std::string> warnings;
  if (line.engine == engines::EngineKind::kVllm) {
    add_vllm_warnings(line, warnings);
  } else {
    add_sglang_warnings(line, warnings);
  }
  return warnings;
}

}  // namespace dynamod::controllers::graph
