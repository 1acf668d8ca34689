// Which engines and images get the warning about vLLM's kernels for CPUs.
#include "protocol/engines/cpu_lora.h"

#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

namespace dynamod::engines {
namespace {

TEST(CpuLoraWarning, NeedsAnUncorrectedEngineOnCpusWithTheFault) {
  struct Row {
    std::string_view name;
    RunningVllm engine;
    bool warns;
  };

  const std::vector<Row> rows{
      {"a build for CPUs", {.version = "0.32.0+cpu"}, true},
      {"one from a checkout", {.version = "0.30.1.dev5+g1234.cpu"}, true},
      {"a build without the fault", {.version = "0.33.0+cpu"}, false},
      {"a build for GPUs", {.version = "0.31.0+cu129"}, false},
      {"no GPU", {.version = "0.31.0", .has_cpu_block_size = true, .may_have_gpu = false}, true},
      {"a Dynamo worker", {.has_cpu_block_size = true, .may_have_gpu = false}, true},
      {"a GPU with large blocks", {.version = "0.31.0", .has_cpu_block_size = true}, false},
      {"another accelerator", {.version = "0.31.0", .may_have_gpu = false}, false},
      {"ours", {.has_cpu_block_size = true, .is_corrected = true, .may_have_gpu = false}, false},
      {"a corrected build for CPUs", {.version = "0.31.0+cpu", .is_corrected = true}, false}};
  for (const Row& row : rows)
    EXPECT_EQ(!cpu_lora_warning(row.engine).empty(), row.warns) << row.name;
  EXPECT_THAT(cpu_lora_warning(rows.front().engine), ::testing::HasSubstr("upgrade to vLLM 0.33"));
}

TEST(CpuLoraWarning, NeedsAnImageForCpusWhoseTagHasTheFault) {
  const std::vector<std::pair<std::string_view, bool>> rows{
      {"vllm/vllm-openai-cpu:v0.31.0-x86_64", true},
      {"mirror.example:5000/team/vllm-cpu:0.32.0@sha256:ab", true},
      {"team/vllm:0.28.0-cpu", true},
      {"vllm/vllm-openai-cpu:v0.33.0", false},
      {"vllm/vllm-openai-cpu:latest", false},
      {"mirror.example:5000/vllm-cpu", false},
      {"vllm/vllm-openai:v0.31.0", false},
      {"vllm-cpu/vllm-openai:v0.31.0", false},
      {"team/sglang-cpu:0.5.23", false},
      {"", false}};
  for (const auto& [image, warns] : rows)
    EXPECT_EQ(!cpu_image_warning(image).empty(), warns) << image;
}

}  // namespace
}  // namespace dynamod::engines
