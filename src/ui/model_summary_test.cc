// When models are counted instead of listed.
#include "ui/model_summary.h"

#include <gmock/gmock.h>

namespace dynamod::cli {
namespace {

// "<name>: <text>" of what is shown for a pod and these numbers of models.
std::vector<std::string> shown_for(std::size_t ready, std::size_t waiting, std::size_t failed) {
  ObjectWatch::Objects objects;
  objects[{"Pod", {"ns", "pod"}}].state = {Progress::kReady, "runs"};
  const auto add = [&objects](std::size_t count, Progress progress, const std::string& word) {
    for (std::size_t i = 0; i < count; ++i)
      objects[{"DynamoModel", {"ns", word + std::to_string(i)}}].state = {progress, word};
  };
  add(ready, Progress::kReady, "good");
  add(waiting, Progress::kWaiting, "slow");
  add(failed, Progress::kFailed, "bad");
  std::vector<std::string> lines;
  for (const auto& [key, object] : summarize_models(objects))
    lines.push_back(key.second.name + ": " + object.state.text);
  return lines;
}

TEST(SummarizeModels, CountsManyModelsAndListsTheFirstFailures) {
  using ::testing::ElementsAre;
  EXPECT_EQ(shown_for(kListedModelsMax, 0, 0).size(), kListedModelsMax + 1);
  EXPECT_THAT(shown_for(200, 0, 0), ElementsAre("*: all 200 models", "pod: runs"));
  EXPECT_THAT(shown_for(0, 200, 0), ElementsAre("*: 0 % of 200 models ready: slow", "pod: runs"));
  EXPECT_THAT(shown_for(199, 0, 1),
              ElementsAre("*: 90 % of 200 models ready; 1 failed", "bad0: bad", "pod: runs"));
  EXPECT_EQ(shown_for(0, 0, 200).size(), 7U);
}

TEST(SummarizeModels, CountsWarningsAndListsTheFirst) {
  ObjectWatch::Objects objects;
  for (int i = 0; i < 200; ++i)
    objects[{"DynamoModel", {"ns", std::to_string(i)}}].state.has_warning = i >= 180;
  const ObjectWatch::Objects shown = summarize_models(objects);
  EXPECT_EQ(shown.begin()->second.state.text, "all 200 models; 20 with a warning");
  EXPECT_EQ(shown.size(), 6U);
  EXPECT_TRUE(shown.contains({"DynamoModel", {"ns", "180"}}));
}

}  // namespace
}  // namespace dynamod::cli
