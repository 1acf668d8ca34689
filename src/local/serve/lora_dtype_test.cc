#include "local/serve/lora_dtype.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "adapter/convert/conversion_plan.h"

namespace dynamod::serve {
namespace {

struct DtypeCase {
  std::string config;
  std::vector<std::string> words;
  std::vector<int> capabilities;
  std::string type;
};

TEST(LoraDtype, IsKnownOnlyWhereNothingCanChangeIt) {
  const std::string brain = R"({"model_type":"llama","torch_dtype":"bfloat16"})";
  const std::vector<DtypeCase> cases{
      {brain, {}, {80, 90}, "bfloat16"},
      {brain, {"--dtype=auto", "--lora-dtype=auto", "--hf-token=x"}, {90}, "bfloat16"},
      {brain, {}, {}, ""},
      {brain, {}, {0}, ""},
      {brain, {}, {90, 75}, ""},
      {brain, {"--dtype", "half"}, {75}, "float16"},
      {brain, {"--dtype=float32"}, {90}, ""},
      {brain, {"--lora_dtype=float16", "--dtype=bfloat16"}, {90}, "float16"},
      {brain, {"--hf_overrides={}"}, {90}, ""},
      {brain, {"--hf-config-path=other"}, {90}, ""},
      {brain, {"--config-format=mistral"}, {90}, ""},
      {brain, {"--revision=old"}, {90}, ""},
      {brain, {"--config", "flags.yaml", "--dtype=half"}, {90}, ""},
      {"", {}, {90}, ""},
      {"", {"--dtype=bfloat16"}, {90}, "bfloat16"},
      {"", {"--dtype=bfloat16"}, {}, ""},
      {R"({"model_type":"llama"})", {}, {90}, ""},
      {R"({"model_type":"llama","dtype":"float32"})", {}, {90}, ""},
      {R"({"model_type":"llama","dtype":"float16","torch_dtype":"bfloat16"})", {}, {75}, "float16"},
      {R"({"model_type":"gemma2","dtype":"float16"})", {}, {90}, ""},
      {R"({"model_type":"mistral","dtype":"bfloat16"})", {}, {90}, ""},
  };
  for (const DtypeCase& row : cases) {
    const auto base = adapter::parse_base_config(row.config);
    const auto type = lora_dtype(read_engine_flags(row.words).value(),
                                 base ? std::optional(*base) : std::nullopt, row.capabilities);
    EXPECT_EQ(type ? adapter::name_of(*type) : "", row.type)
        << fmt::format("{} {} {}", row.config, row.words, row.capabilities);
  }
}

}  // namespace
}  // namespace dynamod::serve
