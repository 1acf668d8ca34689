// The bound on a job's cost must leave the sizes that the simulation exists for.
#include <algorithm>
#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/options.h"
#include "sim/oracle/workload.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

TEST(RandomWorkload, TwoHundredSeedsReachEachExtreme) {
  std::set<std::string> missing = {"open requests", "adapters", "answer", "prompt", "memory"};
  for (std::uint64_t seed = 1; seed <= 200 && !missing.empty(); ++seed) {
    const Workload workload = random_workload(seed);
    const bool is_burst = workload.pool == 0 && workload.asks.back().at == 0s;
    std::size_t bytes = 0;
    for (const Ask& ask : workload.asks) {
      bytes += ask.prompt_bytes;
      if (ask.answer > 24min) missing.erase("answer");
      if (ask.prompt_bytes > 990'000) missing.erase("prompt");
    }
    if (is_burst && workload.asks.size() == 3000) missing.erase("open requests");
    if (workload.adapters().size() == 1000) missing.erase("adapters");
    if (is_burst && workload.gateways == 1 && bytes > gateway::GatewayOptions().body_memory_bytes)
      missing.erase("memory");
  }
  EXPECT_THAT(missing, ::testing::IsEmpty());
}

}  // namespace
}  // namespace dynamod::sim
