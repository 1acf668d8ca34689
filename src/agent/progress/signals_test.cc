// Metrics and pieces of answers, as the engines write them.
#include "agent/progress/signals.h"

#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::agent {
namespace {

TEST(EngineCounters, AddsAllSeriesAndIgnoresTheRest) {
  const std::vector<std::pair<std::string_view, EngineCounters>> rows{
      {"", {}},
      {"# TYPE vllm:prompt_tokens_total counter\nvllm:prompt_tokens_total_x 3", {}},
      {"vllm:prompt_tokens_total NaN\nvllm:prompt_tokens_total -1\nvllm:prompt_tokens_total{", {}},
      {"vllm:prompt_tokens_total 0.0", {0}},
      {"vllm:prompt_tokens_total{m=\"a} 9\"} 1e+03 17\r\nvllm:generation_tokens_total 2", {1002}},
      {"sglang:realtime_tokens_total{mode=\"decode\"} 5.0\nsglang:num_used_tokens 7", {5, 7}},
      {"vllm:kv_cache_usage_perc{engine=\"0\"} 0.5", {.cache_usage = 0.5}},
      {"vllm:engine_sleep_state{sleep_state=\"awake\"} 0.0", {.is_asleep = true}},
      {"vllm:engine_sleep_state{sleep_state=\"awake\"} 1.0", {}},
      {R"(vllm:cache_config_info{a_block_size="7",block_size="16",num_gpu_blocks="100"} 1)",
       {.cache_tokens = 1600}},
      {R"(vllm:cache_config_info{block_size="16",num_gpu_blocks="None"} 1)", {}},
      {R"(vllm:cache_config_info{enable_prefix_caching="False"} 1)", {.cache_tokens = 1}},
      {"sglang:max_total_num_tokens{tp_rank=\"0\"} 2e+05", {.cache_tokens = 200'000}},
      {"vllm:engine_sleep_state{sleep_state=\"discard_all\"} 0.0", {}}};
  for (const auto& [text, expected] : rows) EXPECT_EQ(read_engine_counters(text), expected) << text;
}

}  // namespace
}  // namespace dynamod::agent
