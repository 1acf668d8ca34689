// What the engine's command needs on the leader and on the followers of a LeaderWorkerSet's group.
// Pure. A flag that the user wrote is never part of a plan.
//
// vLLM's ranks wait for each other for 5 minutes with data parallelism, and for 10 with mp on GPUs
// (--distributed-timeout-seconds). With one rank in each pod, vLLM starts hybrid and external load
// balancing only for mixture-of-experts models.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "controllers/graph/multinode/parallelism.h"

namespace dynamod::controllers::graph {

struct LaunchSettings {
  std::int64_t nodes = 2;
  VllmExecutor executor = VllmExecutor::kMultiprocessing;
  std::string health_route = {};  // "PORT/PATH" of the leader's pod; 200 once its engine is up
};

struct RankLaunch {
  std::vector<std::string> flags = {};
  std::string script = {};  // It is passed to engines::wrap_engine(); "" means none.
};

struct LaunchPlan {
  Parallelism parallelism = Parallelism::kSeparate;
  RankLaunch leader = {};
  RankLaunch follower = {};
  bool followers_serve = false;
  std::vector<std::string> warnings = {};
};

// Error kInvalid, with the remedy, if no flags can make this command start as a group.
[[nodiscard]] Result<LaunchPlan> plan_launch(const json::object& container,
                                             const engines::CommandLine& line,
                                             const LaunchSettings& settings);

}  // namespace dynamod::controllers::graph
