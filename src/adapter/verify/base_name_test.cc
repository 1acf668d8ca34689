// Which pairs of names show that an adapter is served on another model.
#include "adapter/verify/base_name.h"

#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

using NamePairs = std::vector<std::pair<std::string_view, std::string_view>>;

void expect_different(const NamePairs& pairs, bool expected) {
  for (const auto& [first, second] : pairs) {
    EXPECT_EQ(are_different_models(first, second), expected) << first << ", " << second;
    EXPECT_EQ(are_different_models(second, first), expected) << second << ", " << first;
  }
}

TEST(BaseName, SeesAnotherModelOrVariant) {
  expect_different({{"HuggingFaceTB/SmolLM2-135M", "HuggingFaceTB/SmolLM2-135M-Instruct"},
                    {"HuggingFaceTB/SmolLM2-135M", "openai-community/gpt2"},
                    {"acme/base", "acme/base-instruct"},
                    {"unsloth/tinyllama-bnb-4bit", "TinyLlama/TinyLlama-1.1B-Chat-v1.0"},
                    {"Qwen/Qwen3-0.6B-Base", "Qwen/Qwen3-0.6B"},
                    {"meta-llama/Llama-3.1-8B", "meta-llama/Meta-Llama-3-8B"},
                    {"Qwen/Qwen2.5-7B", "deepseek-ai/DeepSeek-R1-Distill-Qwen-7B"},
                    {"unsloth/gemma-3-4b-pt-bnb-4bit", "google/gemma-3-4b-it"},
                    {"Qwen/Qwen3-8B", "/cache/hub/models--Qwen--Qwen3-8B-Base/snapshots/0a1b"},
                    {"HuggingFaceTB/SmolLM2-135M", "/models/smollm2-135m-instruct/"},
                    {"HuggingFaceTB/SmolLM2-135M-Instruct", "/models/SmolLM2-135M"}},
                   true);
}

TEST(BaseName, TakesMirrorsAndQuantizedCopiesForTheSameModel) {
  expect_different(
      {{"Qwen/Qwen3-8B", "qwen/qwen3-8b"},
       {"unsloth/Meta-Llama-3.1-8B-Instruct-bnb-4bit", "meta-llama/Llama-3.1-8B-Instruct"},
       {"unsloth/qwen3-8b-unsloth-bnb-4bit", "Qwen/Qwen3-8B-FP8"},
       {"RedHatAI/Qwen3-8B-quantized.w4a16", "Qwen/Qwen3-8B-AWQ"},
       {"Qwen/Qwen2.5-7B-Instruct-GPTQ-Int4", "Qwen/Qwen2.5-7B-Instruct"},
       {"meta-llama/Llama-2-7b-chat-hf", "TheBloke/Llama-2-7B-Chat-AWQ"},
       {"acme/Qwen3-8B-copy", "Qwen/Qwen3-8B"},
       {"unsloth/tinyllama-chat-bnb-4bit", "TinyLlama/TinyLlama-1.1B-Chat-v1.0"},
       {"unsloth/mistral-7b-bnb-4bit", "mistralai/Mistral-7B-v0.1"},
       {"Qwen/Qwen3-8B", "/hub/models--Qwen--Qwen3-8B/snapshots/0a1b/"}},
      false);
}

TEST(BaseName, ConcludesNothingFromAnArbitraryPath) {
  expect_different({{"Qwen/Qwen3-8B", ""},
                    {"Qwen/Qwen3-8B", "/mnt/model"},
                    {"Qwen/Qwen3-8B", "./merged"},
                    {"Qwen/Qwen3-8B", "models/qwen"},
                    {"Qwen/Qwen3-8B", "sft/checkpoint-500"},
                    {"Qwen/Qwen3-8B", "/models/qwen3-8b-base"},
                    {"acme/base-instruct", "/data/base"},
                    {"meta-llama/Llama-3.1-8B-Instruct", "/models/llama-3.1-8b"},
                    {"/train/one", "/serve/other"}},
                   false);
}

TEST(BaseName, TakesACopyForAnotherEditionOfARepositoryOrADirectory) {
  const NamePairs editions = {{"acme/Qwen3-8B", "Qwen/Qwen3-8B"},
                              {"acme/Qwen3-8B-reupload", "/models/qwen"},
                              {"acme/Qwen3-8B-bnb-4bit", "./base"},
                              {"unsloth/Qwen3-8B", "/models/qwen"}};
  for (const auto& [one, other] : editions)
    EXPECT_TRUE(may_be_different_editions(one, other) && may_be_different_editions(other, one))
        << one;
  const NamePairs others = {{"Qwen/Qwen3-8B", "qwen/qwen3-8b"},
                            {"Qwen/Qwen3-8B", "/models/qwen3-8b-copy"},
                            {"meta-llama/Llama-2-7b-chat-hf", "/models/llama"},
                            {"/train/qwen-awq", "/models/qwen"},
                            {"acme/Qwen3-8B-reupload", ""}};
  for (const auto& [one, other] : others)
    EXPECT_FALSE(may_be_different_editions(one, other) || may_be_different_editions(other, one))
        << one;
}

}  // namespace
}  // namespace dynamod::adapter
