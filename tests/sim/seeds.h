// Which seeds the workloads of every simulation run with.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::sim {

// 1 to DYNAMOD_SIM_SEEDS (default: 2), or the one that DYNAMOD_SIM_SEED names.
[[nodiscard]] std::vector<std::uint64_t> sim_seeds();
[[nodiscard]] std::string seed_name(const ::testing::TestParamInfo<std::uint64_t>& info);
[[nodiscard]] std::uint64_t number_from_env(const char* name, std::uint64_t otherwise);

#define DYNAMOD_SIM_WORKLOAD(workload) \
  INSTANTIATE_TEST_SUITE_P(Seeds, workload, ::testing::ValuesIn(sim_seeds()), seed_name)

}  // namespace dynamod::sim
