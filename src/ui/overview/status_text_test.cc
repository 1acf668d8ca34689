// The status of a small namespace and of a large one.
#include "ui/overview/status_text.h"

#include <array>
#include <ranges>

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
  view.bases[0].serving_adapters = count;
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
  view.gateways = {{.ns = "team", .name = "g0", .is_ready = true}};
  EXPECT_EQ(status_text(view, {.ns = "team"}, {.urls = {"http://g/v1"}}),
            R"(Nothing needs attention.

BASE MODEL   WORKERS   ADAPTERS   SLOTS
base         1/1       2/2        3/8
URL: http://g/v1
Gateways: 1 of 1 ready; API keys are not required.

WORKER   STATUS   SLOTS   ON DEMAND
w0       Ready    3/8     2

MODEL   STATUS   PLACEMENT   COPIES   CANARY
m1      Ready    All         1        10%
m0      Ready    All         1        -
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
  EXPECT_THAT(text, HasSubstr("CANARY\nm9999   Failed: LoadFailed"));
  EXPECT_THAT(text, ::testing::EndsWith("and 9990 more (9990 Ready); -o wide lists all\n"));
  EXPECT_GT(std::ranges::count(status_text(view, {.ns = "team", .wide = true}), '\n'), 10'000);
}

// Each base model has its own URL. Every tenth model has a canary, and all names are long.
view::View healthy_fleet(std::uint32_t bases, std::uint32_t workers, std::uint32_t models,
                         StatusExtras& extras) {
  view::View view = view_with_models(models);
  const auto name = [](char kind, std::size_t i) { return fmt::format("{:x<90}{}", kind, i); };
  view.bases.resize(bases, view.bases.front());
  view.workers.resize(workers, view.workers.front());
  view.gateways.resize(workers, {.ns = "team", .is_ready = true});
  for (std::uint32_t i = 0; i < bases; ++i) {
    view.bases[i].name = name('b', i);
    view.bases[i].watched_since = WallTime();
    extras.urls.push_back(fmt::format("http://graph-{}-gateway.dynamo-system.svc:8000/v1", i));
  }
  for (std::uint32_t i = 0; i < workers; ++i) view.workers[i].name = name('w', i);
  for (std::uint32_t i = 0; i < models; ++i) {
    view::Model& model = view.models[i];
    model.model_name = name('m', i);
    model.base = name('b', i % bases);
    model.watched_since = WallTime();
    if (i % 10 == 0)
      model.canary = {.weight = 10, .is_ready = true, .comparison = telemetry::Comparison()};
  }
  return view;
}

TEST(StatusText, AHealthyFleetOfAnySizeFitsOneScreenWithItsUrlAndACanary) {
  const std::array<std::uint32_t, 3> sizes[] = {{1, 1, 1},     {1, 2, 3},        {1, 2, 1000},
                                                {2, 5, 16},    {3, 3, 3},        {1, 200, 10'000},
                                                {50, 100, 50}, {50, 200, 10'000}};
  for (const auto& [bases, workers, models] : sizes) {
    StatusExtras extras{.heading = "It runs.\nexport KUBECONFIG=kubeconfig\n"};
    const view::View view = healthy_fleet(bases, workers, models, extras);
    for (const TextOptions& options : {TextOptions{.ns = "team"}, TextOptions{.columns = 80}}) {
      const std::string text = status_text(view, options, extras);
      EXPECT_LT(std::ranges::count(text, '\n'), 24) << text;
      for (const auto line : std::views::split(text, '\n'))
        EXPECT_TRUE(options.columns == 0 || line.size() <= options.columns) << text;
      EXPECT_THAT(text, HasSubstr("URL: " + extras.urls.front()));
      EXPECT_THAT(text, HasSubstr("10%"));
    }
  }
}

TEST(StatusText, KeepsWholeNamesAndAllColumnsWithoutATerminal) {
  StatusExtras extras;
  const view::View view = healthy_fleet(1, 2, 5, extras);
  const std::string text = status_text(view, {.ns = "team"}, extras);
  for (const view::Model& model : view.models) EXPECT_THAT(text, HasSubstr(model.model_name + " "));
  for (const char* title : {"PLACEMENT", "COPIES", "LAST USED"})
    EXPECT_THAT(text, HasSubstr(title));
}

TEST(StatusText, PutsAModelWithAWarningBeforeTheOthers) {
  view::View view = view_with_models(1000);
  view.models.back().warnings = {"it has its own chat template"};
  EXPECT_THAT(status_text(view, {.ns = "team"}), HasSubstr("CANARY\nm999    Ready, 1 warning"));
}

TEST(StatusText, DoesNotCallAnInstanceWellWhileAnotherPodIsNotReady) {
  const StatusExtras extras{.unready_pods = {"  store: CrashLoopBackOff"}};
  for (const view::View& view : {view_with_models(1), view::View()}) {
    const std::string text = status_text(view, {.ns = "team"}, extras);
    EXPECT_THAT(text, HasSubstr("Other pods that are not ready:\n  store: CrashLoopBackOff\n"));
    EXPECT_THAT(text, ::testing::Not(HasSubstr("Nothing needs attention")));
  }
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
