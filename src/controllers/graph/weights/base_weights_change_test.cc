#include "controllers/graph/weights/base_weights_change.h"

#include <ranges>

#include <gtest/gtest.h>

namespace dynamod::controllers::graph {
namespace {

struct WorkerText {
  std::string command;  // Its words are separated by spaces.
  std::string annotation = {};
};

BaseWeights weights_of(const WorkerText& worker) {
  json::array words;
  for (const auto word : std::views::split(worker.command, ' '))
    words.emplace_back(std::string_view(word));
  const json::array env{json::object{{"name", "MODEL"}, {"value", "a/one"}}};
  const char* list = worker.command.starts_with("--") ? "args" : "command";
  return read_base_weights({{list, std::move(words)}, {"env", env}}, worker.annotation);
}

std::string with_digest(char digit) {
  return "one@sha256:" + std::string(64, digit);
}

TEST(BaseWeightsChange, NamesWhatChangesAndTheGuide) {
  const struct {
    WorkerText before, after;
    std::string_view change;
  } cases[] = {
      {{"vllm serve a/one"}, {"vllm serve a/two"}, "model changes from a/one to a/two."},
      {{"--model a/one"}, {"python3 -m dynamo.vllm --model=a/two"}, "from a/one to a/two."},
      {{"--model-path /m/one"}, {"--model-path /m/One"}, "from /m/one to /m/One."},
      {{"vllm serve $(MODEL)"}, {"sglang serve --model-path a/two"}, "from a/one to a/two."},
      {{"vllm serve a/one"}, {"vllm serve a/one --revision v2"}, "changes from main to v2."},
      {{"--model a/one --revision v1"}, {"--model a/one --revision v10"}, "from v1 to v10."},
      {{"--model a/one", "one"}, {"--model a/one", "two"}, "weights changes from one to two."},
      {{"--model a/one", "one,draft"}, {"--model a/one", "two,draft"}, "from one to two."},
      {{"--model a/one", "one,two"}, {"--model a/two", "one,two"}, "from a/one to a/two."},
      {{"--model a/one"}, {"--model a/two", "two"}, "from a/one to a/two."},
      {{"--model a/one", with_digest('a')}, {"--model a/one", with_digest('b')}, "digest for one."},
      {{"--model s3://u:secret@b/one"}, {"--model a/two"}, "model argument changes."},
  };

  for (const auto& [before, after, change] : cases) {
    const std::string warning =
        base_weights_warning(weights_of(before), weights_of(after)).value_or("");
    EXPECT_TRUE(warning.contains(change)) << after.command << ": " << warning;
    EXPECT_TRUE(warning.contains("trained for the old weights")) << warning;
    EXPECT_TRUE(warning.contains("docs/new-base-model.md")) << warning;
  }
}

TEST(BaseWeightsChange, IsSilentInBothDirectionsWhileTheWeightsStay) {
  const std::pair<WorkerText, WorkerText> cases[] = {
      {{"vllm serve a/one"}, {"vllm serve --max-model-len 9 --model=a/one"}},
      {{"vllm serve a/one"}, {"python3 -m dynamo.sglang --model-path A/One"}},
      {{"--model a/one"}, {"python3 -m dynamo.vllm --model $(MODEL) --enable-lora"}},
      {{"--model /m/one"}, {"--model /m/one/"}},
      {{"--model a/one"}, {"--revision main --model a/one"}},
      {{"--model a/one --revision 0123abc"}, {"--model a/one --revision 0123abcdef"}},
      {{"--model a/one"}, {"--model $(FROM_CONFIG_MAP)"}},
      {{"--model a/one --revision v1"}, {"--model a/one --config c.yaml"}},
      {{"--model a/one --revision v1"}, {"--model a/one", "one"}},
      {{"--model a/one", "false"}, {"--model a/one", "one"}},
      {{"--model a/one", "one"}, {"--model a/one", with_digest('a')}},
      {{"--model a/one", "one"}, {"--model a/one", "draft, one"}},
      {{"--model a/one", "one,draft"}, {"--model a/one", "one,other-draft"}},
      {{"vllm serve a/one", "one"}, {"vllm serve a/one --served-model-name a/one", "one"}},
  };
  for (const auto& [one, other] : cases) {
    EXPECT_EQ(base_weights_warning(weights_of(one), weights_of(other)), std::nullopt)
        << other.command << " " << other.annotation;
    EXPECT_EQ(base_weights_warning(weights_of(other), weights_of(one)), std::nullopt)
        << other.command << " " << other.annotation;
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
