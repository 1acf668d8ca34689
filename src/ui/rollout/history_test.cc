// The table and the document of `rollout history`.
#include "ui/rollout/history.h"

#include <gmock/gmock.h>

#include "ui/rollout/model_fixture.h"

namespace dynamod::rollout {
namespace {

TEST(History, ListsPastCurrentAndCanary) {
  std::vector history = {past(1, "s3://loras/v1", true), past(2, "s3://loras/typo", false)};
  history[0].data.digest = "sha256:" + std::string(64, '1');
  history[0].metadata.creation_timestamp = WallTime();
  EXPECT_EQ(history_table(model_with_canary(), history, ui::OutputFormat::kText),
            "REVISION   STATE        REPLACED               DIGEST                SOURCE\n"
            "1          Served       1970-01-01T00:00:00Z   sha256:111111111111   s3://loras/v1\n"
            "2          Incomplete   -                      -                     s3://loras/typo\n"
            "-          Current      -                      sha256:2222           s3://loras/v2\n"
            "-          Canary       -                      sha256:3333           s3://loras/v3\n");
}

TEST(History, LeavesOutChangesOfTheSecretAndTheInterval) {
  std::vector history = {past(1, "s3://loras/v1", true), past(2, "s3://loras/v1", true),
                         past(3, "s3://loras/v1", false), past(4, "s3://loras/v2", true),
                         past(5, "s3://loras/v2", true)};
  history[1].data.source.interval = "10m";
  history[2].data.source.secret_ref = history[4].data.source.secret_ref = {"other"};
  history[3].data.digest = "sha256:overwritten";
  std::vector<std::int64_t> numbers;
  for (const kinds::SourceRevision& one : distinct_revisions(ready_model(), history))
    numbers.push_back(one.revision);
  EXPECT_THAT(numbers, ::testing::ElementsAre(2, 3, 4));
}

TEST(History, CallsAParkedVersionKept) {
  kinds::DynamoModel model = ready_model();
  model.metadata.annotations["dynamod.dev/parked"] = "then";
  EXPECT_THAT(history_table(model, {}, ui::OutputFormat::kText), ::testing::HasSubstr("Kept"));
}

TEST(History, ShowsNoCredentials) {
  const std::string uri = "https://me:hunter2@example.com/a.tar?sig=hunter2";
  kinds::DynamoModel model = model_with_canary();
  model.spec.source->uri = model.spec.canary->source.uri = uri;
  const std::vector history = {past(1, uri, true)};
  const std::string text = history_table(model, history, ui::OutputFormat::kWide) +
                           encode_json(history_document(model, history));
  EXPECT_THAT(text, ::testing::HasSubstr("example.com/a.tar"));
  EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr("hunter2")));
}

TEST(History, TellsTheVersionsOfOneUriApart) {
  const kinds::ModelSource source{.uri = "s3://loras/v2"};
  const kinds::PastSource served{.source = source, .digest = "sha256:1", .served = true};
  EXPECT_TRUE(is_same_version(served, served));
  EXPECT_FALSE(is_same_version(served, {.source = source, .digest = "sha256:2", .served = true}));
  // An update that has not been accepted has no digest yet.
  EXPECT_FALSE(is_same_version(served, {.source = source}));
  // A version that was never loaded is no way back.
  EXPECT_TRUE(is_same_version({.source = source, .served = true}, served));
}

}  // namespace
}  // namespace dynamod::rollout
