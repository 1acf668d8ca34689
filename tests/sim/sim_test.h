// The fixture of all workloads: one cluster from the test's seed, its invariants checked at the
// end, and on failure what is needed to run it again.
#pragma once

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/model_cluster.h"
#include "sim/seeds.h"

namespace dynamod::sim {

class SimTest : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  SimTest() : cluster(GetParam()) {}

  void TearDown() override;

  // Two ready workers that hold "my-lora", from an operator that runs.
  void quick_start(std::size_t workers = 2);

  ModelCluster cluster;
};

// A converged world; the failure says what is not so.
#define EXPECT_CONVERGES(limit) EXPECT_TRUE(cluster.converge(limit)) << cluster.difference()
#define ASSERT_CONVERGES(limit) ASSERT_TRUE(cluster.converge(limit)) << cluster.difference()

}  // namespace dynamod::sim
