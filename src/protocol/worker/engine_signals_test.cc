// Metrics and pieces of answers, as the engines write them.
#include "protocol/worker/engine_signals.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::worker {
namespace {

TEST(EngineCounters, AddsAllSeriesAndIgnoresTheRest) {
  const std::vector<std::pair<std::string_view, EngineCounters>> rows{
      {"", {}},
      {"# TYPE vllm:prompt_tokens_total counter\nvllm:prompt_tokens_total_x 3", {}},
      {"vllm:prompt_tokens_total NaN\nvllm:prompt_tokens_total -1\nvllm:prompt_tokens_total{", {}},
      {"vllm:prompt_tokens_total 0.0", {0}},
      {"vllm:prompt_tokens_total{m=\"a} 9\"} 1e+03 17\r\nvllm:generation_tokens_total 2", {1002}},
      {"sglang:realtime_tokens_total{mode=\"decode\"} 5.0\nsglang:num_used_tokens 7", {5, 7}},
      {"vllm:kv_cache_usage_perc{engine=\"0\"} 0.5", {.cache_usage = 0.5}}};
  for (const auto& [text, expected] : rows)
    EXPECT_EQ(read_engine_signals(text).counters(), expected) << text;
}

TEST(EngineSignals, OnlyTheAwakeSeriesTellsOfSleep) {
  const std::vector<std::pair<std::string_view, std::optional<bool>>> rows{
      {"vllm:engine_sleep_state{sleep_state=\"awake\"} 0.0", false},
      {"vllm:engine_sleep_state{sleep_state=\"awake\"} 1.0", true},
      {"vllm:engine_sleep_state{sleep_state=\"discard_all\"} 0.0", std::nullopt}};
  for (const auto& [text, expected] : rows)
    EXPECT_EQ(read_engine_signals(text).is_awake, expected) << text;
}

TEST(EngineSignals, HaveTheSizeOfThePrefixCache) {
  const std::vector<std::pair<std::string_view, std::uint64_t>> rows{
      {R"(vllm:cache_config_info{a_block_size="7",block_size="16",num_gpu_blocks="100"} 1)", 1600},
      {R"(vllm:cache_config_info{block_size="16",num_gpu_blocks="None"} 1)", 0},
      {R"(vllm:cache_config_info{enable_prefix_caching="False"} 1)", 1},
      {"sglang:max_total_num_tokens{tp_rank=\"0\"} 2e+05", 200'000}};
  for (const auto& [text, expected] : rows)
    EXPECT_EQ(read_engine_signals(text).cache_tokens, expected) << text;
}

TEST(EngineSignals, HaveTheSizeOfTheKvCacheAlsoWithoutAPrefixCache) {
  const auto size_with = [](const std::string& requests) {
    return read_engine_signals(
               R"(vllm:cache_config_info{block_size="16",enable_prefix_caching="False",)"
               R"(num_gpu_blocks="200",kv_cache_size_tokens="1600",kv_cache_max_concurrency=")" +
               requests + "\"} 1")
        .kv_cache;
  };
  EXPECT_EQ(size_with("3.125").all_tokens, 3200);
  EXPECT_EQ(size_with("3.125").rank_tokens, 1600);
  EXPECT_EQ(size_with("3.125").context_tokens, 512);
  for (const char* unknown : {"None", "nan", "0", "-2", "inf"})
    EXPECT_EQ(size_with(unknown).context_tokens, 0) << unknown;
}

std::optional<placement::EngineQueue> read_engine_queue(std::string_view metrics) {
  return read_engine_signals(metrics).queue();
}

TEST(EngineQueue, IsEmptyWhileAnyRankHasNone) {
  EXPECT_EQ(read_engine_queue("vllm:num_requests_running{engine=\"0\"} 4\n"
                              "vllm:num_requests_waiting{engine=\"0\"} 9\n"
                              "vllm:num_requests_running{engine=\"1\"} 10\n"
                              "vllm:num_requests_waiting{engine=\"1\"} 0\n"),
            (placement::EngineQueue{23, 0}));
}

TEST(EngineQueue, CountsARankOnceForAllItsStagesAndPriorities) {
  EXPECT_EQ(read_engine_queue("sglang:num_queue_reqs{pp_rank=\"0\",priority=\"\"} 3\n"
                              "sglang:num_queue_reqs{pp_rank=\"0\",priority=\"1\"} 2\n"
                              "sglang:num_queue_reqs{pp_rank=\"1\",priority=\"\"} 3\n"),
            (placement::EngineQueue{0, 3}));
}

TEST(EngineQueue, TakesTheShortestForEachRankAndLeavesOutThoseThatLackASlot) {
  EXPECT_EQ(read_engine_queue("vllm:num_requests_running 1\n"), std::nullopt);
  EXPECT_EQ(read_engine_queue("sglang:num_queue_reqs{dp_rank=\"0\"} 2.0\n"
                              "sglang:num_queue_reqs{dp_rank=\"1\"} 3.0\n"
                              "sglang:num_running_reqs 4.0"),
            (placement::EngineQueue{5, 4}));
  EXPECT_EQ(read_engine_queue("vllm:num_requests_waiting 9\n"
                              "vllm:num_requests_waiting_by_reason{reason=\"capacity\"} 2\n"
                              "vllm:num_requests_waiting_by_reason{reason=\"deferred\"} 7\n"),
            (placement::EngineQueue{0, 2}));
}

TEST(EngineQueue, TheAgentsQueueIsAddedOnceToEachWaitingGauge) {
  const auto page = [](const std::string& all, const std::string& capacity) {
    return "# HELP vllm:num_requests_waiting 1\nvllm:num_requests_running 8.0\n"
           "vllm:num_requests_waiting{model=\"a } b\"} " +
           all +
           "\nvllm:num_requests_waiting{engine=\"1\"} 1.0\n"
           "vllm:num_requests_waiting_by_reason{reason=\"deferred\"} 1.0\n"
           "vllm:num_requests_waiting_by_reason{reason=\"capacity\"} " +
           capacity + "\nother 1\n";
  };
  EXPECT_EQ(add_to_waiting_gauges(page("2.0", "1"), 40), page("42.0", "41.0"));
}

TEST(EngineQueue, TextAfterTheValueIsNoLabel) {
  const auto queue = read_engine_queue(
      "vllm:num_requests_waiting 1\nvllm:num_requests_waiting_by_reason 7 reason=\"capacity\"\n");
  EXPECT_EQ(queue.value_or(placement::EngineQueue{}).waiting, 1);
}

TEST(EngineSignals, GiveTheShareOfTheKvCacheThatIsInUse) {
  EXPECT_EQ(read_engine_signals("vllm:num_requests_running 3").cache_share(), std::nullopt);
  EXPECT_EQ(read_engine_signals("vllm:kv_cache_usage_perc{engine=\"0\"} 1\n"
                                "vllm:kv_cache_usage_perc{engine=\"1\"} 0.5")
                .cache_share(),
            0.75);
  EXPECT_EQ(read_engine_signals("sglang:num_used_tokens 100\nsglang:max_total_num_tokens 400")
                .cache_share(),
            0.25);
}

TEST(EngineSignals, CountsADynamoWorkersOpenRequestsByItsOwnGaugeIfItHasOne) {
  const std::string engine = "vllm:num_requests_running 2\nvllm:num_requests_waiting 3\n";
  const auto gauge = [](const std::string& endpoint, const std::string& value) {
    return R"(dynamo_component_inflight_requests{dynamo_endpoint=")" + endpoint + "\"} " + value +
           "\n";
  };
  EXPECT_EQ(read_engine_signals(engine + gauge("generate", "7")).open_requests(), 7U);
  EXPECT_EQ(read_engine_signals(engine + gauge("generate", "0")).open_requests(), 0U);
  EXPECT_EQ(read_engine_signals(engine + gauge("other", "7")).open_requests(), 5U);
  EXPECT_EQ(read_engine_signals(gauge("list_loras", "1")).open_requests(), 0U);
}

}  // namespace
}  // namespace dynamod::worker
