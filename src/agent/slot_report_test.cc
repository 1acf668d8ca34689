// What an agent logs and exports about its engine's slots.
#include "agent/slot_report.h"

#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/slot_fixture.h"
#include "base/log.h"
#include "base/metrics.h"
#include "protocol/telemetry/slot_facts.h"
#include "testing/sim_loop.h"

namespace dynamod::agent {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(SlotReport, LogsEachNewCostOnceAndWarnsIfItCrowdsOutTheKvCache) {
  testing::SimLoop loop;
  std::vector<std::string> lines;
  Log log{loop, LogLevel::kInfo, [&lines](std::string_view line) { lines.emplace_back(line); }};
  Metrics metrics;
  SlotReport report({loop.executor(), loop, loop.rng(), log, metrics},
                    {.rank_max = 16, .slots = {.batch_slots = 8}});
  EXPECT_THAT(metrics.text(), HasSubstr("engine_memory_bytes{part=\"batch_slots\"} 0\n"));

  report.set_base(adapter::parse_base_config(adapter::kQwenExpertsConfig).value());
  report.set_engine_version({0, 31});
  report.set_base(adapter::parse_base_config(adapter::kLlama8bConfig).value());
  report.set_engine_version({0, 35});
  EXPECT_THAT(lines, ElementsAre(AllOf(HasSubstr("crowd out its KV cache"), HasSubstr("13.6 GB"),
                                       HasSubstr("lower --max-loras")),
                                 HasSubstr("8 batch slots take 738.9 MB"),
                                 HasSubstr("8 batch slots take 671.1 MB")));
  EXPECT_THAT(metrics.text(), HasSubstr("engine_memory_bytes{part=\"batch_slot\"} 83886080\n"));
}

TEST(SlotReport, HasFactsOnlyWithTheConfigAndTheCacheOfOneRank) {
  testing::SimLoop loop;
  Log log{loop, LogLevel::kInfo, [](std::string_view /*line*/) {}};
  Metrics metrics;
  SlotReport report({loop.executor(), loop, loop.rng(), log, metrics},
                    {.rank_max = 16, .slots = {.tensor_ranks = 2, .data_ranks = 4}});
  EXPECT_FALSE(report.facts({.all_tokens = 4000}, 0));
  report.set_base(adapter::parse_base_config(adapter::kLlama8bConfig).value());
  EXPECT_FALSE(report.facts({}, 0));
  const auto facts = report.facts({.all_tokens = 4000}, 0).value_or(telemetry::SlotFacts());
  EXPECT_EQ(facts.cache_tokens, 1000);
  EXPECT_EQ(facts.token_bytes, 65'536);
  EXPECT_EQ(facts.model_context_tokens, 131'072);
}

}  // namespace
}  // namespace dynamod::agent
