// The slots that `serve` chooses for published models on common GPUs.
#include "local/serve/slot_choice.h"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/slot_fixture.h"
#include "adapter/verify/slot_model.h"
#include "local/serve/engine_flags.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::serve {
namespace {

using adapter::kLlama8bConfig;
using adapter::kQwenExpertsConfig;
using ::testing::ElementsAre;

struct ChoiceRow {
  std::string_view config;
  std::uint64_t gpu_gigabytes;
  std::uint32_t rank_limit;
  std::set<std::string> targets;
  std::string_view user_flags;
  std::string expected;  // the rank limit, the added flags, and whether it warns
};

SlotChoice choice_for(const ChoiceRow& row) {
  const auto user =
      engines::parse_slot_settings(row.user_flags, engines::EngineKind::kVllm).value();
  const auto model = adapter::slot_model_of(adapter::parse_base_config(row.config).value());
  return choose_slots({.model = model.value_or(engines::SlotModel()),
                       .user = user,
                       .rank_limit = row.rank_limit,
                       .rank_limit_min = user.rank == 0 ? 16 : user.rank,
                       .targets = row.targets,
                       .gpu_bytes = row.gpu_gigabytes * 1'000'000'000},
                      engines::SlotRules(engines::EngineKind::kVllm));
}

TEST(ChooseSlots, LeavesRoomForTheKvCacheAndKeepsTheUsersFlags) {
  const std::string attention = "--lora-target-modules k_proj o_proj q_proj v_proj";
  const ChoiceRow rows[] = {
      {kLlama8bConfig, 85, 64, {"q_proj"}, "", "64 --max-loras=14"},
      {kLlama8bConfig, 24, 16, {"q_proj"}, "", "16"},
      {kLlama8bConfig, 24, 64, {"q_proj"}, "", "64 --max-loras=4"},
      {kLlama8bConfig, 85, 64, {}, "--gpu-memory-utilization 0.25", "64 --max-loras=3"},
      {kLlama8bConfig, 0, 64, {}, "", "64"},
      {kLlama8bConfig, 0, 256, {}, "", "256 warns"},
      {kLlama8bConfig, 16, 16, {}, "", "16 warns"},
      {kQwenExpertsConfig, 150, 16, {"q_proj"}, "", "16"},
      {kQwenExpertsConfig, 85, 64, {"q_proj"}, "", "64 " + attention},
      {kQwenExpertsConfig, 0, 16, {"--port", "a b"}, "", "16 " + attention},
      {kQwenExpertsConfig,
       85,
       16,
       {"lm_head"},
       "",
       "16 --lora-target-modules k_proj lm_head o_proj q_proj v_proj"},
      {kQwenExpertsConfig, 85, 64, {"experts"}, "", "16 --max-loras=2"},
      {kQwenExpertsConfig, 85, 64, {"experts"}, "--max-lora-rank 64", "64 --max-loras=1 warns"},
      {kQwenExpertsConfig, 85, 16, {"experts"}, "-tp 4", "16"},
      {kQwenExpertsConfig, 85, 16, {"experts"}, "--max-loras 8", "16 warns"},
      {kQwenExpertsConfig, 85, 16, {"q_proj"}, "--max-loras 16", "16 " + attention},
      {kQwenExpertsConfig, 85, 16, {}, "--lora-target-modules experts", "16 --max-loras=2"},
  };
  for (const ChoiceRow& row : rows) {
    const SlotChoice choice = choice_for(row);
    std::string text = std::to_string(choice.settings.rank);
    for (const std::string& flag : choice.flags) text += " " + flag;
    if (choice.report.back().starts_with("warning: ")) text += " warns";
    EXPECT_EQ(text, row.expected) << fmt::format("{} GB, {}", row.gpu_gigabytes, row.user_flags);
  }
}

TEST(ChooseSlots, AddsSlotsWhereTheyFitAndKeepsTheUsersFlags) {
  constexpr std::uint64_t kH100 = std::uint64_t{81'559} << 20;
  constexpr std::uint64_t kL40 = std::uint64_t{46'068} << 20;
  constexpr std::uint64_t kA100 = std::uint64_t{40'960} << 20;
  constexpr std::uint64_t kL4 = std::uint64_t{23'034} << 20;

  const struct {
    std::uint64_t gpu_bytes;
    std::uint64_t ram_gigabytes;
    std::uint32_t rank;
    std::vector<std::string> flags;
    std::string_view expected;
  } rows[] = {
      {kH100, 200, 16, {}, "--max-loras=32 --max-cpu-loras=128"},
      {kH100, 200, 64, {}, "--max-loras=15 --max-cpu-loras=60"},
      {kH100, 24, 16, {}, "--max-loras=32 --max-cpu-loras=59"},
      {kH100, 24, 16, {"-tp", "2"}, "--max-loras=32"},
      {kL40, 200, 16, {}, "--max-loras=26 --max-cpu-loras=104"},
      {kL4, 200, 16, {}, ""},
      {kL4, 200, 16, {"--max-model-len=4096"}, ""},
      {0, 200, 16, {}, ""},
      // The model's context takes 17.2 GB, which is nearly all that this engine has.
      {kA100, 200, 16, {"--gpu-memory-utilization=0.84"}, ""},
      {kA100,
       200,
       16,
       {"--gpu-memory-utilization=0.84", "--max-model-len=8k"},
       "--max-loras=19 --max-cpu-loras=76"},
      {kH100, 200, 16, {"--max-loras=3"}, ""},
      {kH100, 200, 16, {"--max-loras=64"}, "--max-cpu-loras=256"},
      {kH100, 200, 16, {"--max-cpu-loras=12"}, "--max-loras=12"},
      {kH100, 200, 16, {"--max-cpu-loras=4"}, ""},
      {kH100, 200, 16, {"--max-num-seqs=10"}, "--max-loras=10 --max-cpu-loras=40"},
      {kH100, 200, 16, {"--kv-cache-memory-bytes=55G"}, ""},
  };

  const auto model = adapter::slot_model_of(adapter::parse_base_config(kLlama8bConfig).value());
  for (const auto& row : rows) {
    const EngineFlags flags = read_engine_flags(row.flags).value();
    const SlotChoice choice = choose_slots({.model = model.value_or(engines::SlotModel()),
                                            .user = flags.slots,
                                            .rank_limit = row.rank,
                                            .rank_limit_min = 16,
                                            .host_slots = flags.host_slots,
                                            .gpu_bytes = row.gpu_bytes,
                                            .cache = flags.cache,
                                            .batch_size = flags.batch_size,
                                            .ram_bytes = row.ram_gigabytes * 1'000'000'000},
                                           engines::SlotRules(engines::EngineKind::kVllm));
    EXPECT_EQ(fmt::format("{}", fmt::join(choice.flags, " ")), row.expected)
        << fmt::format("{} bytes, {}", row.gpu_bytes, fmt::join(row.flags, " "));
  }
}

TEST(ChooseSlots, AddsNoSlotsOnAnUncertainEstimate) {
  const auto model = adapter::slot_model_of(adapter::parse_base_config(kLlama8bConfig).value());

  const struct {
    double bytes_per_weight;
    std::uint64_t hub_gigabytes;
    const char* unestimated_use;
    std::uint32_t expected;
    std::string_view report;
  } rows[] = {
      {2, 0, "", 32, "32 batch slots take"},
      {2, 16, "", 32, "32 batch slots take"},
      {2, 16, "--dtype", 8, "cannot estimate the memory for --dtype"},
      {1, 0, "", 8, "cannot estimate the memory for the quantized weights"},
      {1, 9, "", 32, "32 batch slots take"},
      {2, 70, "", 8, "8 batch slots take"},  // never fewer than without the hub's list
  };

  for (const auto& row : rows) {
    SlotNeeds needs{.model = model.value_or(engines::SlotModel()),
                    .rank_limit = 16,
                    .rank_limit_min = 16,
                    .gpu_bytes = 85'000'000'000,
                    .hub_bytes = row.hub_gigabytes * 1'000'000'000,
                    .unestimated_use = row.unestimated_use};
    needs.model.bytes_per_weight = row.bytes_per_weight;
    const SlotChoice choice = choose_slots(needs, engines::SlotRules(engines::EngineKind::kVllm));
    EXPECT_EQ(choice.settings.batch_slots, row.expected) << row.report;
    EXPECT_THAT(choice.report.back(), ::testing::HasSubstr(row.report));
  }
}

TEST(ChooseSlots, ReportsTheCostAndWhatItReduced) {
  EXPECT_THAT(
      choice_for({kQwenExpertsConfig, 85, 16, {"q_proj"}, "", ""}).report,
      ElementsAre("At rank 16, 8 batch slots take 213.9 MB on each GPU, beside about 61.1 GB of "
                  "weights, of 85.0 GB in all. Each of 32 host slots takes up to 26.7 MB of RAM.",
                  "8 slots of rank 16 would take 13.6 GB from the KV cache, so the experts are "
                  "left out, and a later adapter for them is refused. To choose yourself, write "
                  "--max-loras, --max-lora-rank or --lora-target-modules after --."));
}

}  // namespace
}  // namespace dynamod::serve
