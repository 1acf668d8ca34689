#include "protocol/engines/hub_cache.h"

#include <gtest/gtest.h>

namespace dynamod::engines {
namespace {

TEST(FileNeeds, OnlyAVllmThatChoosesItsOwnTokenizerLooksAtTheLayout) {
  const std::pair<std::string, bool> rows[] = {
      {"vllm serve a/b", true},
      {"vllm serve a/b --tokenizer-mode=auto", true},
      {"vllm serve a/b --tokenizer_mode mistral", false},
      {"vllm serve a/b --tokenizer-mode hf", false},
      {"vllm serve a/b --tokenizer c/d", false},
      {"python3 -m dynamo.vllm --model a/b", false},
      {"python3 -m dynamo.vllm --model a/b --use-vllm-tokenizer", true},
      {"python3 -m sglang.launch_server --model-path a/b", false}};
  for (const auto& [command, expected] : rows) {
    const json::object container{{"command", json::array{"sh", "-c", command}}};
    EXPECT_EQ(file_needs(container, "a/b").tokenizer_follows_layout, expected) << command;
  }
}

}  // namespace
}  // namespace dynamod::engines
