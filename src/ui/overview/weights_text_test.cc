// Managed base weights in `status`, `top` and `add`.
#include "ui/overview/weights_text.h"

#include <gmock/gmock.h>

#include "ui/overview/add_progress.h"
#include "ui/overview/status_text.h"
#include "ui/overview/top_text.h"

namespace dynamod::overview {
namespace {

using ::testing::HasSubstr;

view::View view_with_weights() {
  constexpr std::int64_t kGigabyte = 1'000'000'000;
  const kinds::WeightsStatus status{
      .revision = "b968826d9c46dd6066d109eabc6255188de91218",
      .digest = "sha256:" + std::string(64, 'a'),
      .size_bytes = 16 * kGigabyte,
      .reason = "NoSpace",
      .ready_workers = 1,
      .total_workers = 3,
      .workers = {{"w1", "Downloading", "", 4 * kGigabyte, kGigabyte, 3 * kGigabyte},
                  {"w2", "NoSpace", "the disk is full", kGigabyte, kGigabyte, -1}}};
  return {.models = {{.ns = "team",
                      .name = "qwen3",
                      .health = view::Health::kFailed,
                      .reason = "NoSpace",
                      .weights = view::weights_of(status)}}};
}

TEST(WeightsText, StatusHasThePinAndEachStartingWorker) {
  EXPECT_THAT(status_text(view_with_weights(), {.ns = "team"}), HasSubstr(R"(
WEIGHTS   REVISION       DIGEST                SIZE      VERIFIED
qwen3     b968826d9c46   sha256:aaaaaaaaaaaa   16.0 GB   1/3

STARTING WORKER   NEEDS   STATUS            DONE   FROM SOURCE   FROM PEERS
w2                qwen3   Failed: NoSpace   -      1.0 GB        -
w1                qwen3   Downloading       25%    1.0 GB        3.0 GB
)"));
}

TEST(WeightsText, AFailureHasNoBar) {
  EXPECT_THAT(top_text(view_with_weights(), {.ns = "team"}, 24), HasSubstr(R"(
Weights qwen3: 1/3 workers have verified revision b968826d9c46 (sha256:aaaaaaaaaaaa); 1 failed.
  w2   Failed: NoSpace: the disk is full
  w1   [==        ] Downloading 4.0 GB of 16.0 GB (1.0 GB from the source, 3.0 GB from peers)
)"));
}

TEST(WeightsText, BarsStayWithinTheirRows) {
  view::View view = view_with_weights();
  for (const std::uint32_t total : {3U, 100U}) {
    view.models[0].weights->total_workers = total;
    for (std::size_t rows = 0; rows < 7; ++rows)
      EXPECT_LE(std::ranges::count(downloads_text(view, "", rows), '\n'), rows);
  }
  EXPECT_THAT(progress_bars(view.models[0], 10), HasSubstr("and 97 more"));
}

TEST(WeightsText, AddWaitsForTheFilesAndNotForTheEngines) {
  const std::tuple<const char*, const char*, view::Health, AddOutcome> rows[] = {
      {"", "Ready", view::Health::kReady, AddOutcome::kWaiting},
      {"Downloading", "Downloading", view::Health::kProgressing, AddOutcome::kWaiting},
      {"Verified", "PodNotReady", view::Health::kFailed, AddOutcome::kReady},
      {"InvalidModel", "InvalidModel", view::Health::kFailed, AddOutcome::kFailed}};
  for (const auto& [of_weights, reason, health, outcome] : rows) {
    const view::Model model{
        .health = health, .reason = reason, .weights = view::Weights{.reason = of_weights}};
    EXPECT_EQ(AddJudge().judge({}, model, {}), outcome) << reason;
  }
}

TEST(WeightsText, ALogGetsEachTenthOnce) {
  view::Model model = view_with_weights().models[0];
  ProgressSteps steps;
  EXPECT_NE(steps.since_last(model), "");
  for (view::StartingWorker& worker : model.weights->workers) worker.done_bytes += 1;
  EXPECT_EQ(steps.since_last(model), "");
  for (view::StartingWorker& worker : model.weights->workers) worker.done_bytes *= 3;
  EXPECT_NE(steps.since_last(model), "");
}

}  // namespace
}  // namespace dynamod::overview
