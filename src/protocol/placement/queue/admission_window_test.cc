// The window after each kind of sample.
#include "protocol/placement/queue/admission_window.h"

#include <gmock/gmock.h>

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;

TEST(AdmissionWindow, FollowsTheFirstSample) {
  using Sample = AdmissionWindow::Sample;
  for (const auto& [sample, size] : std::initializer_list<std::pair<Sample, std::size_t>>{
           {{std::nullopt, true, 16, true}, SIZE_MAX},
           {{EngineQueue{16, 0}, true, 16, true}, 32},   // it runs all that it has
           {{EngineQueue{4, 0}, true, 16, true}, 20},    // slow readers must not starve it
           {{EngineQueue{0, 0}, false, 16, true}, 18},   // in a long step
           {{EngineQueue{0, 0}, false, 9, false}, 16},   // likewise, and nothing waits
           {{EngineQueue{9, 0}, true, 9, false}, 25},    // room for a burst
           {{EngineQueue{8, 1}, true, 9, false}, 16},    // a short queue is no reason to shrink
           {{EngineQueue{8, 8}, true, 16, true}, 10},    // it is full
           {{EngineQueue{8, 8}, true, 11, true}, 10},    // the same gauges, a little later
           {{EngineQueue{64, 192}, true, 16, true}, 8},  // sixteen sequences for each request
           {{EngineQueue{0, 500}, true, 1, true}, 2}}) {
    AdmissionWindow window;
    window.update(sample, SteadyTime() + 1h);
    EXPECT_EQ(window.size(), size) << "with " << sample.in_flight << " in flight";
  }
}

TEST(AdmissionWindow, DoublesUntilTheEngineIsFullAndThenProbesInSmallSteps) {
  AdmissionWindow window;
  std::vector<std::size_t> sizes;
  SteadyTime now = {};
  for (const std::size_t capacity : {200U, 200U, 200U, 200U, 200U, 200U, 200U, 300U, 300U}) {
    const std::size_t running = std::min(window.size(), capacity);
    window.update({EngineQueue{running, window.size() - running}, true, window.size(), true},
                  now += 1s);
    sizes.push_back(window.size());
  }
  EXPECT_THAT(sizes, ::testing::ElementsAre(32, 64, 128, 256, 344, 212, 212, 224, 248));
  window.note_idle();
  EXPECT_EQ(window.size(), AdmissionWindow::kInitial);
}

TEST(AdmissionWindow, WhileTheBatchGrowsTwoStepsOfPromptsWaitInTheEngine) {
  AdmissionWindow window;
  window.update({EngineQueue{20, 60}, true, 80, true}, {});
  window.update({EngineQueue{40, 40}, true, 80, true}, SteadyTime() + 250ms);
  EXPECT_EQ(window.size(), 80);
}

TEST(AdmissionWindow, ABurstMayHaveWhatTheEngineHasRunUpToItsTokens) {
  for (const auto& [tokens, size] : {std::pair(40.0, 170U), std::pair(4000.0, 24U)}) {
    AdmissionWindow window;
    window.update({EngineQueue{160, 0}, true, 160, false}, {});
    window.note_idle();
    for (int count = 0; count < 500; ++count) window.stretch(tokens);
    EXPECT_EQ(window.size(), size);
  }
}

TEST(AdmissionWindow, BetweenRareSamplesStreamsShowWhetherTheEngineHasAQueue) {
  using Traffic = AdmissionWindow::Traffic;
  for (const auto& [traffic, size] : std::initializer_list<std::pair<Traffic, std::size_t>>{
           {{10, 10, 1}, 12}, {{10, 10, 5}, 10}, {{10, 0, 0}, 10}}) {
    AdmissionWindow window;
    window.update({EngineQueue{8, 8}, true, 16, true}, {});
    window.estimate(traffic, SteadyTime() + 2s);
    EXPECT_EQ(window.size(), size) << traffic.silent_streams;
  }
}

TEST(AdmissionWindow, MetricsThatNeverArriveHoldNothingBack) {
  AdmissionWindow window;
  window.note_silence({});
  window.note_silence({});
  EXPECT_FALSE(window.is_unlimited());
  window.note_silence({});
  EXPECT_TRUE(window.is_unlimited());
  window.update({EngineQueue{8, 92}, true, 100, false}, {});
  EXPECT_EQ(window.size(), 10);
  window.update({}, {});
  window.note_idle();
  EXPECT_FALSE(window.is_unlimited());
}

}  // namespace
}  // namespace dynamod::placement
