// The routing state, driven by updates and routes as a gateway drives it.
#include "gateway/routing/fleet_view.h"

#include <gmock/gmock.h>

#include "base/system/rng.h"
#include "gateway/routing/fleet_fixture.h"

namespace dynamod::gateway {
namespace {

using placement::CopyState;
using placement::HoldingsUpdate;
using placement::Version;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr Demand kKeptOnly{.copies_max = 0};

TEST_F(FleetTest, UsesOnlyWorkersThatAreConnectedReadyAndCapable) {
  const WorkerId id = fleet_.add_worker("pod");
  EXPECT_FALSE(balancer_.route(Wanted::base_model()));
  ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"ensure"}}));
  EXPECT_FALSE(balancer_.route(Wanted::base_model()));
  ASSERT_TRUE(fleet_.apply(id, {.epoch = "e", .is_snapshot = true, .capabilities = {"carry"}}));
  EXPECT_FALSE(balancer_.route(Wanted::base_model()));
  ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"carry"}}));
  EXPECT_TRUE(balancer_.route(Wanted::base_model()));
  fleet_.disconnect(id);
  EXPECT_FALSE(balancer_.route(Wanted::base_model()));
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
  const WorkerRoute first = *route();
  EXPECT_TRUE(first.adds_copy);
  for (int count = 0; count < 1000; ++count) {
    const WorkerRoute next = *route();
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
      return balancer_.route({version, uid, kKeptOnly}, {.only = spare}).has_value();
    };
    EXPECT_EQ(is_routed(source), serves) << uid;
    fleet_.disconnect(keeper);
    EXPECT_EQ(is_routed(source), serves) << uid;
    EXPECT_TRUE(is_routed(spared)) << uid;
  }
}

TEST_F(FleetTest, CountsItsOwnRequestsOnce) {
  const WorkerId id = add({copy()});
  const WorkerRoute first = *route();
  const WorkerRoute second = *route();
  EXPECT_EQ(fleet_.load(id).requests, 2);
  ASSERT_TRUE(report(id, {.requests = 5, .copies = {copy(CopyState::kLoaded, 2)}}));
  EXPECT_EQ(fleet_.load(id).requests, 5);
  EXPECT_EQ(fleet_.load(id).active_adapters, 1);
  fleet_.finish(first);
  fleet_.finish(second);
  EXPECT_EQ(fleet_.load(id).requests, 3);
  EXPECT_EQ(fleet_.load(id).active_adapters, 0);
  ASSERT_TRUE(report(id, {.requests = 5}));
  EXPECT_EQ(fleet_.load(id).active_adapters, 1) << "the unchanged count is now of others";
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
  const WorkerRoute open = *route(kKeptOnly);
  ASSERT_TRUE(report(id, {.copies = {copy(CopyState::kGone)}}));
  EXPECT_FALSE(route(kKeptOnly));
  ASSERT_TRUE(report(id, {.copies = {copy()}}));
  ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"carry"}}));
  EXPECT_FALSE(route(kKeptOnly));
  fleet_.finish(open);
  EXPECT_EQ(fleet_.load(id).active_adapters, 0);
}

TEST_F(FleetTest, ATerminatingHolderServesUntilItsReplacementIsLoaded) {
  const WorkerId leaving = add({copy()});
  const WorkerId staying = add();
  fleet_.set_terminating(leaving);
  EXPECT_EQ(route(kKeptOnly)->worker, leaving);
  const WorkerRoute replacement = *route();
  EXPECT_EQ(replacement.worker, staying);
  EXPECT_EQ(route()->worker, leaving);
  fleet_.confirm(replacement, {});
  EXPECT_EQ(route()->worker, staying);
  EXPECT_EQ(balancer_.route(Wanted::base_model())->worker, staying);
  EXPECT_EQ(balancer_.route(Wanted::base_model(), {.excluded = {staying}})->worker, leaving);
}

TEST_F(FleetTest, ExclusionsApplyToOneRoute) {
  const WorkerId holder = add({copy()});
  const WorkerId other = add();
  const Constraints excluded{.excluded = {holder}};
  EXPECT_FALSE(balancer_.route({version_, "a", {}, Holders::kLoadedOnly}, excluded));
  EXPECT_EQ(balancer_.route({version_, "a"}, excluded)->worker, other);
  EXPECT_EQ(balancer_.route({version_, "a", {}, Holders::kLoadedOnly})->worker, holder);
}

TEST_F(FleetTest, AnIdIsReusedOnlyAfterItsLastRoute) {
  const WorkerId id = add({copy()});
  const WorkerRoute open = *route();
  fleet_.remove_worker(id);
  EXPECT_FALSE(route());
  EXPECT_NE(add(), id);
  fleet_.finish(open);
  EXPECT_EQ(add(), id);
  EXPECT_FALSE(route(kKeptOnly));
}

TEST_F(FleetTest, AllCountsReturnToZeroAfterRandomEvents) {
  Rng rng(25);
  std::vector<WorkerId> ids = {add(), add(), add()};
  std::vector<WorkerRoute> open;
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
  for (const WorkerRoute& chosen : open) fleet_.finish(chosen);
  for (const WorkerId id : ids) {
    ASSERT_TRUE(report(id, {.is_snapshot = true, .capabilities = {"carry"}}));
    EXPECT_EQ(fleet_.load(id).requests, 0);
    EXPECT_EQ(fleet_.load(id).active_adapters, 0);
  }
  EXPECT_TRUE(fleet_.versions_named("a").empty());
}

TEST_F(FleetTest, PeersAreTheHoldersAndThenTheEarlierLoaders) {
  const WorkerId first = add({copy(CopyState::kLoading)});
  const WorkerId second = add({copy(CopyState::kLoading)});
  EXPECT_THAT(fleet_.peers_for(version_, first).workers, IsEmpty());
  const WorkerId holder = add({copy(CopyState::kLoaded)});
  EXPECT_THAT(fleet_.peers_for(version_, second).workers, ElementsAre(holder, first));
  EXPECT_THAT(fleet_.peers_for({"uid-a", "source", "r2"}, second).workers, IsEmpty());
  fleet_.disconnect(holder);
  EXPECT_THAT(fleet_.peers_for(version_, second).workers, ElementsAre(first));
}

}  // namespace
}  // namespace dynamod::gateway
