// The user's own multinode flags decide first, and the sizes only without them.
#include "controllers/graph/multinode/parallelism.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/document/json_fields.h"
#include "kube/quantity.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::controllers::graph {

namespace {

using engines::Option;

std::int64_t gpu_count(const json::object& container) {
  for (const std::string_view list : {"resources.limits", "resources.requests"}) {
    for (const auto& [key, amount] : object_at(container, list)) {
      const std::string_view name = key;
      if (name != "gpu" && !name.ends_with("/gpu") && !name.contains("/mig-") &&
          !name.starts_with("gpu."))
        continue;
      const auto count = kube::Quantity::parse(amount.is_string() ? std::string(amount.get_string())
                                                                  : encode_json(amount));
      if (count && count->sign() > 0) return std::min(count->value(), engines::kParallelSizeMax);
    }
  }
  return 0;
}

bool places_data_parallel_ranks(const engines::Options& options) {
  return options.has(Option::kDataParallelSizeLocal) || options.has(Option::kDataParallelAddress);
}

}  // namespace

ParallelSizes parallel_sizes(const json::object& container, const engines::CommandLine& line) {
  const engines::RankCounts ranks = engines::rank_counts(line.options);
  return {.model = ranks.model, .data = ranks.data, .gpus = gpu_count(container)};
}

Parallelism choose_parallelism(const json::object& container, const engines::CommandLine& line,
                               std::int64_t nodes, VllmExecutor executor) {
  const engines::Options& options = line.options;
  switch (line.engine) {
    case engines::EngineKind::kSglang:
      return Parallelism::kSglang;
    case engines::EngineKind::kVllm:
    case engines::EngineKind::kDynamo:
    case engines::EngineKind::kMock:
      break;
  }
  if (command_mentions(container, "ray start")) return Parallelism::kOwnRay;
  if (options.has(Option::kNodeCount)) return Parallelism::kMultiprocessing;
  if (options.is_on(Option::kElasticExperts) ||
      has_option_value(line, Option::kDataParallelBackend, "ray"))
    return Parallelism::kRay;

  const bool uses_ray = options.has(Option::kExecutor)
                            ? has_option_value(line, Option::kExecutor, "ray")
                            : executor == VllmExecutor::kRay;
  const Parallelism sharded = uses_ray ? Parallelism::kRay : Parallelism::kMultiprocessing;
  const auto [model, data, gpus] = parallel_sizes(container, line);
  if (gpus > 0 && model > gpus) return sharded;
  if (places_data_parallel_ranks(options) || has_server_on_each_node(container, line))
    return Parallelism::kDataParallel;
  if (line.is_complete() && model && data && *model * *data <= std::max<std::int64_t>(gpus, 1))
    return Parallelism::kSeparate;
  const bool has_whole_ranks = data ? *data % nodes == 0 : model && gpus > 0;
  // With --nnodes, vLLM itself places the ranks for whatever sizes it has.
  return has_whole_ranks ? Parallelism::kDataParallel : sharded;
}

bool has_server_on_each_node(const json::object& container, const engines::CommandLine& line) {
  const engines::Options& options = line.options;
  return !command_mentions(container, "--headless") &&
         (options.is_on(Option::kHybridBalancer) || options.is_on(Option::kPortPerRank) ||
          options.is_on(Option::kExternalBalancer) || options.has(Option::kDataParallelRank) ||
          options.has(Option::kDataParallelStartRank));
}

bool has_remote_ranks(const json::object& container, const engines::CommandLine& line) {
  const ParallelSizes sizes = parallel_sizes(container, line);
  const auto local = line.options.number(Option::kDataParallelSizeLocal);
  const bool uses_ray =
      command_mentions(container, "ray start") || has_option_value(line, Option::kExecutor, "ray");
  return line.options.may_exceed(Option::kNodeCount, 1) ||
         command_mentions(container, "--headless") || (local && local < sizes.data) ||
         (uses_ray &&
          (joins_ray_cluster(container) || (sizes.gpus > 0 && sizes.model > sizes.gpus)));
}

bool joins_ray_cluster(const json::object& container) {
  return command_mentions(container, "ray start --address") ||
         command_mentions(container, "ray start --block --address");
}

bool command_mentions(const json::object& container, std::string_view text) {
  return std::ranges::any_of(std::array{"command", "args"}, [&](const char* list) {
    return std::ranges::any_of(texts_in(container, list),
                               [text](const std::string& word) { return word.contains(text); });
  });
}

bool has_option_value(const engines::CommandLine& line, Option option, std::string_view value) {
  const engines::OptionValue* given = line.options.find(option);
  return given != nullptr && given->word.is(value);
}

}  // namespace dynamod::controllers::graph
