// One name over time: what Dynamo's frontend can reach under it, loads that wait for it, and
// renames.
#include "agent/demand/demand_fixture.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using placement::Copy;
using placement::CopyState;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class NamesTest : public DemandTest {
 protected:
  static CarriedRequest renamed(CarriedRequest request, std::string name) {
    request.model = std::move(name);
    return request;
  }
};

TEST_F(NamesTest, ARestartedAgentReportsWhatTheFrontendCanStillReach) {
  configure_dynamo(8);
  for (const char* name : {"a", "b", "c", "d", "e", "f"}) ask(model(name));
  engine.state = engine::EngineState::kStarting;
  configure_dynamo(8);
  loop.run_for(10s);
  EXPECT_EQ(reported().size(), 6U) << "before the engine's first list";
  engine.state = engine::EngineState::kReady;
  while (engine.held.size() == 6) loop.run_for(10ms);
  EXPECT_THAT(reported_as_requested(),
              ElementsAre(Copy{model("e").version, "e"}, Copy{model("f").version, "f"}));
  EXPECT_EQ(ask(model("f", "newer")), "fetch");
  loop.run_for(1s);
  EXPECT_THAT(reported_as_requested(), ElementsAre(Copy{model("f", "newer").version, "f"}));
  EXPECT_THAT(in_engine(), ElementsAre("f"));
}

TEST_F(NamesTest, ARestartedAgentKnowsDynamosVersionedNamesWithoutTheirDirectories) {
  configure_dynamo(8, Naming::kVersioned);
  keep(model("a"));
  keep(model("a", "newer"));
  EXPECT_EQ(ask(model("b")), "fetch");
  EXPECT_THAT(in_engine(), ElementsAre("a", "a", "b"));
  engine.calls.clear();
  configure_dynamo(8, Naming::kVersioned);
  loop.run_for(10s);
  EXPECT_EQ(ask(without_uri(model("a", "newer"))), "hit");
  EXPECT_EQ(ask(model("b")), "disk");
  EXPECT_THAT(engine.calls, IsEmpty());
  loop.run_for(1min);
  EXPECT_THAT(in_engine(), ElementsAre("a", "b"));
}

TEST_F(NamesTest, AFrontendNeedsANewVersionedNameAfterARename) {
  configure_dynamo(8, Naming::kVersioned);
  EXPECT_EQ(ask(model("a")), "fetch");
  EXPECT_EQ(ask(renamed(model("a"), "b")), "disk");
  loop.run_for(2s);
  EXPECT_THAT(in_engine(), ElementsAre("b"));
}

TEST_F(NamesTest, GatewaysLearnEachOthersDemands) {
  configure_dynamo(8);
  EXPECT_EQ(call("POST", "/v1/shares", R"({"gateway":"a","requests":7})").second,
            R"({"others":[]})");
  EXPECT_EQ(call("POST", "/v1/shares", R"({"gateway":"b"})").second, R"({"others":[7]})");
  EXPECT_EQ(call("POST", "/v1/shares", "{}").first, 400);
}

TEST_F(NamesTest, ACopyIsReportedWhileItsEvictionFails) {
  configure_dynamo(2);
  ask(model("a"));
  engine.unload_failure = {Error::Kind::kTimeout, "no answer"};
  call("POST", "/v1/revocations", R"({"uids":["uid-a"]})");
  loop.run_for(1min);
  EXPECT_THAT(reported_as_requested(), ElementsAre(Copy{model("a").version, "a"}));
  engine.unload_failure.reset();
  loop.run_for(2s);
  EXPECT_THAT(reported(), IsEmpty());
}

TEST_F(NamesTest, ALoadWithoutAnAnswerIsReportedUntilItIsUnloaded) {
  configure_dynamo(2);
  engine.load_failures[""] = {Error::Kind::kTimeout, "no answer"};
  EXPECT_EQ(ask(model("a")), "elsewhere");
  EXPECT_THAT(reported_as_requested(), ElementsAre(Copy{model("a").version, "a"}));
  loop.run_for(1min);
  EXPECT_THAT(reported(), IsEmpty());
  engine.held["a"] = "";
  engine.unload_failure = {Error::Kind::kTimeout, "no answer"};
  loop.run_for(6s);
  EXPECT_THAT(reported_as_requested(), ElementsAre(Copy{model("a").version, "a"}));
}

TEST_F(NamesTest, AModelThatIsRevokedDuringItsLoadIsUnloaded) {
  configure_dynamo(2);
  engine.latency = 1s;
  const Pending request = begin(model("a"));
  call("POST", "/v1/revocations", R"({"uids":["uid-a"]})");
  loop.run_for(2s);
  EXPECT_THAT(engine.calls, ElementsAre("load a", "unload a"));
  EXPECT_THAT(reported(), IsEmpty());
}

// A gateway holds the requests for a name while any worker reports another version of it.
TEST_F(NamesTest, AWorkerThatHasEndedHasNoDemandCopies) {
  configure_dynamo(2);
  ask(model("a"));
  engine.state = engine::EngineState::kStarting;
  engine.cause = engine::HealthCause::kNotListening;
  loop.run_for(6s);
  EXPECT_THAT(reported(), IsEmpty());
}

TEST_F(NamesTest, ARenamedDemandCopyLeavesTheFrontendAtOnce) {
  configure_dynamo(2);
  ask(model("a"));
  EXPECT_EQ(ask(renamed(model("a"), "b")), "disk");
  loop.run_for(1s);
  EXPECT_THAT(in_engine(), ElementsAre("b"));
}

TEST_F(NamesTest, AKeptCopyServesAgainWhenItsOtherNameIsReleased) {
  for (const Naming naming : {Naming::kVersioned, Naming::kUnchanged}) {
    configure(naming, 4);
    keep(model("a"));
    keep(renamed(model("a"), "b"));
    unload("b");
    EXPECT_THAT(reported_as_requested(),
                ElementsAre(Copy{model("a").version, "a", CopyState::kLoaded, true}));
    loop.run_for(1min);
    EXPECT_EQ(ask(without_uri(model("a"))), "hit");
    unload("a");
    loop.run_for(1min);
    EXPECT_THAT(in_engine(), IsEmpty());
  }
}

TEST_F(NamesTest, ALoadThatWaitsForAnotherVersionsRequestsDelaysNoOther) {
  configure(Naming::kUnchanged, 4);
  Pending stream = begin(model("a"));
  const Pending update = begin(model("a", "newer"));
  EXPECT_EQ(ask(model("b")), "fetch");
  EXPECT_EQ(word_of(update), "waiting");
  stream.reset();
  loop.run_for(1ms);
  EXPECT_EQ(word_of(update), "fetch");
}

TEST_F(NamesTest, ALoadThatWaitsForASlowEvictionOfItsNameDelaysNoOther) {
  configure_dynamo(2);
  ask(model("a"));
  ask(model("b"));
  engine.unload_latency = 2min;  // the worker finishes a long stream first
  begin(model("c"));
  loop.run_for(1s);
  engine.unload_latency = {};
  CarriedRequest patient = model("a");
  patient.hold = kHoldMax;
  const Pending again = begin(patient);
  EXPECT_EQ(ask(model("d")), "fetch");
  loop.run_for(2min);
  EXPECT_EQ(word_of(again), "disk");
}

TEST_F(NamesTest, TwoVersionsThatArriveTogetherAreBothServed) {
  configure(Naming::kUnchanged, 4);
  engine.latency = 1s;
  Pending first = begin(model("a"));
  const Pending second = begin(model("a", "newer"));
  loop.run_for(2s);
  EXPECT_EQ(word_of(first), "fetch");
  first.reset();
  loop.run_for(2s);
  EXPECT_EQ(word_of(second), "fetch");
}

}  // namespace
}  // namespace dynamod::agent
