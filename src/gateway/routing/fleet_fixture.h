// A fleet whose workers a test adds and reports for, and one adapter named "a".
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "gateway/routing/balancer.h"

namespace dynamod::gateway {

class FleetTest : public ::testing::Test {
 protected:
  WorkerId add(std::vector<placement::Copy> copies = {}) {
    const WorkerId id = fleet_.add_worker("pod-" + std::to_string(++pods_));
    EXPECT_TRUE(
        report(id, {.is_snapshot = true, .capabilities = {"carry"}, .copies = std::move(copies)}));
    return id;
  }

  Result<> report(WorkerId id, placement::HoldingsUpdate update = {}) {
    update.epoch = "e";
    update.sequence = ++sequences_[id];
    update.is_ready = true;
    update.slots = {.host = 4, .batch = 2};
    return fleet_.apply(id, update);
  }

  [[nodiscard]] placement::Copy copy(placement::CopyState state = placement::CopyState::kLoaded,
                                     std::uint32_t requests = 0) const {
    return {.version = version_, .name = "a", .state = state, .requests = requests};
  }

  std::optional<WorkerRoute> route(Demand demand = {}) {
    return balancer_.route({version_, "a", demand});
  }

  FleetView fleet_;
  Balancer balancer_{fleet_};
  placement::Version version_{"uid-a", "source", "r1"};
  std::map<WorkerId, std::uint64_t> sequences_;
  int pods_ = 0;
};

}  // namespace dynamod::gateway
