// The routing state, driven by updates and routes as a gateway drives it.
#include "gateway/routing/fleet.h"

#include <map>
#include <set>

#include <gmock/gmock.h>

#include "base/system/rng.h"

namespace dynamod::gateway {
namespace {

using placement::Copy;
using placement::CopyState;
using placement::HoldingsUpdate;
using placement::Version;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr placement::Demand kKeptOnly{.copies_max = 0};

class FleetTest : public ::testing::Test {
 protected:
  WorkerId add(std::vector<Copy> copies = {}) {
    const WorkerId id = fleet_.add_worker("pod-" + std::to_string(++pods_));
    EXPECT_TRUE(report(id, {.is_snapshot = true,
                            .capabilities = {"carry", "on-demand"},
                            .copies = std::move(copies)}));
    return id;
  }

  Result<> report(WorkerId id, HoldingsUpdate update = {}) {
    update.epoch = "e";
    update.sequence = ++sequences_[id];
    update.is_ready = true;
    update.slots = {.host = 4, .batch = 2};
    return fleet_.apply(id, update);
  }

  [[nodiscard]] Copy copy(CopyState state = CopyState::kLoaded, std::uint32_t requests = 0) const {
    return {.version = version_, .name = "a", .state = state, .requests = requests};
  }

  std::optional<Fleet::Route> route(placement::Demand demand = {}) {
    return fleet_.route({version_, "a", demand});
  }

  Fleet fleet_;
  Version version_{"uid-a", "source", "r1"};
  std::map<WorkerId, std::uint64_t> sequences_;
  int pods_ = 0;
};

TEST_F(FleetTest, UsesOnlyWorkersThatAreConnectedReadyAndCapable) {
  const WorkerId id = fleet_.add_worker("pod");
  EXPECT_FALSE(fleet_.route(Wanted::base_model()));
  ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"ensure"}}));
  EXPECT_FALSE(fleet_.route(Wanted::base_model()));
  ASSERT_TRUE(fleet_.apply(id, {.epoch = "e", .is_snapshot = true, .capabilities = {"carry"}}));
  EXPECT_FALSE(fleet_.route(Wanted::base_model()));
  ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"carry"}}));
  EXPECT_TRUE(fleet_.route(Wanted::base_model()));
  EXPECT_FALSE(route()) << "it cannot load on demand";
  fleet_.disconnect(id);
  EXPECT_FALSE(fleet_.route(Wanted::base_model()));
  EXPECT_EQ(fleet_.usable_workers(), 0);
}

TEST_F(FleetTest, AGapOrAnotherEpochDisconnects) {
  const WorkerId gap = add();
  ++sequences_[gap];
  EXPECT_FALSE(report(gap));
  EXPECT_FALSE(report(gap)) << "only a snapshot connects it again";
  const WorkerId restarted = add();
  EXPECT_FALSE(fleet_.apply(restarted, {.epoch = "other", .sequence = 2, .is_ready = true}));
  EXPECT_EQ(fleet_.usable_workers(), 0);
}

TEST_F(FleetTest, RefusesTooManyCopies) {
  const WorkerId id = add();
  HoldingsUpdate update;
  for (std::size_t index = 0; index <= kCopiesPerWorkerMax; ++index) {
    update.copies.push_back(
        {.version = {.uid = std::to_string(index)}, .name = std::to_string(index)});
  }
  EXPECT_EQ(report(id, std::move(update)).error().kind, Error::Kind::kTooLarge);
  EXPECT_EQ(fleet_.usable_workers(), 0);
}

TEST_F(FleetTest, ABurstForAColdAdapterCausesOneLoad) {
  for (int count = 0; count < 5; ++count) add();
  const Fleet::Route first = *route();
  EXPECT_TRUE(first.adds_copy);
  for (int count = 0; count < 1000; ++count) {
    const Fleet::Route next = *route();
    ASSERT_EQ(next.worker, first.worker);
    ASSERT_FALSE(next.adds_copy);
    ASSERT_TRUE(report(first.worker)) << "an update that does not know the copy yet";
  }
  fleet_.confirm(first, {});
  EXPECT_TRUE(route()->background_copy) << "once it is loaded, the overload adds a copy";
}

TEST_F(FleetTest, ASpareCopyServesASourceOnlyWithTheContentOfAKeptOne) {
  const struct {
    std::string revision;
    std::string content;
    bool serves;
  } cases[] = {{"r1", "old", false},
               {"r2", "old", false},
               {"r1", "new", true},
               {"r1", "", false},
               {"r2", "", true}};

  for (const auto& [revision, content, serves] : cases) {
    const std::string uid = revision + content;
    const Version source{uid, "source"};
    const Version spared{uid, "source", revision};
    const WorkerId keeper =
        add({{.version = {uid, "source", "r2"}, .name = uid, .is_kept = true, .content = "new"}});
    const WorkerId spare = add({{.version = spared, .name = uid, .content = content}});
    const auto is_routed = [&](const Version& version) {
      return fleet_.route({version, uid, kKeptOnly}, {.only = spare}).has_value();
    };
    EXPECT_EQ(is_routed(source), serves) << uid;
    fleet_.disconnect(keeper);
    EXPECT_EQ(is_routed(source), serves) << uid;
    EXPECT_TRUE(is_routed(spared)) << uid;
  }
}

TEST_F(FleetTest, CountsItsOwnRequestsOnce) {
  const WorkerId id = add({copy()});
  const Fleet::Route first = *route();
  const Fleet::Route second = *route();
  EXPECT_EQ(fleet_.loads()[id].requests, 2);
  ASSERT_TRUE(report(id, {.requests = 5, .copies = {copy(CopyState::kLoaded, 2)}}));
  EXPECT_EQ(fleet_.loads()[id].requests, 5);
  EXPECT_EQ(fleet_.loads()[id].active_adapters, 1);
  fleet_.finish(first);
  fleet_.finish(second);
  EXPECT_EQ(fleet_.loads()[id].requests, 3);
  EXPECT_EQ(fleet_.loads()[id].active_adapters, 0);
  ASSERT_TRUE(report(id, {.requests = 5}));
  EXPECT_EQ(fleet_.loads()[id].active_adapters, 1) << "the unchanged count is now of others";
}

TEST_F(FleetTest, ForgetsACopyThatIsRefusedOrNeverReported) {
  const WorkerId id = add();
  fleet_.finish(*route(), AttemptResult::kRefused);
  EXPECT_FALSE(route(kKeptOnly));
  fleet_.finish(*route());
  ASSERT_TRUE(report(id));
  fleet_.finish(route(kKeptOnly).value());
  ASSERT_TRUE(report(id));
  EXPECT_FALSE(route(kKeptOnly));
}

TEST_F(FleetTest, OnlyTheWantedVersionIsAHolder) {
  add({{.version = {"uid-old", "source", "r1"}, .name = "a"},
       {.version = {"uid-a", "other", "r1"}, .name = "a"},
       {.version = {"uid-a", "source", "r0"}, .name = "a"}});
  EXPECT_FALSE(route(kKeptOnly));
  version_.revision = "";
  EXPECT_TRUE(route(kKeptOnly));
}

TEST_F(FleetTest, ASnapshotOrAnEvictionEndsAHolder) {
  const WorkerId id = add({copy()});
  const Fleet::Route open = *route(kKeptOnly);
  ASSERT_TRUE(report(id, {.copies = {copy(CopyState::kGone)}}));
  EXPECT_FALSE(route(kKeptOnly));
  ASSERT_TRUE(report(id, {.copies = {copy()}}));
  ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"carry"}}));
  EXPECT_FALSE(route(kKeptOnly));
  fleet_.finish(open);
  EXPECT_EQ(fleet_.loads()[id].active_adapters, 0);
}

TEST_F(FleetTest, ATerminatingHolderServesUntilItsReplacementIsLoaded) {
  const WorkerId leaving = add({copy()});
  const WorkerId staying = add();
  fleet_.set_terminating(leaving);
  EXPECT_EQ(route(kKeptOnly)->worker, leaving);
  const Fleet::Route replacement = *route();
  EXPECT_EQ(replacement.worker, staying);
  EXPECT_EQ(route()->worker, leaving);
  fleet_.confirm(replacement, {});
  EXPECT_EQ(route()->worker, staying);
  EXPECT_EQ(fleet_.route(Wanted::base_model())->worker, staying);
  EXPECT_EQ(fleet_.route(Wanted::base_model(), {.excluded = {staying}})->worker, leaving);
}

TEST_F(FleetTest, ExclusionsApplyToOneRoute) {
  const WorkerId holder = add({copy()});
  const WorkerId other = add();
  const Constraints excluded{.excluded = {holder}};
  EXPECT_FALSE(fleet_.route({version_, "a", {}, Holders::kLoadedOnly}, excluded));
  EXPECT_EQ(fleet_.route({version_, "a"}, excluded)->worker, other);
  EXPECT_EQ(fleet_.route({version_, "a", {}, Holders::kLoadedOnly})->worker, holder);
}

TEST_F(FleetTest, AnIdIsReusedOnlyAfterItsLastRoute) {
  const WorkerId id = add({copy()});
  const Fleet::Route open = *route();
  fleet_.remove_worker(id);
  EXPECT_FALSE(route());
  EXPECT_NE(add(), id);
  fleet_.finish(open);
  EXPECT_EQ(add(), id);
  EXPECT_FALSE(route(kKeptOnly));
}

TEST_F(FleetTest, ConflictsAreOtherModelsAndOutdatedDemandCopies) {
  add({copy()});
  const WorkerId other_model = add({{.version = {"uid-old"}, .name = "a", .is_kept = true}});
  const WorkerId outdated = add({{.version = {"uid-a", "source", "r0"}, .name = "a"}});
  add({{.version = {"uid-a", "source", "r0"}, .name = "a", .is_kept = true}});
  add({{.version = {"uid-a", "next", ""}, .name = "a", .state = CopyState::kLoading}});
  EXPECT_THAT(fleet_.conflicts(version_, "a"), ElementsAre(other_model, outdated));
  ASSERT_TRUE(report(other_model, {.copies = {{.version = {"uid-old"}, .name = "renamed"}}}));
  EXPECT_THAT(fleet_.conflicts(version_, "a"), ElementsAre(outdated));
}

TEST_F(FleetTest, TheOperatorsRollingUpdateIsNoConflict) {
  add({{.version = {"uid-a", "previous", ""}, .name = "a"}});
  EXPECT_THAT(fleet_.conflicts({"uid-a", "source", ""}, "a"), IsEmpty());
}

TEST_F(FleetTest, UseIsReportedOncePerIntervalToHoldersThatMayEvict) {
  const WorkerId id = add({copy()});
  add({{.version = version_, .name = "a", .is_kept = true}});
  const Fleet::Route open = *route();
  const Duration interval = std::chrono::seconds(2);
  EXPECT_THAT(fleet_.take_use_reports(open, {}, interval), ElementsAre(id));
  EXPECT_THAT(fleet_.take_use_reports(open, SteadyTime(interval / 2), interval), IsEmpty());
  EXPECT_THAT(fleet_.take_use_reports(open, SteadyTime(interval), interval), ElementsAre(id));
}

TEST_F(FleetTest, AllCountsReturnToZeroAfterRandomEvents) {
  Rng rng(25);
  std::vector<WorkerId> ids = {add(), add(), add()};
  std::vector<Fleet::Route> open;
  for (int step = 0; step < 5000; ++step) {
    version_.uid = std::to_string(rng.between(0, 5));
    WorkerId& id = ids[rng.between(0, 2)];
    const auto requests = static_cast<std::uint32_t>(rng.between(0, 2));
    const std::uint64_t event = rng.between(0, 20);
    if (event < 7) {
      if (const auto chosen = route()) open.push_back(*chosen);
    } else if (event < 14 && !open.empty()) {
      std::swap(open[rng.between(0, open.size() - 1)], open.back());
      if (event < 10) fleet_.confirm(open.back(), {});
      fleet_.finish(open.back(), event < 12 ? AttemptResult::kAnswered : AttemptResult::kRefused);
      open.pop_back();
    } else if (event < 20) {
      const auto state = static_cast<CopyState>(rng.between(0, 2));
      ASSERT_TRUE(report(id, {.requests = requests, .copies = {copy(state, requests)}}));
    } else {
      fleet_.remove_worker(id);
      id = add();
    }
  }
  for (const Fleet::Route& chosen : open) fleet_.finish(chosen);
  for (const WorkerId id : ids) {
    ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"carry"}}));
    EXPECT_EQ(fleet_.loads()[id].requests, 0);
    EXPECT_EQ(fleet_.loads()[id].active_adapters, 0);
  }
  EXPECT_THAT(fleet_.conflicts(Version{"none"}, "a"), IsEmpty());
}

TEST_F(FleetTest, PeersAreTheHoldersAndThenTheEarlierLoaders) {
  const auto add_peer = [this](CopyState state) {
    const WorkerId id = add();
    EXPECT_TRUE(report(
        id, {.is_snapshot = true, .capabilities = {"carry", "peers"}, .copies = {copy(state)}}));
    return id;
  };
  const WorkerId first = add_peer(CopyState::kLoading);
  const WorkerId second = add_peer(CopyState::kLoading);
  add({copy()});  // an older agent
  EXPECT_THAT(fleet_.peers_for(version_, first).workers, IsEmpty());
  const WorkerId holder = add_peer(CopyState::kLoaded);
  EXPECT_THAT(fleet_.peers_for(version_, second).workers, ElementsAre(holder, first));
  EXPECT_THAT(fleet_.peers_for({"uid-a", "source", "r2"}, second).workers, IsEmpty());
  fleet_.disconnect(holder);
  EXPECT_THAT(fleet_.peers_for(version_, second).workers, ElementsAre(first));
}

}  // namespace
}  // namespace dynamod::gateway
