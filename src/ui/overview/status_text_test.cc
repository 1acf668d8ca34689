// The status of a small namespace and of a large one.
#include "ui/overview/status_text.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dynamod::overview {
namespace {

using ::testing::HasSubstr;

view::View view_with_models(std::uint32_t count) {
  view::View view{.bases = {{"team", "base", 1, 1, count, count, 3, 8}},
                  .workers = {{.ns = "team",
                               .name = "w0",
                               .base = "base",
                               .is_ready = true,
                               .is_live = true,
                               .slots = {.host = 8},
                               .kept = 1,
                               .on_demand = 2}}};
  for (std::uint32_t i = 0; i < count; ++i) {
    view.models.push_back({.ns = "team",
                           .name = fmt::format("m{}", i),
                           .base = "base",
                           .is_lora = true,
                           .policy = "All",
                           .health = view::Health::kReady,
                           .reason = "Ready",
                           .copies = {{.worker = "w0"}}});
  }
  return view;
}

TEST(StatusText, HasATableForEachKind) {
  view::View view = view_with_models(2);
  view.models[1].canary = view::Canary{.weight = 10, .is_ready = true};
  EXPECT_EQ(status_text(view, {.ns = "team"}), R"(Nothing needs attention.

BASE MODEL   WORKERS   ADAPTERS   SLOTS
base         1/1       2/2        3/8

WORKER   BASE MODEL   STATUS   SLOTS   ON DEMAND
w0       base         Ready    3/8     2

MODEL   BASE MODEL   STATUS   PLACEMENT   COPIES   CANARY
m1      base         Ready    All         1        10%
m0      base         Ready    All         1        -
)");
  EXPECT_THAT(status_text(view, {}), HasSubstr("NAMESPACE   WORKER"));
}

TEST(StatusText, ShowsTheOneFailureAmongManyModelsFirst) {
  view::View view = view_with_models(10'000);
  view.models.back().health = view::Health::kFailed;
  view.models.back().reason = "LoadFailed";
  view.attention = {{.name = "m9999", .summary = "Broken.", .message = "w0: no", .command = "why"}};
  view.attention_total = 1;
  const std::string text = status_text(view, {.ns = "team"});
  EXPECT_THAT(text, ::testing::StartsWith("Needs attention (1):\n  error: model m9999: Broken.\n"
                                          "    w0: no\n    run: why\n"));
  EXPECT_THAT(text, HasSubstr("CANARY\nm9999   base         Failed: LoadFailed"));
  EXPECT_THAT(text, ::testing::EndsWith("and 9985 more (9985 Ready); -o wide lists all\n"));
  EXPECT_GT(std::ranges::count(status_text(view, {.ns = "team", .wide = true}), '\n'), 10'000);
}

TEST(StatusText, CountsEachWorkerThatHoldsAVersionOnce) {
  view::View view = view_with_models(1);
  view.models[0].copies = {
      {.worker = "w0"},
      {.worker = "w0", .role = view::CopyRole::kDemand},
      {.worker = "w1", .state = view::CopyState::kFailed, .holds_previous = true},
      {.worker = "w2", .state = view::CopyState::kFailed},
      {.worker = "w3", .role = view::CopyRole::kCanary}};
  EXPECT_THAT(status_text(view, {.ns = "team"}), HasSubstr("All         2 "));
}

TEST(StatusText, FitsATerminalAndEndsWithWhatNeedsAttention) {
  view::View view = view_with_models(1);
  view.models[0].base = view.workers[0].base = view.bases[0].name = std::string(40, 'b');
  view.workers[0].sickness = "stalled";
  view.attention = {
      {.name = "m0", .summary = "Broken.", .message = std::string(500, 'x'), .command = "why"}};
  view.attention_total = 1;
  EXPECT_EQ(status_text(view, {.ns = "team", .columns = 80}),
            R"(BASE MODEL                                 WORKERS   ADAPTERS   SLOTS
bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb   1/1       1/1        3/8

WORKER   STATUS          SLOTS   ON DEMAND
w0       Sick: stalled   3/8     2

MODEL   STATUS   PLACEMENT   COPIES   CANARY
m0      Ready    All         1        -

Needs attention (1):
  error: model m0: Broken.
    )" + std::string(136, 'x') +
                "...\n    run: why\n");
}

TEST(StatusText, SaysWhatToDoWhenThereIsNothing) {
  EXPECT_THAT(status_text({}, {.ns = "team", .commands = {.ns = "team"}}),
              HasSubstr("`kubectl dynamo status -A`"));
  EXPECT_THAT(status_text(view_with_models(0), {.ns = "team"}), HasSubstr("add NAME URI"));
}

}  // namespace
}  // namespace dynamod::overview
