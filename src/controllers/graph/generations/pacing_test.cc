#include "controllers/graph/generations/pacing.h"

#include <random>

#include <gtest/gtest.h>

#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {
namespace {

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

TEST(PaceUpdate, AlwaysEndsAndAlwaysLeavesACompleteGeneration) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](int limit) {
      return static_cast<int>(random() % static_cast<unsigned>(limit));
    };
    std::vector<RoleProgress> roles;
    std::vector<int> surges;
    for (const auto stage : {RoleProgress::Stage::kPrefill, RoleProgress::Stage::kDecode}) {
      const int replicas = 1 + below(9);
      roles.push_back({stage, replicas, below(replicas)});
      surges.push_back(below(3) + (roles.back().unavailable_max == 0 ? 1 : 0));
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
