#include "controllers/graph/generations/pacing.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {
namespace {

using enum Coupling;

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
      {"a faster role waits", {{kPrefill, 3, 0, 1, false, 3}, {kDecode, 3, 0, 0}}, {0, 0}},
      {"both advance", {{kPrefill, 3, 0, 2, false, 3}, {kDecode, 3, 0, 1}}, {1, 1}},
      {"a single pod stays to the end",
       {{kPrefill, 1, 0, 1, false, 1}, {kDecode, 4, 1, 2, false, 2}},
       {0, 3}},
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

  for (const auto& one : cases)
    EXPECT_EQ(release_limits(one.roles, kNewGeneration), one.released) << one.rule;
}

TEST(PaceUpdate, StopsTheLastPodsInOrder) {
  using enum RoleProgress::Stage;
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
  };

  for (const auto& one : cases)
    EXPECT_EQ(release_limits(one.roles, kNewGeneration), one.released) << one.rule;
}

TEST(PaceUpdate, LimitsTheSurgeOfARoleThatGivesUpAPod) {
  using enum RoleProgress::Stage;
  using enum Handover;
  constexpr std::nullopt_t kUsers = std::nullopt;
  const RoleProgress gives{kPrefill, 2, 1, 0, false, 2};
  const RoleProgress keeps{kDecode, 2, 0, 0, false, 2};

  const struct {
    const char* rule;
    std::vector<RoleProgress> roles;
    Coupling coupling;
    Handover handover;
    std::vector<RolePace> paces;
  } cases[] = {
      {"beside another role", {gives, keeps}, kNewGeneration, kDone, {{1, 0}, {0, 1}}},
      {"also in a restart", {gives, keeps}, kSameGeneration, kDone, {{1, 0}, {0, kUsers}}},
      {"but not alone", {gives}, kSameGeneration, kDone, {{1, kUsers}}},
      {"nor beside a role that is done",
       {gives, {kDecode, 2, 0, 2}},
       kSameGeneration,
       kDone,
       {{1, kUsers}, {2, kUsers}}},
      {"a handover keeps the pod", {gives, keeps}, kNewGeneration, kUnderWay, {{0, 1}, {0, 1}}},
      {"but no unready one",
       {{kBoth, 2, 1, 0, false, 1, false, 1}},
       kSameGeneration,
       kUnderWay,
       {{1, kUsers}}},
      {"full slots need a further pod",
       {{kPrefill, 4, 1, 1, false, 3}, {kDecode, 4, 1, 1, false, 3}},
       kNewGeneration,
       kNeedsWorker,
       {{1, 1}, {1, 1}}},
      {"a GPU that is given back is not taken again",
       {{kPrefill, 3, 0, 1, false, 2, true}, {kDecode, 3, 0, 0, false, 3}},
       kNewGeneration,
       kDone,
       {{1, 0}, {0, kUsers}}},
  };

  for (const auto& one : cases)
    EXPECT_EQ(pace_update(one.roles, one.coupling, one.handover), one.paces) << one.rule;
}

// Plays the Deployments and a scheduler that knows nothing of roles, one random step at a time.
class Rollout {
 public:
  struct Role : RoleProgress {
    int surge = 1;
    int pending = 0;
    int starting = 0;
    int draining = 0;
    RolePace pace = {.released = 0, .surge = 0};
  };

  Rollout(std::vector<Role> roles, Coupling coupling, int spare_gpus, std::mt19937& random)
      : roles_(std::move(roles)), coupling_(coupling), free_gpus_(spare_gpus), random_(random) {}

  void step() {
    Role& role = roles_[random_() % roles_.size()];
    const int new_pods = role.pending + role.starting + role.new_serving;
    const int surge = std::min(role.surge, role.pace.surge.value_or(role.surge));
    switch (below(random_, 6)) {
      case 0:
        return reconcile();
      case 1:
        if (new_pods < role.replicas && new_pods + role.old_serving < role.replicas + surge)
          ++role.pending;
        return;
      case 2:
        if (role.old_serving > role.replicas - role.pace.released)
          move(role.old_serving, role.draining);
        return;
      case 3:
        return move(role.draining, free_gpus_);
      case 4:
        if (free_gpus_ == 0 || role.pending == 0) return;
        --free_gpus_;
        return move(role.pending, role.starting);
      default:
        return move(role.starting, role.new_serving);
    }
  }

  [[nodiscard]] bool has_ended() const {
    return std::ranges::all_of(roles_, [](const Role& role) {
      return role.old_serving == 0 && role.new_serving == role.replicas;
    });
  }

  [[nodiscard]] bool serves() const {
    const auto in_every_role = [&](auto count) { return std::ranges::all_of(roles_, count); };
    if (coupling_ == kSameGeneration)
      return in_every_role([](const Role& one) { return one.old_serving + one.new_serving > 0; });
    const auto has_pair = [&](int Role::* pods) {
      const auto has_stage = [&](bool prefills) {
        return std::ranges::any_of(roles_, [&](const Role& one) {
          return (one.stage == RoleProgress::Stage::kPrefill) == prefills && one.*pods > 0;
        });
      };
      return has_stage(true) && has_stage(false);
    };
    return has_pair(&Role::old_serving) || has_pair(&Role::new_serving);
  }

  // Returns by how many pods a role is beyond the user's maxUnavailable. Once a stage of the old
  // generation may end, the other's old pods go too, because they would serve nothing.
  [[nodiscard]] int excess() const {
    if (has_ended_stage_) return 0;
    int most = 0;
    for (const Role& one : roles_)
      most = std::max(most, one.replicas - one.old_serving - one.new_serving - one.unavailable_max);
    return most;
  }

  [[nodiscard]] std::string text() const {
    std::string text = fmt::format("{} free GPUs", free_gpus_);
    for (const Role& one : roles_)
      text += fmt::format("; replicas {} unavailable {} surge {}: old {} new {} pending {}",
                          one.replicas, one.unavailable_max, one.surge, one.old_serving,
                          one.new_serving, one.pending);
    return text;
  }

 private:
  static void move(int& from, int& to) {
    if (from == 0) return;
    --from;
    ++to;
  }

  void reconcile() {
    const bool is_full = free_gpus_ == 0 && std::ranges::none_of(roles_, &Role::draining);
    std::vector<RoleProgress> progress;
    for (Role& role : roles_) {
      role.is_draining = role.draining > 0;
      role.lacks_room = is_full && role.pending > 0;
      progress.push_back(role);
    }
    const Handover handover = below(random_, 4) == 0 ? Handover::kUnderWay : Handover::kDone;
    const std::vector<RolePace> paces = pace_update(progress, coupling_, handover);
    for (std::size_t i = 0; i < paces.size(); ++i) roles_[i].pace = paces[i];
    const std::vector<std::int32_t> limits = release_limits(progress, coupling_);
    has_ended_stage_ |= coupling_ == kNewGeneration && limits[0] == roles_[0].replicas;
  }

  std::vector<Role> roles_;
  Coupling coupling_;
  int free_gpus_;
  bool has_ended_stage_ = false;
  std::mt19937& random_;
};

// There is enough room if every role may lose a pod, or else with one spare GPU. A role with a
// single replica needs a spare GPU of its own.
TEST(PaceUpdate, AnUpdateWithEnoughRoomEndsInAnyOrderOfScheduling) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    const bool has_no_spare = below(random, 3) == 0;
    std::vector<Rollout::Role> roles(2 + random() % 2);
    int single_roles = 0;
    for (Rollout::Role& role : roles) {
      role.stage =
          &role == roles.data() ? RoleProgress::Stage::kPrefill : RoleProgress::Stage::kDecode;
      role.old_serving = role.replicas = (has_no_spare ? 2 : 1) + below(random, 8);
      role.unavailable_max = std::max(below(random, (role.replicas + 1) / 2), has_no_spare ? 1 : 0);
      role.surge = below(random, 3) + (role.unavailable_max == 0 ? 1 : 0);
      single_roles += role.replicas == 1 ? 1 : 0;
    }
    const Coupling coupling = below(random, 4) == 0 ? kSameGeneration : kNewGeneration;
    Rollout rollout(roles, coupling, has_no_spare ? 0 : std::max(single_roles, 1), random);
    for (int step = 0; step < 5000 && !rollout.has_ended(); ++step) {
      rollout.step();
      ASSERT_TRUE(rollout.serves()) << seed << ": " << rollout.text();
      ASSERT_LE(rollout.excess(), 1) << seed << ": " << rollout.text();
    }
    EXPECT_TRUE(rollout.has_ended()) << seed << ": " << rollout.text();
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
      const std::vector<std::int32_t> released = release_limits(roles, kNewGeneration);
      ASSERT_TRUE((released[0] < roles[0].replicas && released[1] < roles[1].replicas) ||
                  (roles[0].new_serving > 0 && roles[1].new_serving > 0))
          << seed;
      const std::size_t i = random() % 2;
      if (roles[i].new_serving < std::min(roles[i].replicas, released[i] + surges[i]))
        ++roles[i].new_serving;
    }
    ASSERT_EQ(release_limits(roles, kNewGeneration),
              (std::vector{roles[0].replicas, roles[1].replicas}))
        << seed;
  }
}

TEST(HoldOldPods, NeverExceedsTheUsersSurgeAndAlwaysGivesAValidStrategy) {
  const struct {
    json::value users_surge;
    const char* released;
    const char* surge;
    const char* limits;
    bool is_paused;
  } cases[] = {{"25%", "0", "", R"({"maxSurge":"25%","maxUnavailable":0})", false},
               {"25%", "1", "0", R"({"maxSurge":0,"maxUnavailable":1})", false},
               {3, "0", "1", R"({"maxSurge":1,"maxUnavailable":0})", false},
               {"0%", "2", "1", R"({"maxSurge":"0%","maxUnavailable":2})", false},
               {0, "0", "1", R"({"maxSurge":0,"maxUnavailable":1})", true}};

  for (const auto& one : cases) {
    json::object spec;
    make_object(make_object(spec, "strategy"), "rollingUpdate")["maxSurge"] = one.users_surge;
    hold_old_pods(spec, {.annotations = {{std::string(kReleasedPods), one.released},
                                         {std::string(kSurgePods), one.surge}}});
    EXPECT_EQ(encode_json(object_at(spec, "strategy.rollingUpdate")), one.limits);
    EXPECT_EQ(spec.contains("paused"), one.is_paused) << one.limits;
    EXPECT_TRUE(holds_old_pods(spec));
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
