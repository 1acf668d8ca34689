// When a request that waits for its turn goes to another worker.
#include "gateway/routing/moves.h"

#include <functional>
#include <vector>

#include "gateway/routing/fleet_fixture.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

TEST(ChooseMove, NeedsAWorkerThatCanStartTheRequestClearlySooner) {
  constexpr SteadyTime kNow{1h};

  struct Scene {
    Candidate own{.load = {.slots = {32, 8}, .requests = 108, .active_adapters = 1, .started = 8},
                  .affinity = {.presence = Presence::kLoaded, .requests = 108}};
    Candidate other{.load = {.slots = {32, 8}}, .affinity = {.presence = Presence::kLoaded}};
    Demand demand;
    Waiter waiter{.ahead = 50, .waited = 20s};

    void queue(std::uint32_t waiting, SteadyTime since) {
      other.load.started = 8;
      other.load.requests = 8 + waiting;
      other.load.waiting_since = since;
    }
  };

  struct Case {
    const char* name;
    std::function<void(Scene&)> change;
    MoveChoice expected;
  };

  const MoveChoice moves{.worker = 1};
  const MoveChoice stays;
  const std::vector<Case> cases = {
      {"an idle holder", [](Scene&) {}, moves},
      {"it is next, and the other is idle", [](Scene& s) { s.waiter.ahead = 0; }, moves},
      {"it has only just arrived", [](Scene& s) { s.waiter.waited = 100ms; }, stays},
      {"a much shorter queue", [&](Scene& s) { s.queue(20, kNow - 1s); }, moves},
      {"a slightly shorter queue", [&](Scene& s) { s.queue(30, kNow - 1s); }, stays},
      {"a short queue that stands still", [&](Scene& s) { s.queue(2, kNow - 15s); }, stays},
      {"it is next, and the other's batch is full",
       [](Scene& s) {
         s.waiter.ahead = 0;
         s.queue(0, SteadyTime::max());
       },
       stays},
      {"it is next, and the other has no batch slot",
       [](Scene& s) {
         s.waiter.ahead = 0;
         s.other.load.active_adapters = 8;
       },
       stays},
      {"it lacks a batch slot, and a busier worker has one",
       [](Scene& s) {
         s.waiter.ahead = 0;
         s.own.load.active_adapters = 9;
         s.other.load.started = s.other.load.requests = 50;
       },
       moves},
      {"its cached prefix is worth more than its wait",
       [](Scene& s) {
         s.waiter.waited = 1s;
         s.demand.prompt_bytes = s.own.affinity.cached_bytes = 1'000'000;
       },
       stays},
      {"a terminating worker", [](Scene& s) { s.other.load.availability = Availability::kLeaving; },
       stays},
      {"a failing worker", [](Scene& s) { s.other.health.serving = Standing::kAvoided; }, stays},
      {"a worker that it has left", [](Scene& s) { s.other.is_excluded = true; }, stays},
      {"the other needs a copy first",
       [](Scene& s) { s.other.affinity = {}; },
       {.background_copy = 1}},
      {"that copy would stall many requests",
       [](Scene& s) {
         s.other.affinity = {};
         s.other.load.started = s.other.load.requests = 500;
       },
       stays},
      {"that copy is on its way",
       [](Scene& s) { s.other.affinity.presence = Presence::kDownloading; }, stays},
      {"it may have no further copy",
       [](Scene& s) {
         s.other.affinity = {};
         s.demand.copies_max = 1;
       },
       stays},
      {"it needs a load on either",
       [](Scene& s) {
         s.other.affinity = {};
         s.own.affinity.presence = Presence::kLoading;
       },
       moves},
      {"the other's loads fail",
       [](Scene& s) {
         s.other.affinity = {};
         s.own.affinity.presence = Presence::kLoading;
         s.other.health.loading = Standing::kNoLoads;
       },
       stays},
  };
  for (const Case& one : cases) {
    Scene scene;
    scene.demand.now = kNow;
    one.change(scene);
    EXPECT_EQ(choose_move(std::vector{scene.own, scene.other}, scene.demand, scene.waiter),
              one.expected)
        << one.name;
  }
}

// The first worker runs 8 requests, and 40 wait there. The second is idle.
class ReliefTest : public FleetTest {
 protected:
  ReliefTest() {
    for (int count = 0; count < 2; ++count) {
      const WorkerId id = fleet_.add_worker(std::to_string(count));
      EXPECT_TRUE(report(
          id, {.is_snapshot = true, .capabilities = {"carry", "recall"}, .copies = {copy()}}));
    }
    for (WorkerRoute& route : queued_)
      route = balancer_.route({version_, "a"}, {.only = 0}).value();
    report_first(placement::EngineProgress::kNormal);
  }

  void report_first(placement::EngineProgress progress) {
    EXPECT_TRUE(report(0, {.requests = 48, .progress = progress, .work = {.queue = {40, 10s}}}));
  }

  // Returns how many requests move.
  std::size_t relieve_all(const std::vector<WorkerId>& left = {}) {
    std::size_t moved = 0;
    for (WorkerRoute& route : queued_) (void)fleet_.place_in_queue(route);
    for (WorkerRoute& route : queued_) {
      const Balancer::Relief relief = balancer_.relieve(route, {version_, "a"}, 10s, left, {});
      if (!relief.move) continue;
      EXPECT_EQ(relief.move->worker, 1);
      fleet_.finish(route);
      ++moved;
    }
    return moved;
  }

  std::vector<WorkerRoute> queued_{40};
};

TEST_F(ReliefTest, AnIdleWorkerTakesAPartOfTheQueueBeforeItReportsAgain) {
  const std::size_t moved = relieve_all();
  EXPECT_GE(moved, 10);
  EXPECT_LE(moved, 20);
}

TEST_F(ReliefTest, NoRequestReturnsToAWorkerUnlessItsOwnTerminates) {
  EXPECT_EQ(relieve_all({1}), 0);
  report_first(placement::EngineProgress::kSuspect);
  EXPECT_EQ(relieve_all({1}), 0);
  fleet_.set_terminating(0);
  EXPECT_EQ(relieve_all({1}), 40);
}

TEST_F(ReliefTest, ASuspectWorkerLosesItsWholeQueue) {
  report_first(placement::EngineProgress::kSuspect);
  EXPECT_EQ(relieve_all(), 40);
}

TEST_F(ReliefTest, AWorkerThatTakesNoMoreRequestsStillLosesItsWholeQueue) {
  fleet_.set_terminating(0);
  EXPECT_TRUE(report(0, {.requests = 48, .work = {.queue = {40, 10s}}, .is_closed = true}));
  EXPECT_EQ(relieve_all(), 40);
}

TEST_F(ReliefTest, ATerminatingWorkerKeepsItsQueueIfNoOtherStays) {
  fleet_.set_terminating(0);
  fleet_.set_terminating(1);
  EXPECT_EQ(relieve_all(), 0);
}

}  // namespace
}  // namespace dynamod::gateway
