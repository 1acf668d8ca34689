// What a failure prints.
#include "sim/sim_test.h"

#include <iostream>

#include <fmt/format.h>

namespace dynamod::sim {

namespace {

constexpr std::size_t kLinesShown = 60;  // DYNAMOD_SIM_LINES changes it

}  // namespace

void SimTest::TearDown() {
  for (const std::string& violation : cluster.invariants.violations()) ADD_FAILURE() << violation;
  if (!HasFailure()) return;
  const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
  std::cerr << fmt::format("To run it again: DYNAMOD_SIM_SEED={} sim_test --gtest_filter='{}.{}'\n",
                           GetParam(), test->test_suite_name(), test->name());
  const auto& lines = cluster.lines();
  const std::size_t shown = number_from_env("DYNAMOD_SIM_LINES", kLinesShown);
  const std::size_t first = lines.size() > shown ? lines.size() - shown : 0;
  for (std::size_t i = first; i < lines.size(); ++i) std::cerr << "  " << lines[i] << "\n";
}

void SimTest::quick_start(std::size_t workers) {
  cluster.start_operator();
  cluster.add_pods(workers);
  cluster.apply_lora("my-lora");
  ASSERT_CONVERGES(std::chrono::minutes(1));
}

}  // namespace dynamod::sim
