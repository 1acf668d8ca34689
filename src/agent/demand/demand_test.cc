// Loads on demand, eviction, kept copies and versions, as requests and the engine see them.
#include <filesystem>

#include "agent/demand/demand_fixture.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

TEST_F(DemandTest, AMissIsFetchedOnceAndThenComesFromTheDisk) {
  EXPECT_EQ(ask(model("a")), "fetch");
  EXPECT_EQ(ask(model("a")), "hit");
  EXPECT_EQ(ask(model("b")), "fetch");
  EXPECT_EQ(ask(model("c")), "fetch");
  EXPECT_THAT(in_engine(), ElementsAre("b", "c"));
  files->looks = files->reads = 0;
  const auto journal_before = loop.await(storage->read_journal());
  EXPECT_EQ(ask(model("a")), "disk");
  EXPECT_EQ(files->looks + files->reads, 0U);
  EXPECT_EQ(loop.await(storage->read_journal()), journal_before);
  EXPECT_THAT(metrics.text(), HasSubstr("dynamod_agent_evictions_total 2"));
  EXPECT_THAT(metrics.text(), HasSubstr(R"(dynamod_agent_demand_loads_total{result="disk"} 1)"));
}

TEST_F(DemandTest, TrafficChangesOnlyResidentsAndFirstLoadsInTheList) {
  list();  // The operator lists a new agent before it sends a load.
  keep(model("kept"));
  json::object before = listing();
  ask(model("a"));
  ask(model("b"));
  loop.run_for(1min);
  json::object after = listing();
  EXPECT_EQ(text_in(array_in(after, "resident").at(0).as_object(), "uid"), "uid-b");
  before.erase("resident");
  after.erase("resident");
  EXPECT_EQ(after.erase("firstLoads"), 1U);
  EXPECT_EQ(before, after);
  EXPECT_THAT(list(), HasSubstr(R"("loras":{"kept":)"));
  EXPECT_THAT(list(), HasSubstr(R"("hostSlots":2,"batchSlots":1,"gateway":false)"));
}

TEST_F(DemandTest, TheNextAgentReportsAFirstLoadUntilTheOperatorHasNamedIt) {
  list();
  ask(model("a"));
  const json::array first_loads = array_in(listing(), "firstLoads");
  ASSERT_THAT(first_loads, SizeIs(1));
  stop();
  start();
  EXPECT_EQ(array_in(listing(), "firstLoads"), first_loads);

  const placement::RetentionUpdate update{
      .named = {{.uid = "uid-a", .serving = {string_at(first_loads[0], "digest")}}},
      .is_first = true,
      .is_current = true};
  call("POST", "/v1/revocations", placement::encode_retention(update));
  stop();
  start();
  EXPECT_THAT(array_in(listing(), "firstLoads"), IsEmpty());
}

TEST_F(DemandTest, AThousandColdRequestsAreOneLoad) {
  engine.latency = 1s;
  std::vector<Pending> requests;
  for (int i = 0; i < 1000; ++i) requests.push_back(begin(model("a")));
  loop.run_for(1s);
  for (const Pending& request : requests) ASSERT_EQ(word_of(request), "fetch");
  EXPECT_THAT(engine.calls, SizeIs(1));
}

TEST_F(DemandTest, EvictsTheLeastRecentlyUsedThatIsNeitherKeptNorInFlight) {
  configure(Naming::kVersioned, 4);
  keep(model("kept"));
  const LeaseResult busy = acquire(model("busy"));
  ask(model("a"));
  ask(model("b"));
  ask(model("a"));
  ask(model("c"));
  EXPECT_THAT(in_engine(), ElementsAre("a", "busy", "c", "kept"));
}

TEST_F(DemandTest, LoadsOneAtATimeInTheOrderOfArrival) {
  configure(Naming::kUnchanged, 0);
  engine.latency = 1s;
  const std::vector requests{begin(model("c")), begin(model("a")), begin(model("b"))};
  loop.run_for(1500ms);
  EXPECT_THAT(engine.calls, ElementsAre("load c", "load a"));
}

TEST_F(DemandTest, ALoadWaitsForBusySlotsAndIsNotStarved) {
  Pending first_a = begin(model("a"));
  const std::vector busy_b{begin(model("b")), begin(model("b"))};
  Pending cold = begin(model("c"));
  EXPECT_EQ(ask(model("a")), "hit");
  loop.run_for(2s);
  const Pending later_a = begin(model("a"));
  EXPECT_EQ(word_of(later_a), "waiting");
  EXPECT_EQ(ask(model("b")), "hit");
  EXPECT_EQ(word_of(cold), "waiting");
  EXPECT_THAT(in_engine(), ElementsAre("a", "b"));
  first_a.reset();
  loop.run_for(1ms);
  EXPECT_EQ(word_of(cold), "fetch");
  cold.reset();
  loop.run_for(1ms);
  EXPECT_EQ(word_of(later_a), "disk");
}

TEST_F(DemandTest, AHoldEndsWhileTheLoadGoesOn) {
  engine.latency = 1min;
  EXPECT_EQ(ask(model("a")), "loading");
  loop.run_for(30s);
  EXPECT_EQ(ask(model("a")), "hit");
}

TEST_F(DemandTest, TheQueueIsBounded) {
  engine.latency = 1min;
  CarriedRequest request = model("a");
  request.hold = {};
  for (std::size_t i = 0; i <= kDemandLoadsMax; ++i) {
    request.version.uid = std::to_string(i);
    ASSERT_EQ(ask(request), i < kDemandLoadsMax ? "loading" : "busy");
  }
}

TEST_F(DemandTest, AFailureIsRememberedBriefly) {
  engine.load_failures[""] = {Error::Kind::kInvalid, "size mismatch"};
  EXPECT_THAT(acquire(model("a")).error().message, HasSubstr("size mismatch"));
  EXPECT_EQ(ask(model("a")), "failed");
  EXPECT_THAT(engine.calls, SizeIs(1));
  loop.run_for(kFailureRemembered);
  EXPECT_EQ(ask(model("a")), "disk");
}

TEST_F(DemandTest, AChangedSourceFailsUnlessItsRevisionIsCached) {
  const CarriedRequest cached = model("a");
  CarriedRequest cold = model("b");
  const CarriedRequest never_loaded = model("e");
  const std::string digest = acquire(cached)->digest();
  cold.known_digest = "sha256:" + std::string(64, '0');  // Another worker has loaded it.
  ask(model("c"));
  ask(model("d"));
  for (const char* name : {"/a", "/b", "/e"}) write_adapter(folder.path() + name, {.rank = 4});
  EXPECT_EQ(acquire(cached)->digest(), digest);
  EXPECT_EQ(acquire(cold).error().reason, lora::EndpointReason::kSourceChanged);
  EXPECT_THAT(acquire(cold).error().message, ::testing::Not(HasSubstr(folder.path())));
  EXPECT_THAT(keep(cold), HasSubstr(R"("reason":"SourceChanged")"));
  EXPECT_EQ(ask(never_loaded), "fetch") << "a directory's first load takes its present files";
}

TEST_F(DemandTest, ARequestNeverGetsAnotherVersion) {
  for (const Naming naming : {Naming::kVersioned, Naming::kUnchanged}) {
    configure(naming, 4);
    const std::string old_digest = acquire(model("a"))->digest();
    CarriedRequest recreated = model("a", "a2");
    recreated.version.uid = "another";
    EXPECT_EQ(ask(without_uri(recreated)), "elsewhere");
    const LeaseResult lease = acquire(recreated);
    EXPECT_NE(lease->digest(), old_digest);
    EXPECT_THAT(folder_of(lease->engine_name()), HasSubstr(lease->digest().substr(7)));
  }
}

TEST_F(DemandTest, TwoModelsWithOneDigestHaveTwoNames) {
  const LeaseResult one = acquire(model("a", "same"));
  const LeaseResult two = acquire(model("b", "same"));
  EXPECT_EQ(word_of(two), "disk");
  EXPECT_EQ(one->digest(), two->digest());
  EXPECT_THAT(in_engine(), ElementsAre("a", "b"));
}

TEST_F(DemandTest, APostKeepsADemandCopyWithoutAReload) {
  for (const Naming naming : {Naming::kUnchanged, Naming::kVersioned}) {
    configure(naming, 2);
    ask(model("a"));
    engine.calls.clear();
    EXPECT_EQ(keep(model("a")), loaded("a").body);
    configure(naming, 2);
    EXPECT_THAT(engine.calls, IsEmpty());
    EXPECT_THAT(list(), HasSubstr(R"("uid":"uid-a","moves":true)"));
    EXPECT_EQ(ask(without_uri(model("a"))), "hit");
    unload("a");
  }
}

TEST_F(DemandTest, ACopyWithoutAUidAdoptsOneWithoutItsSource) {
  CarriedRequest request = model("a");
  request.version.revision.clear();
  load("a", request.uri);
  EXPECT_EQ(ask(without_uri(request)), "elsewhere");
  std::filesystem::remove_all(folder.path() + "/a");
  EXPECT_EQ(keep(request), already_loaded("a").body);
  EXPECT_EQ(load("a", request.uri), already_loaded("a").body);
  EXPECT_EQ(ask(without_uri(request)), "hit");
  request.version.uid = "recreated";
  EXPECT_THAT(keep(request), HasSubstr("SourceNotFound"));
  EXPECT_THAT(engine.calls, SizeIs(1));
}

TEST_F(DemandTest, AKeptLoadMakesRoomAndIsNeverRefused) {
  ask(model("a"));
  Pending busy = begin(model("b"));
  keep(model("k1"));
  EXPECT_THAT(in_engine(), ElementsAre("b", "k1"));
  keep(model("k2"));
  keep(model("k3"));
  EXPECT_THAT(in_engine(), ElementsAre("b", "k1", "k2", "k3"));
  busy.reset();
  loop.run_for(1ms);
  EXPECT_THAT(in_engine(), ElementsAre("k1", "k2", "k3"));
  EXPECT_EQ(ask(model("a")), "elsewhere");
}

TEST_F(DemandTest, ARequestWaitsForAKeptLoad) {
  engine.latency = 1s;
  keep(model("a"), "respond-async");
  loop.run_for(1ms);
  const Pending by_name = begin({"a"});
  EXPECT_EQ(ask(without_uri(model("a"))), "fetch");
  loop.settle();
  EXPECT_EQ(word_of(by_name), "fetch");
}

TEST_F(DemandTest, ADeleteDrainsFirst) {
  for (const Naming naming : {Naming::kUnchanged, Naming::kVersioned}) {
    configure(naming, 2);
    keep(model("a"));
    Pending running = begin({"a"});
    const auto deleted = begin_call({.method = "DELETE", .target = "/v1/loras/a"});
    loop.run_for(30s);
    EXPECT_FALSE(*deleted);
    EXPECT_THAT(in_engine(), ElementsAre("a"));
    running.reset();
    loop.run_for(1ms);
    EXPECT_EQ((*deleted)->status, 200);
    loop.run_for(11s);
    EXPECT_THAT(in_engine(), IsEmpty());
  }
}

TEST_F(DemandTest, AReleasedCopyServesStaleGatewaysAndDemandMayClaimIt) {
  for (const char* name : {"a", "b"}) {
    keep(model(name));
    EXPECT_EQ(unload(name), unloaded(name).body);
  }
  EXPECT_THAT(list(), HasSubstr(R"("loras":{},"count":0,"adapters":[])"));
  loop.run_for(9s);
  EXPECT_EQ(ask(without_uri(model("a"))), "hit");
  EXPECT_EQ(ask(model("b")), "hit");
  loop.run_for(1h);
  EXPECT_THAT(in_engine(), ElementsAre("b"));
}

TEST_F(DemandTest, AnUpdateHasNoGap) {
  configure(Naming::kVersioned, 1);
  const CarriedRequest old_version = model("a");
  const CarriedRequest new_version = model("a", "a2");
  keep(old_version);
  const std::string old_name = acquire({"a"})->engine_name();
  engine.latency = 5s;
  keep(new_version, "respond-async");
  loop.run_for(4s);
  EXPECT_EQ(acquire({"a"})->engine_name(), old_name);
  loop.run_for(2s);
  EXPECT_NE(acquire({"a"})->engine_name(), old_name);
  for (int i = 0; i < 20; ++i) {
    loop.run_for(8s);
    const LeaseResult lease = acquire(without_uri(old_version));
    ASSERT_TRUE(lease);
    EXPECT_EQ(lease->engine_name(), old_name);
  }
  EXPECT_EQ(ask(without_uri(new_version)), "hit");
  loop.run_for(11s);
  EXPECT_THAT(engine.held, SizeIs(1));
  EXPECT_EQ(engine.calls.back(), "unload " + old_name);
}

TEST_F(DemandTest, AFailedUpdateLeavesTheOldVersionUntouched) {
  keep(model("a"));
  const std::string old_name = acquire({"a"})->engine_name();
  engine.load_failures[""] = {Error::Kind::kInvalid, "out of memory"};
  EXPECT_THAT(keep(model("a", "a2")), HasSubstr("out of memory"));
  engine.idle.insert(store->cache().folder_of(acquire(model("b", "two"))->digest().substr(7)));
  EXPECT_THAT(prove("a", uri("two")), HasSubstr("NoEffect"));
  loop.run_for(1h);
  EXPECT_EQ(acquire({"a"})->engine_name(), old_name);
  EXPECT_EQ(std::ranges::count(engine.calls, "load " + old_name), 1);
  EXPECT_THAT(in_engine(), ElementsAre("a"));
}

TEST_F(DemandTest, OnlyKnownNamesAreServedWithoutAUid) {
  engine.bases = {"org/tiny"};
  const std::string engine_name = acquire(model("a"))->engine_name();
  for (const char* base : {"", "tiny", "org/tiny"}) EXPECT_EQ(acquire({base})->engine_name(), "");
  for (const std::string& name : {std::string("a"), std::string("x"), engine_name}) {
    EXPECT_EQ(acquire({name}).error().kind, placement::Refusal::Kind::kUnknown) << name;
  }
}

TEST_F(DemandTest, FilesStayWhileTheEngineMayReadThem) {
  engine.lingering = 1h;
  for (const auto& [naming, stay] :
       {std::pair<Naming, Duration>(Naming::kVersioned, 1min), {Naming::kUnchanged, 1h}}) {
    engine.held.clear();
    configure(naming, 1);
    const std::string digest = acquire(model("a"))->digest().substr(7);
    loop.run_for(2h);
    ask(model("b"));
    loop.run_for(stay - 1s);
    EXPECT_TRUE(store->cache().holds()->contains(digest));
    loop.run_for(7s);
    EXPECT_THAT(*store->cache().holds(), SizeIs(1));
  }
}

TEST_F(DemandTest, ARestartedAgentNeitherKeepsNorLeaksDemandCopies) {
  for (const Naming naming : {Naming::kVersioned, Naming::kUnchanged}) {
    engine.says_folders = naming == Naming::kVersioned;
    configure(naming, 3);
    keep(model("kept"));
    ask(model("a"));
    configure(naming, 3);
    EXPECT_THAT(list(), HasSubstr(R"("count":1)"));
    EXPECT_EQ(ask(without_uri(model("a"))), "elsewhere");
    loop.run_for(62s);
    EXPECT_THAT(in_engine(), ElementsAre("kept"));
    unload("kept");
    loop.run_for(11s);
  }
}

TEST_F(DemandTest, ARestartedAgentReusesVersionedCopies) {
  ask(model("a"));
  configure(Naming::kVersioned, 2);
  EXPECT_EQ(ask(model("a")), "disk");
  EXPECT_THAT(engine.calls, SizeIs(1));
}

TEST_F(DemandTest, AnAgentKilledInAnUpdateKeepsTheLastGoodVersion) {
  keep(model("a"));
  const std::string new_digest = acquire(model("b", "a2"))->digest().substr(7);
  engine.latency = 1min;
  keep(model("a", "a2"), "respond-async");
  loop.run_for(1s);
  stop();
  engine.held["a@" + new_digest.substr(0, 16)] = folder.path() + "/cache/adapters/" + new_digest;
  start();
  EXPECT_EQ(ask(without_uri(model("a"))), "hit");
  loop.run_for(62s);
  EXPECT_THAT(in_engine(), ElementsAre("a"));
}

TEST_F(DemandTest, ARestartedEngineGetsItsAdaptersBeforeTheirRequests) {
  keep(model("kept"));
  LeaseResult kept = acquire(without_uri(model("kept")));
  LeaseResult demanded = acquire(model("a"));
  EXPECT_FALSE(loop.await(whole->leases().recheck(*acquire(model("a")))));
  engine.held.clear();
  engine.latency = 1s;
  EXPECT_TRUE(loop.await(whole->leases().recheck(*std::move(kept))));
  EXPECT_EQ(ask(without_uri(model("kept"))), "disk");
  EXPECT_EQ(ask(model("a")), "disk");
  EXPECT_TRUE(loop.await(whole->leases().recheck(*std::move(demanded))));
  EXPECT_THAT(in_engine(), ElementsAre("a", "kept"));
  engine.state = engine::EngineState::kStarting;
  EXPECT_TRUE(loop.await(whole->leases().recheck(*acquire(model("a")))));
  EXPECT_EQ(ask(model("a")), "elsewhere");
}

TEST_F(DemandTest, AWaitingRequestGoesElsewhereWhenTheEngineEnds) {
  configure(Naming::kVersioned, 1);
  const LeaseResult in_flight = acquire(model("a"));
  const Pending waiting = begin(model("b"));
  loop.run_for(1s);
  ASSERT_EQ(word_of(waiting), "waiting");
  engine.state = engine::EngineState::kStarting;
  loop.run_for(6s);
  ASSERT_EQ(word_of(waiting), "elsewhere");
  EXPECT_EQ((*waiting)->error().fault, placement::Refusal::Fault::kNone)
      << "its load had not begun";
}

TEST_F(DemandTest, ALoadThatFindsTheEngineGoneHasNotEndedIt) {
  engine.load_failures[""] = {Error::Kind::kUnavailable, "connect: connection refused"};
  engine.state = engine::EngineState::kStarting;
  EXPECT_EQ(acquire(model("a")).error().fault, placement::Refusal::Fault::kNone);
}

TEST_F(DemandTest, ARequestLearnsThatItsLoadMayHaveEndedTheEngine) {
  engine.load_failures[""] = {Error::Kind::kMayHaveArrived, "the connection closed"};
  EXPECT_EQ(acquire(model("a")).error().fault, placement::Refusal::Fault::kDied);
  EXPECT_EQ(acquire(model("a")).error().fault, placement::Refusal::Fault::kNone)
      << "it is remembered";

  engine.load_failures[""] = {Error::Kind::kInvalid, "internal error"};
  EXPECT_EQ(acquire(model("b")).error().fault, placement::Refusal::Fault::kNone);

  engine.load_failures[""] = {Error::Kind::kInvalid, "internal error"};
  engine.state = engine::EngineState::kStarting;
  EXPECT_EQ(acquire(model("c")).error().fault, placement::Refusal::Fault::kDied);
  EXPECT_EQ(acquire(model("d")).error().fault, placement::Refusal::Fault::kNone)
      << "it was down before";
}

TEST_F(DemandTest, ALoadThatArrivesLateIsRemoved) {
  configure(Naming::kUnchanged, 2);
  engine.load_failures[""] = {Error::Kind::kTimeout, "no answer"};
  EXPECT_EQ(ask(model("a")), "elsewhere");
  loop.run_for(10min);
  engine.held["a"] = store->cache().folder_of(*store->cache().holds()->begin());
  loop.run_for(6s);
  EXPECT_THAT(in_engine(), IsEmpty());
  EXPECT_THAT(list(), HasSubstr(R"("count":0)"));
}

TEST_F(DemandTest, NamesWithOneLoraIdAreNeverInDynamoTogether) {
  configure_dynamo(4);
  Pending first = begin(model("adapter-36748"));
  const Pending second = begin(model("adapter-51988"));
  EXPECT_EQ(word_of(second), "waiting");
  first.reset();
  loop.run_for(1s);
  EXPECT_EQ(word_of(second), "fetch");
  second->reset();
  keep(model("adapter-36748"));
  EXPECT_EQ(ask(model("adapter-51988")), "elsewhere");
  EXPECT_EQ(ask(model("adapter-36748", "newer")), "elsewhere");
  EXPECT_EQ(ask(model("tiny")), "failed");
  EXPECT_THAT(engine.calls,
              ElementsAre("load adapter-36748", "unload adapter-36748", "load adapter-51988",
                          "unload adapter-51988", "load adapter-36748"));
}

TEST_F(DemandTest, ChangesOfADynamoWorkerAreBudgeted) {
  configure_dynamo(2);
  for (int i = 0; i < 40; ++i) begin(model("m" + std::to_string(i)));
  loop.run_for(10s);
  EXPECT_NEAR(static_cast<double>(engine.calls.size()), 53, 3);
}

TEST_F(DemandTest, LoadsWaitUntilTheEngineWakesUnlessTheyAreWithdrawn) {
  configure(Naming::kUnchanged, 4);
  keep(model("a"));
  engine.sleeps = true;
  engine.calls.clear();
  EXPECT_THAT(keep(model("a")), HasSubstr("already loaded"));
  keep(model("a", "newer"), "respond-async");
  keep(model("b"), "respond-async");
  loop.run_for(std::chrono::hours(1));
  EXPECT_THAT(engine.calls, ::testing::IsEmpty());
  for (const worker::AdapterReport& report : worker::read_adapters(listing())) {
    EXPECT_EQ(report.state, worker::AdapterState::kWaiting);
    EXPECT_THAT(report.message, HasSubstr("asleep"));
  }
  EXPECT_THAT(unload("b"), HasSubstr("not found"));
  engine.sleeps = false;
  loop.run_for(std::chrono::seconds(2));
  EXPECT_THAT(engine.calls, ::testing::ElementsAre("unload b", "unload a", "load a"));
}

}  // namespace
}  // namespace dynamod::agent
