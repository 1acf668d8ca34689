#include "controllers/graph/generations/pacing.h"

#include <array>
#include <random>

#include <gtest/gtest.h>

#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {
namespace {

int below(std::mt19937& random, int limit) {
  return static_cast<int>(random() % static_cast<unsigned>(limit));
}

TEST(PaceUpdate, ReleasesOldPodsAtThePaceOfTheSlowestRole) {
  using enum RoleProgress::Stage;

  const struct {
    const char* rule;
    std::vector<RoleProgress> roles;
    std::vector<std::int32_t> released;
  } cases[] = {
      {"a faster role waits", {{kPrefill, 3, 0, 1}, {kDecode, 3, 0, 0}}, {0, 0}},
      {"both advance", {{kPrefill, 3, 0, 2}, {kDecode, 3, 0, 1}}, {1, 1}},
      {"a single pod stays to the end", {{kPrefill, 1, 0, 1}, {kDecode, 4, 1, 2}}, {0, 3}},
      {"without surge, one of each goes", {{kPrefill, 3, 1, 0}, {kDecode, 3, 1, 0}}, {1, 1}},
      {"a lost stage frees the other", {{kPrefill, 1, 1, 0}, {kDecode, 8, 2, 0}}, {1, 8}},
      {"a stage may have two roles",
       {{kPrefill, 2, 0, 0}, {kDecode, 1, 1, 0}, {kDecode, 2, 0, 0}},
       {0, 1, 0}},
      {"aggregated roles serve alone", {{kBoth, 1, 1, 0}, {kBoth, 2, 0, 0}}, {1, 0}},
      {"a role without pods is ignored", {{kPrefill, 0, 0, 0}, {kDecode, 3, 0, 1}}, {0, 1}},
      {"a spare GPU is passed on", {{kPrefill, 3, 0, 1}, {kDecode, 3, 0, 0, true}}, {1, 0}},
      {"the waiting role frees its own", {{kPrefill, 1, 0, 1}, {kDecode, 3, 0, 0, true}}, {0, 1}},
      {"also at the end", {{kPrefill, 3, 0, 3}, {kDecode, 3, 0, 2, true}}, {3, 3}},
      {"but not for the last old pod", {{kPrefill, 1, 0, 1}, {kDecode, 1, 0, 0, true}}, {0, 0}},
  };

  for (const auto& one : cases) EXPECT_EQ(pace_update(one.roles), one.released) << one.rule;
}

TEST(PaceUpdate, StopsTheLastPodsAndScarceCopiesInOrder) {
  using enum RoleProgress::Stage;
  using enum kinds::CopySupply;
  constexpr bool kDrains = true;

  const struct {
    const char* rule;
    std::vector<RoleProgress> roles;
    std::vector<std::int32_t> released;
  } cases[] = {
      {"prefill ends first", {{kPrefill, 3, 0, 3, false, 1}, {kDecode, 3, 0, 3, false, 1}}, {3, 2}},
      {"decode waits while it drains",
       {{kPrefill, 3, 0, 3, false, 0, kDrains}, {kDecode, 3, 0, 3, false, 1}},
       {3, 2}},
      {"and then ends", {{kPrefill, 3, 0, 3}, {kDecode, 3, 0, 3, false, 1}}, {3, 3}},
      {"so does a plain worker beside prefill",
       {{kPrefill, 3, 0, 3, false, 1}, {kBoth, 3, 0, 3, false, 1}},
       {3, 2}},
      {"but not while prefill waits for it",
       {{kPrefill, 4, 1, 4, false, 1}, {kDecode, 2, 1, 1, false, 1}, {kDecode, 4, 1, 4, false, 1}},
       {3, 2, 3}},
      {"an outage is not prolonged",
       {{kPrefill, 1, 1, 0, false, 0, kDrains}, {kDecode, 2, 0, 1, false, 2}},
       {1, 2}},
      {"the user's allowance stays", {{kPrefill, 2, 0, 2, false, 1}, {kDecode, 1, 1, 1}}, {2, 1}},
      {"ample copies stop together", {{kBoth, 8, 2, 4, false, 6, kDrains}}, {6}},
      {"scarce copies stop singly", {{kBoth, 8, 2, 0, false, 8, !kDrains, kScarce}}, {1}},
      {"the next pod waits", {{kBoth, 8, 2, 4, false, 7, kDrains, kScarce}}, {1}},
      {"also for the new copies", {{kBoth, 8, 2, 4, false, 7, !kDrains, kRefilling}}, {1}},
      {"and then follows", {{kBoth, 8, 2, 4, false, 7, !kDrains, kScarce}}, {2}},
      {"but never before its replacement", {{kBoth, 3, 0, 1, false, 2, !kDrains, kScarce}}, {1}},
      {"decode pods without prefill serve nothing",
       {{kPrefill, 1, 0, 1}, {kDecode, 8, 2, 6, false, 4, kDrains, kScarce}},
       {1, 8}},
      {"the strategy stays valid", {{kBoth, 2, 1, 0, false, 4, kDrains, kScarce}}, {1}},
  };

  for (const auto& one : cases) EXPECT_EQ(pace_update(one.roles), one.released) << one.rule;
}

// Each step starts, stops or ends one pod, as far as the Deployments and the GPUs allow.
TEST(PaceUpdate, EndsInOrderWithOneSpareGpu) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    std::vector<RoleProgress> roles;
    for (const auto stage : {RoleProgress::Stage::kPrefill, RoleProgress::Stage::kDecode}) {
      const int replicas = 2 + below(random, 8);
      roles.push_back(
          {.stage = stage,
           .replicas = replicas,
           .unavailable_max = replicas / 4,
           .old_serving = replicas,
           .copies = seed % 2 == 0 ? kinds::CopySupply::kScarce : kinds::CopySupply::kAmple});
    }
    std::array<int, 2> draining = {};
    int free_gpus = 1;
    for (int step = 0; step < 1000; ++step) {
      const std::size_t i = random() % 2;
      RoleProgress& role = roles[i];
      const int action = below(random, 3);
      if (action == 0 && free_gpus > 0 && role.new_serving < role.replicas &&
          role.new_serving + role.old_serving <= role.replicas) {
        --free_gpus;
        ++role.new_serving;
      } else if (action == 1 && role.old_serving > role.replicas - pace_update(roles)[i]) {
        --role.old_serving;
        ++draining.at(i);
      } else if (action == 2 && draining.at(i) > 0) {
        --draining.at(i);
        ++free_gpus;
      }
      role.is_draining = draining.at(i) > 0;
      for (RoleProgress& one : roles)
        one.lacks_room = free_gpus + draining[0] + draining[1] == 0 &&
                         one.new_serving < one.replicas &&
                         one.new_serving + one.old_serving <= one.replicas;
      if (roles[0].old_serving + draining[0] == 0) continue;
      ASSERT_TRUE(role.copies == kinds::CopySupply::kAmple || draining.at(i) <= 1) << seed;
      ASSERT_GT(roles[1].old_serving, 0) << seed;
    }
    for (const RoleProgress& role : roles) {
      ASSERT_EQ(role.new_serving, role.replicas) << seed;
      ASSERT_EQ(role.old_serving, 0) << seed;
    }
  }
}

TEST(PaceUpdate, AlwaysEndsAndAlwaysLeavesACompleteGeneration) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    std::vector<RoleProgress> roles;
    std::vector<int> surges;
    for (const auto stage : {RoleProgress::Stage::kPrefill, RoleProgress::Stage::kDecode}) {
      const int replicas = 1 + below(random, 9);
      roles.push_back({stage, replicas, below(random, replicas)});
      surges.push_back(below(random, 3) + (roles.back().unavailable_max == 0 ? 1 : 0));
    }
    for (int step = 0; step < 200; ++step) {
      const std::vector<std::int32_t> released = pace_update(roles);
      ASSERT_TRUE((released[0] < roles[0].replicas && released[1] < roles[1].replicas) ||
                  (roles[0].new_serving > 0 && roles[1].new_serving > 0))
          << seed;
      const std::size_t i = random() % 2;
      if (roles[i].new_serving < std::min(roles[i].replicas, released[i] + surges[i]))
        ++roles[i].new_serving;
    }
    ASSERT_EQ(pace_update(roles), (std::vector{roles[0].replicas, roles[1].replicas})) << seed;
  }
}

TEST(RoleAtStart, ResolvesTheStrategyAsKubernetesDoes) {
  const struct {
    std::int32_t replicas;
    std::string_view key;
    std::string_view value;
    std::int32_t unavailable_max;
  } cases[] = {{3, kMaxSurge, "1%", 0},      {9, kMaxSurge, "1", 2},
               {3, kMaxSurge, "0%", 1},      {3, kMaxUnavailable, "50%", 1},
               {3, kMaxUnavailable, "7", 3}, {3, kStrategy, "Recreate", 3}};

  for (const auto& one : cases) {
    kinds::Component worker;
    worker.replicas = one.replicas;
    set_annotation(worker.pod_template, one.key, one.value);
    EXPECT_EQ(role_at_start(worker).unavailable_max, one.unavailable_max) << one.key << one.value;
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
