// Traffic by model and version, and its absence.
#include "ui/overview/top_text.h"

#include <algorithm>

#include <gmock/gmock.h>

namespace dynamod::overview {
namespace {

view::View view_with_traffic() {
  const view::Rates all{20, 1, view::Quantiles{0.05, 1.5, 2}};
  const view::ModelTraffic split{"team", "a", all, 0.99, 3, {18, 0, {}}, view::Rates{2, 1, {}}};
  return {.connection = {view::Connection::State::kConnected},
          .is_complete = true,
          .gateways = {{.name = "g", .is_ready = true}},
          .traffic = view::Traffic{all, 0.99, 3, {}, {split, {"team", "b"}, {"team", "c"}}}};
}

TEST(TopText, ShowsEachVersionOfAModelWithACanary) {
  EXPECT_EQ(top_text(view_with_traffic(), {.ns = "team"}, 8),
            R"(Requests: 20.0/s   In flight: 3   Errors: 5.0%   Hit rate: 99.0%
First token: p50 50ms, p95 1.5s   Whole answer: -

MODEL   VERSION   REQ/S   ERRORS   TTFT P50   TTFT P95   HITS    ACTIVE
a       all       20.0    5.0%     50ms       1.5s       99.0%   3
a       stable    18.0    0.0%     -          -          -       -
a       canary    2.0     50.0%    -          -          -       -
and 2 more
)");
}

TEST(TopText, NamesTheBaseModelsOfNamesakes) {
  view::View view = view_with_traffic();
  view.traffic->models = {{.ns = "team", .model_name = "a", .all = {10}, .base = "llama"},
                          {.ns = "team", .model_name = "a", .all = {2}, .base = "qwen"}};
  EXPECT_THAT(top_text(view, {.ns = "team"}, 8), ::testing::EndsWith(R"(
MODEL   BASE MODEL   VERSION   REQ/S   ERRORS   TTFT P50   TTFT P95   HITS   ACTIVE
a       llama        stable    10.0    0.0%     -          -          -      0
a       qwen         stable    2.0     0.0%     -          -          -      0
)"));
}

view::View view_with_tenants() {
  view::View view = view_with_traffic();
  view.traffic->tokens = {120'000, 30'000, 950};
  view.traffic->tenants.assign(100, {"team", "\x1b" + std::string(62, 'x')});
  view.traffic->tenants.front() = {"team", "acme", false, {10, 1}, 2, 3, 0.25, {2e6, 1e6, 40}};
  view.traffic->active_tenants = 10'000;
  return view;
}

TEST(TopText, ShowsTheBusiestTenants) {
  const std::string text = top_text(view_with_tenants(), {.ns = "team", .columns = 80}, 14);
  EXPECT_THAT(text, ::testing::HasSubstr("Tokens: 120.0k/s in, 950/s out   Cached: 25.0%"));
  EXPECT_THAT(text, ::testing::EndsWith(R"(

TENANT                         REQ/S   ERRORS   LIMITED   OUT/S   CACHED
acme                           10.0    10.0%    20.0%     40      50.0%
\x1bxxxxxxxxxx...xxxxxxxxxxx   0.0     -        -         0       -
and 9998 more
)"));
}

TEST(TopScreen, StylesHeadingsCanariesAndRowsWithErrors) {
  using enum LineStyle;
  view::View view = view_with_traffic();
  const auto styles = [&view] {
    StyledText screen = top_screen(view, {.ns = "team"}, 8);
    return std::vector{screen.styles[0], screen.styles[3], screen.styles[4], screen.styles[5],
                       screen.styles[6]};
  };
  EXPECT_THAT(styles(), ::testing::ElementsAre(kError, kHeading, kError, kPlain, kError));
  view::ModelTraffic& model = view.traffic->models.front();
  view.traffic->all.errors_per_second = model.all.errors_per_second = 0;
  model.canary = view::Rates();
  EXPECT_THAT(styles(), ::testing::ElementsAre(kStrong, kHeading, kPlain, kPlain, kCanary));
}

TEST(TopText, BothTablesFitTheScreen) {
  for (std::size_t rows = 6; rows < 120; ++rows) {
    const std::string text = top_text(view_with_tenants(), {.ns = "team"}, rows);
    EXPECT_LE(std::ranges::count(text, '\n'), rows) << text;
  }
}

TEST(TopText, WithoutKeysTheModelsHaveTheTokens) {
  view::View view = view_with_traffic();
  view.traffic->models.front().tokens = {100, 50, 7};
  view.traffic->tenants = {{"team", "base", true}};
  view.traffic->active_tenants = 1;
  EXPECT_THAT(top_text(view, {}, 24),
              ::testing::ContainsRegex("CACHED\nteam +a +all [^\n]* 100 +7 +50.0%\n.*OTHER MODEL"));
}

TEST(TopText, SaysWhenTheNumbersAreIncomplete) {
  view::View view = view_with_traffic();
  view.gateways.push_back({.name = "h", .problem = "refused"});
  EXPECT_THAT(top_text(view, {}, 24), ::testing::StartsWith("Gateway h: refused\n"));
  view.connection = {view::Connection::State::kDisconnected, "Lost."};
  EXPECT_THAT(top_text(view, {}, 24), ::testing::StartsWith("Lost.\n"));
}

TEST(CheckGateways, NamesTheMissingGatewayOrPermission) {
  EXPECT_TRUE(check_gateways({}, {}));
  EXPECT_TRUE(check_gateways(view_with_traffic(), {}));
  EXPECT_THAT(check_gateways({.is_complete = true}, {.ns = "team"}).error().message,
              ::testing::HasSubstr("dynamod.dev/gateway=true"));
  EXPECT_EQ(check_gateways({.is_complete = true, .notices = {"Forbidden."}}, {}).error().message,
            "Forbidden.");
}

TEST(CheckGateways, OnePermittedGatewayIsEnough) {
  view::View view{.connection = {view::Connection::State::kConnected},
                  .is_complete = true,
                  .notices = {"Forbidden."},
                  .gateways = {{.ns = "other", .is_forbidden = true}}};
  EXPECT_FALSE(check_gateways(view, {}));
  view.gateways.push_back({.ns = "team"});
  EXPECT_TRUE(check_gateways(view, {}));
  EXPECT_THAT(top_text(view, {}, 24), ::testing::StartsWith("Forbidden.\n"));
}

TEST(TopText, SaysWhatIsShortAndWhoSuffers) {
  view::View view = view_with_traffic();
  view.bases = {{.ns = "team",
                 .name = "qwen",
                 .workers = 2,
                 .ready_workers = 2,
                 .load = view::Load{16, 212, 6.4, 0.31, view::Shortage::kWorkers}}};
  view.attention = {{.name = "rare",
                     .summary = "Of 3 recent requests, 3 failed.",
                     .reason = view::kRequestTrouble}};
  view.gateways[0].unnamed_errors = 7;
  EXPECT_THAT(top_text(view, {.ns = "team", .columns = 80}, 24), ::testing::HasSubstr(R"(

BASE MODEL   WORKERS   RUNNING   WAITING   WAIT AVG   KV CACHE
qwen         2/2       16        212       6.4s       31%
Workers are short: add more.

rare: Of 3 recent requests, 3 failed.
Recent errors before a model (unknown name, key, limit or memory): 7

MODEL )"));
}

}  // namespace
}  // namespace dynamod::overview
