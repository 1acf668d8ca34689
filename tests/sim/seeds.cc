// Seeds from the environment.
#include "sim/seeds.h"

#include <charconv>

#include <fmt/format.h>

#include "base/system/env.h"

namespace dynamod::sim {

namespace {

constexpr std::uint64_t kFewSeeds = 2;  // the operator's workloads take about a minute for each

}  // namespace

std::uint64_t number_from_env(const char* name, std::uint64_t otherwise) {
  const std::string text(base::Env::of_process().get(name));
  std::uint64_t number = otherwise;
  (void)std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::vector<std::uint64_t> sim_seeds() {
  if (const std::uint64_t one = number_from_env("DYNAMOD_SIM_SEED", 0); one != 0) return {one};
  std::vector<std::uint64_t> seeds;
  const std::uint64_t count = number_from_env("DYNAMOD_SIM_SEEDS", kFewSeeds);
  for (std::uint64_t seed = 1; seed <= count; ++seed) seeds.push_back(seed);
  return seeds;
}

std::string seed_name(const ::testing::TestParamInfo<std::uint64_t>& info) {
  return fmt::format("{}", info.param);
}

}  // namespace dynamod::sim
