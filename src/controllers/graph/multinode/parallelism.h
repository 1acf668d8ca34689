// Decides from an engine's command and its GPUs how it spreads over the pods of a group. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

enum class Parallelism : std::uint8_t {
  kSeparate,  // the engine fits into one pod, so each pod runs its own
  kSglang,
  kMultiprocessing,
  kDataParallel,
  kRay,
  kOwnRay,  // the user's command starts Ray
};

enum class VllmExecutor : std::uint8_t { kMultiprocessing, kRay };

// Each size is empty if the command line does not determine it.
struct ParallelSizes {
  std::optional<std::int64_t> model = {};  // See engines::RankCounts.
  std::optional<std::int64_t> data = {};
  // Counts one pod's GPUs; 0 if it has none, or gets them from a resource claim.
  std::int64_t gpus = 0;
};

[[nodiscard]] ParallelSizes parallel_sizes(const json::object& container,
                                           const engines::CommandLine& line);

// `executor` applies unless the command names one. `nodes` is positive.
[[nodiscard]] Parallelism choose_parallelism(const json::object& container,
                                             const engines::CommandLine& line, std::int64_t nodes,
                                             VllmExecutor executor);

// Whether the user's flags ask vLLM for an API server on every data-parallel node.
[[nodiscard]] bool has_server_on_each_node(const json::object& container,
                                           const engines::CommandLine& line);

// Whether the flags show that the engine has ranks in other pods.
[[nodiscard]] bool has_remote_ranks(const json::object& container,
                                    const engines::CommandLine& line);

// Whether the command adds its pod to a Ray cluster whose head is elsewhere.
[[nodiscard]] bool joins_ray_cluster(const json::object& container);

// Whether `text` occurs in `command` or `args`, also outside the engine's call.
[[nodiscard]] bool command_mentions(const json::object& container, std::string_view text);

// Whether the option is given with this value.
[[nodiscard]] bool has_option_value(const engines::CommandLine& line, engines::Option option,
                                    std::string_view value);

}  // namespace dynamod::controllers::graph
