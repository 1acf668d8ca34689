// The slots that fit into a GPU and into RAM, and the flags that size the KV cache.
#include "protocol/engines/slot_sizing.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/kv_cache.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/words.h"
#include "protocol/placement/slots.h"

namespace dynamod::engines {
namespace {

constexpr std::uint64_t kGb = 1'000'000'000;

TEST(SizeSlots, TakesWhatTheGpuTheContextAndTheRamAllow) {
  const SlotCost small{.batch_slot_bytes = kGb / 10, .host_slot_bytes = kGb / 10};
  const SlotCost large{.batch_slot_bytes = kGb, .host_slot_bytes = kGb};
  const SlotCost experts{.batch_slot_bytes = 1, .host_slot_bytes = 1, .has_experts = true};
  const SlotBounds usual{.least = {32, 8}};
  const SlotBounds single{.least = {1, 1}};

  const struct {
    std::string_view rule;
    SlotCost cost;
    SlotRoom room;
    SlotBounds bounds;
    std::string_view expected;  // batch/host
  } rows[] = {
      {"at most 32", small, {60 * kGb, 0, 200 * kGb}, usual, "32/128"},
      {"a tenth", small, {15 * kGb, 0, 200 * kGb}, usual, "15/60"},
      {"never fewer", large, {6 * kGb, 0, 8 * kGb}, usual, "8/32"},
      {"nor above 32", small, {60 * kGb, 0, 8 * kGb}, {.least = {200, 64}}, "64/200"},
      {"the context", small, {60 * kGb, 58 * kGb, 200 * kGb}, usual, "18/72"},
      {"a context that is cut", small, {60 * kGb, 70 * kGb, 200 * kGb}, usual, "8/32"},
      {"a quarter of the RAM", small, {60 * kGb, 0, 24 * kGb}, usual, "32/50"},
      {"each rank takes RAM", small, {60 * kGb, 0, 24 * kGb, 2}, usual, "32/40"},
      {"unknown RAM", small, {60 * kGb, 0, 0}, usual, "32/32"},
      {"an unknown GPU", small, {0, 0, 200 * kGb}, usual, "8/32"},
      {"an unknown cost", {}, {60 * kGb, 0, 200 * kGb}, usual, "8/32"},
      {"experts", experts, {60 * kGb, 0, 200 * kGb}, usual, "8/32"},
      {"one slot and experts", experts, {60 * kGb, 0, 200 * kGb}, single, "8/32"},
      {"one slot, up to a third", large, {15 * kGb, 0, 200 * kGb}, single, "5/20"},
      {"one slot and no room", large, {15 * kGb, 14 * kGb, 4 * kGb}, single, "1/1"},
      {"each needs a host slot", small, {60 * kGb, 0, 8 * kGb}, single, "10/10"},
      {"fixed host slots", small, {60 * kGb, 0, 200 * kGb}, {{12, 8}, {12, 32}}, "12/12"},
      {"fixed batch slots", small, {60 * kGb, 0, 200 * kGb}, {{32, 3}, {999, 3}}, "3/32"},
      {"the base model's slot", small, {60 * kGb}, {.least = {32, 8}, .base_slots = 1}, "31/32"},
  };

  for (const auto& row : rows) {
    const placement::Slots slots = size_slots(row.cost, row.room, row.bounds);
    EXPECT_EQ(fmt::format("{}/{}", slots.batch, slots.host), row.expected) << row.rule;
  }
}

CacheSettings cache_settings(std::string flag) {
  const std::vector<Word> words{{.text = std::move(flag)}};
  return read_cache_settings(read_options(words, 0, FirstWord::kOption, EngineKind::kVllm));
}

TEST(CacheSettings, HaveAContextOnlyIfTheFlagIsANumber) {
  for (const auto& [value, tokens] : std::vector<std::pair<std::string, std::uint64_t>>{
           {"8192", 8192}, {"32K", 32'768}, {"auto", 0}, {"-1", 0}, {"nan", 0}, {"8x", 0}, {"", 0}})
    EXPECT_EQ(cache_settings("--max-model-len=" + value).context_tokens, tokens) << value;
}

TEST(CacheSettings, KnowAFixedAndAQuantizedCache) {
  EXPECT_TRUE(cache_settings("--kv-cache-memory=1G").is_fixed);
  EXPECT_FALSE(cache_settings("--kv-cache-dtype=fp8").is_fixed);
  EXPECT_EQ(cache_settings("--kv-cache-dtype=fp8_e4m3").token_scale, 0.5);
  EXPECT_EQ(cache_settings("--kv-cache-dtype=bfloat16").token_scale, 1);
}

}  // namespace
}  // namespace dynamod::engines
