// One tenant's sweep of cold adapters, beside another tenant.
#include "agent/copies/eviction.h"
#include "agent/demand/demand_fixture.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;

class SweepTest : public DemandTest {
 protected:
  SweepTest() { configure(Naming::kVersioned, 4); }

  CarriedRequest by(const std::string& tenant, const std::string& name) {
    CarriedRequest request = model(name);
    request.tenant = tenant;
    return request;
  }
};

TEST_F(SweepTest, EvictsItsOwnCopiesUntilTheOthersHaveLongBeenIdle) {
  EXPECT_EQ(ask(by("quiet", "q")), "fetch");
  for (const char* name : {"a", "b", "c", "d", "e"}) EXPECT_EQ(ask(by("loud", name)), "fetch");
  EXPECT_THAT(in_engine(), ::testing::ElementsAre("c", "d", "e", "q"));
  loop.run_for(kTenantShareIdleMax);
  EXPECT_EQ(ask(by("loud", "f")), "fetch");
  EXPECT_THAT(in_engine(), ::testing::ElementsAre("c", "d", "e", "f"));
}

TEST_F(SweepTest, WaitsForOneOfItsOwnBusyCopies) {
  EXPECT_EQ(ask(by("quiet", "q")), "fetch");
  std::vector<Pending> busy;
  for (const char* name : {"a", "b", "c", "d"}) {
    busy.push_back(begin(by("loud", name)));
    loop.run_for(2s);
  }
  EXPECT_EQ(word_of(busy[3]), "waiting");
  const Pending other = begin(by("quiet", "r"));
  loop.run_for(1s);
  EXPECT_THAT(in_engine(), ::testing::ElementsAre("a", "b", "c", "r"));
  busy[1].reset();
  loop.run_for(1s);
  EXPECT_THAT(in_engine(), ::testing::ElementsAre("a", "c", "d", "r"));
}

TEST_F(SweepTest, AQuietTenantPassesItsWaitingLoadAndPreemptsOneCopy) {
  std::vector<Pending> busy;
  for (const char* name : {"a", "b", "c", "d", "e", "f"}) {
    busy.push_back(begin(by("loud", name)));
    loop.run_for(2s);
  }
  const auto must_leave = [&](std::size_t index) {
    const std::optional<LeaseResult>& lease = *busy[index];
    return lease && whole->leases().is_preempted(by("loud", "a"), lease->value());
  };
  EXPECT_FALSE(must_leave(0));
  const Pending quiet = begin(by("quiet", "q"));
  loop.run_for(200ms);
  for (std::size_t index = 0; index < 4; ++index) EXPECT_EQ(must_leave(index), index == 0);
  busy[0].reset();
  loop.run_for(200ms);
  EXPECT_EQ(word_of(quiet), "fetch");
  EXPECT_FALSE(must_leave(1));
  busy[1].reset();
  loop.run_for(200ms);
  EXPECT_THAT(in_engine(), ::testing::ElementsAre("c", "d", "e", "q"));
}

TEST_F(SweepTest, TakesNoSlotFromAnEqualTenantThatIsActive) {
  for (const char* name : {"q", "r"}) EXPECT_EQ(ask(by("quiet", name)), "fetch");
  std::vector<Pending> busy;
  for (const char* name : {"a", "b", "c"}) {
    busy.push_back(begin(by("loud", name)));
    loop.run_for(2s);
  }
  EXPECT_EQ(word_of(busy[2]), "waiting");
  loop.run_for(kTenantActiveIdleMax);
  EXPECT_THAT(in_engine(), ::testing::ElementsAre("a", "b", "c", "r"));
}

TEST_F(SweepTest, AnotherTenantsLoadPassesItsQueuedOnes) {
  configure(Naming::kVersioned, 16);
  engine.latency = 1s;
  std::vector<Pending> sweep;
  for (const char* name : {"a", "b", "c", "d", "e", "f"}) sweep.push_back(begin(by("loud", name)));
  loop.run_for(500ms);
  EXPECT_EQ(ask(by("quiet", "q")), "fetch");
  EXPECT_EQ(in_engine().size(), 3);
}

TEST_F(SweepTest, AFullQueueOfLoadsLeavesRoomForAnotherTenant) {
  engine.latency = 1h;
  std::vector<Pending> sweep;
  CarriedRequest request = by("loud", "a");
  for (std::size_t count = 0; count <= kDemandLoadsMax; ++count) {
    request.model = request.version.uid = std::to_string(count);
    sweep.push_back(begin(request));
  }
  EXPECT_EQ(word_of(sweep.back()), "busy");
  EXPECT_EQ(word_of(begin(by("quiet", "q"))), "waiting");
}

}  // namespace
}  // namespace dynamod::agent
