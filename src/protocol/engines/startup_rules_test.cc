// Ranks and conflicts, from a container's image and arguments.
#include "protocol/engines/startup_rules.h"

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"

namespace dynamod::engines {
namespace {

// An image whose name contains "sglang" runs SGLang.
CommandLine startup_line(std::string_view image, std::string_view flags) {
  const std::string container = fmt::format("{{image: '{}', command: [{}, serve, m, {}]}}", image,
                                            image.contains("sglang") ? "sglang" : "vllm", flags);
  return read_command_line(base::decode_yaml(container).value().as_object(), EngineKind::kVllm);
}

TEST(RankCounts, MultiplyEverySizeThatTakesGpus) {
  const std::tuple<const char*, const char*, std::optional<std::int64_t>> rows[] = {
      {"vllm", "", 1},
      {"vllm", "-tp=2, -pp=3, -pcp=5, -dp=7", 210},
      {"vllm", "-tp=8, --prefill_context_parallel_size=2, --decode-context-parallel-size=2", 16},
      {"vllm", "-tp=$(SIZE)", std::nullopt},
      {"vllm", "-tp=0", std::nullopt},
      {"vllm", "-tp=9999999999, -pp=9999999999", std::nullopt},
      {"sglang", "--tp=2, --pp-size=3, --dp=5", 30},
      {"sglang", "--tp=8, --attn-dp-size=8", 8},
      {"sglang", "--tp=8, --dp=8, --enable-dp-attention", 8}};
  for (const auto& [image, flags, total] : rows)
    EXPECT_EQ(rank_counts(startup_line(image, flags).options).total(), total) << flags;
}

TEST(LoraConflicts, AreCertainOnlyIfTheFlagsAndEveryPossibleVersionAgree) {
  using enum Certainty;
  const char* const pinned = "vllm/vllm-openai:v0.31.0";
  const char* const deep_ep = "-dp=8, -ep, --all2all-backend=deepep_low_latency";
  const std::tuple<const char*, const char*, Certainty, const char*> rows[] = {
      {pinned, deep_ep, kCertain, "since 0.21"},
      {"vllm/vllm-openai:v0.20.1", "-tp=2, -ep", kCertain, "before 0.21"},
      {"vllm/vllm-openai:v0.99.0", deep_ep, kPossible, "--all2all-backend"},
      {"vllm", deep_ep, kCertain, "--all2all-backend"},
      {pinned, "-tp=2, -ep, --all2all-backend, $(BACKEND)", kPossible, "--all2all-backend"},
      {pinned, "-tp=2, -ep, --all2all-backend=allgather_reducescatter", kNo, ""},
      {pinned, "-tp=2, -ep, --all2all-backend=mori, --config=c", kPossible, "--all2all-backend"},
      {pinned, "-ep, --all2all-backend=deepep_low_latency", kNo, ""},
      {pinned, "-tp=2, -dp=2, -ep", kPossible, "both tensor and data"},
      {pinned, "-tp=2, -dp=2, -ep, --lora-target-modules, qkv_proj, o_proj", kNo, ""},
      {pinned, "-tp=2, -dp=2, -ep, --lora-target-modules, o_proj, experts", kPossible, "tensor"},
      {pinned, "-pcp=2", kCertain, "--prefill-context-parallel-size"},
      {pinned, "--enable-eplb", kNo, ""},
      {"vllm", "--enable-eplb, --disable-eplb", kNo, ""},
      {"vllm", "--no-disable-eplb", kPossible, "since 0.36"},
      {"vllm", "--enable-eplb", kPossible, "since 0.36"},
      {"vllm/vllm-openai:v0.36.0", "-dp=2", kPossible, "mixture-of-experts"},
      {"vllm/vllm-openai:v0.36.0", "-dp=2, -ep", kCertain, "mixture-of-experts"},
      {"sglang", "--speculative-algorithm=STANDALONE", kCertain, "--speculative-algorithm"},
      {"sglang", "--speculative-algorithm=nextn", kNo, ""},
      {"sglang", "--tp=8, --dp=4, --enable-dp-attention", kCertain, "differs from --tp-size"},
      {"sglang", "--tp=8, --dp=8, --enable-dp-attention", kNo, ""},
      {"sglang", "--dp=2", kCertain, "refuses to load"}};
  for (const auto& [image, flags, certainty, text] : rows) {
    const std::vector<Conflict> conflicts = lora_conflicts(startup_line(image, flags));
    ASSERT_EQ(conflicts.empty(), certainty == kNo) << image << " " << flags;
    if (conflicts.empty()) continue;
    EXPECT_EQ(conflicts[0].is_certain, certainty == kCertain) << image << " " << flags;
    EXPECT_THAT(conflicts[0].message, ::testing::HasSubstr(text));
  }
}

}  // namespace
}  // namespace dynamod::engines
