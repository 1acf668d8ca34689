// The values of weights, in memory and on disk, and files beside them.
#include "adapter/verify/inspector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/verify/weight_scan.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;

TEST(ScanValues, ClassifiesOneValueAtEveryPosition) {
  using enum Values;
  const std::tuple<std::string_view, std::uint64_t, Values> rows[] = {
      {"F64", 0x7FF0000000000000, kNotFinite},
      {"F64", 0xFFEFFFFFFFFFFFFF, kFinite},
      {"F32", 0xFF800000, kNotFinite},
      {"F32", 0x7FC00000, kNotFinite},
      {"F32", 0x7F7FFFFF, kFinite},
      {"F32", 0x80000000, kZero},
      {"BF16", 0x7F80, kNotFinite},
      {"BF16", 0xFF7F, kFinite},
      {"F16", 0x7C00, kNotFinite},
      {"F16", 0x7BFF, kFinite},
      {"F16", 0x0001, kFinite},
      {"F8_E5M2", 0xFC, kNotFinite},
      {"F8_E5M2", 0x7B, kFinite},
      {"F8_E4M3", 0xFF, kNotFinite},
      {"F8_E4M3", 0x7E, kFinite},
      {"I16", 0xFFFF, kFinite},
  };
  constexpr std::size_t kCount = 19;
  for (const auto& [dtype, bits, expected] : rows) {
    const std::size_t size = dtype_bits(dtype) / 8;
    for (std::size_t position = 0; position < kCount; ++position) {
      std::string bytes(kCount * size, '\0');
      for (std::size_t i = 0; i < size; ++i) {
        bytes[(position * size) + i] = static_cast<char>(bits >> (8 * i));
      }
      EXPECT_EQ(scan_values(dtype, bytes, kZero), expected) << dtype << " " << bits;
      EXPECT_EQ(scan_values(dtype, bytes, kNotFinite), kNotFinite);
    }
  }
}

class InspectorTest : public ::testing::Test {
 protected:
  InspectorTest() { write_adapter(directory.path()); }

  // lora_B spans several pieces, and ends with `last`.
  void write_weights(std::string_view last, const std::string& path = "model.layers.0.q_proj") {
    std::string bytes =
        safetensors({{path + ".lora_A.weight", {2, 8}}, {path + ".lora_B.weight", {70'000, 2}}});
    bytes.replace(bytes.size() - last.size(), last.size(), last);
    write_text(directory.path() + "/adapter_model.safetensors", bytes);
  }

  std::string first_problem(const std::string& sha256 = "") {
    const auto report = inspector.inspect(directory.path(), sha256);
    if (!report) return report.error().message;
    return report->problems.empty() ? "" : report->problems.front().message;
  }

  TemporaryFolder directory;
  Inspector inspector{Expected()};
};

TEST_F(InspectorTest, TellsFusedExpertsFromThoseWithAPairEach) {
  write_weights("", "model.layers.0.mlp.experts.0.up_proj");
  EXPECT_FALSE(has_fused_experts(directory.path()));
  write_weights("", "model.layers.0.mlp.experts.base_layer");
  EXPECT_TRUE(has_fused_experts(directory.path()));
  EXPECT_FALSE(has_fused_experts(directory.path() + "/absent"));
}

TEST_F(InspectorTest, RefusesANanInTheLastValue) {
  write_weights("\x01");
  EXPECT_EQ(first_problem(), "");
  write_weights("\xC0\x7F");
  EXPECT_THAT(first_problem(), HasSubstr("q_proj.lora_B.weight, hold NaN or infinite values"));
}

TEST_F(InspectorTest, ScansTheSameWeightsOnce) {
  write_weights("\xC0\x7F");
  EXPECT_THAT(first_problem("one"), HasSubstr("NaN"));
  write_weights("\x01");
  EXPECT_THAT(first_problem("one"), HasSubstr("NaN"));
  EXPECT_EQ(first_problem("two"), "");
}

TEST_F(InspectorTest, NotesAnUntrainedAdapter) {
  write_adapter(directory.path(), {.content = '\0'});
  const auto report = inspector.inspect(directory.path(), "");
  ASSERT_TRUE(report);
  EXPECT_TRUE(report->problems.empty());
  EXPECT_FALSE(report->has_effect);
  EXPECT_THAT(report->notes.at(0), HasSubstr("all zeros"));
}

TEST_F(InspectorTest, UsesABaseThatIsSetLater) {
  EXPECT_EQ(first_problem(), "");
  inspector.set_base(BaseModel{.type = "llama", .hidden = 16});
  EXPECT_THAT(first_problem(), HasSubstr("another base model"));
}

TEST_F(InspectorTest, RefusesAddedTokensForSglang) {
  Inspector sglang(
      {.engine = {.loader = Loader::kSglang}, .base = BaseModel{.type = "new", .vocabulary = 10}});
  const auto problems = [&](std::string_view tokens) {
    write_text(directory.path() + "/added_tokens.json", tokens);
    return sglang.inspect(directory.path(), "")->problems;
  };
  const std::size_t without = problems(R"({"<old>":9})").size();
  ASSERT_EQ(problems(R"({"<new>":10})").size(), without + 1);
  EXPECT_THAT(problems(R"({"<new>":10})").back().message, HasSubstr("adds \"<new>\""));
}

TEST_F(InspectorTest, KeepsControlCharactersOutOfMessages) {
  write_weights("\xC0\x7F", R"(\u001b[2J\nq_proj)");
  EXPECT_THAT(first_problem(), HasSubstr("\uFFFD[2J q_proj"));
  write_text(directory.path() + "/adapter_config.json", R"({"peft_type":"\u001b[2J"})");
  EXPECT_THAT(first_problem(), HasSubstr("\"\uFFFD[2J\""));
}

}  // namespace
}  // namespace dynamod::adapter
