// What clients and operators see while some workers fail, are busy, or cannot load.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

Reply engine_error(int status) {
  return {.status = status, .pieces = {"the engine's words"}};
}

Reply with_field(Reply reply, const char* name, const char* value) {
  reply.headers.add(name, value);
  return reply;
}

Reply death() {
  return with_field(refusal(503, "elsewhere"), "x-dynamod-fault", "died");
}

// Four workers. The first holds "a", "b" and "single", which are OnDemand, and "kept".
class SickWorkersTest : public GatewayTest {
 protected:
  SickWorkersTest() {
    for (int count = 0; count < 4; ++count)
      add_worker().state.capabilities.emplace_back("progress");
    for (const char* name : {"a", "b", "cold"}) declare(name);
    declare("single", parsed(R"({"spec":{"placement":{"maxReplicas":1}}})"));
    declare("kept", parsed(R"({"spec":{"placement":{"policy":"Replicas"}}})"));
    agents_[0].state.copies = {copy_of("a"), copy_of("b"), copy_of("single"), copy_of("kept")};
    start();
  }

  void set_all(const Reply& reply) {
    for (ScriptedAgent& agent : agents_) agent.usual = reply;
  }

  std::vector<std::string> declare_many(int count) {
    std::vector<std::string> names;
    for (int index = 0; index < count; ++index)
      declare(names.emplace_back(fmt::format("m{}", index)));
    propagate();
    return names;
  }

  // Since the last call.
  std::size_t take_attempts() {
    std::size_t count = 0;
    for (ScriptedAgent& agent : agents_) count += std::exchange(agent.seen, {}).size();
    return count;
  }

  // Sends the requests `gap` apart, and returns how many fail.
  int failures(const std::string& model, int count, Duration gap = milliseconds(10)) {
    std::deque<ClientCall*> calls;
    for (int sent = 0; sent < count; ++sent) {
      calls.push_back(&begin(chat(model)));
      loop.run_for(gap);
    }
    int failed = 0;
    for (ClientCall* call : calls) failed += finish(*call).status != 200 || call->is_cut ? 1 : 0;
    return failed;
  }

  // The reason of each worker in the metric, or "-".
  std::string sick() {
    const std::string text = scrape();
    std::vector<std::string> reasons;
    for (std::size_t index = 0; index < agents_.size(); ++index) {
      const std::size_t end = text.find(fmt::format(R"(",worker="w{}"}} 1)", index));
      const std::size_t first = text.rfind('"', end - 1) + 1;
      reasons.push_back(end == std::string::npos ? "-" : text.substr(first, end - first));
    }
    return fmt::to_string(fmt::join(reasons, " "));
  }
};

TEST_F(SickWorkersTest, AFailingWorkerIsEjectedForAGrowingTimeAndReturns) {
  agents_[0].usual = engine_error(500);
  EXPECT_EQ(failures("base", 200, milliseconds(100)), 0);
  EXPECT_EQ(agents_[0].seen.size(), kFaultsUntilExcluded + 3) << "trials after 2, 4 and 8 s";
  EXPECT_EQ(sick(), "errors - - -");
  EXPECT_THAT(logged(), HasSubstr(R"("A worker is sick" pod=w0 reason=errors)"));
  EXPECT_NE(send(chat("single")).worker(), "w0") << "it does not count towards maxReplicas";

  agents_[0].usual = {};
  loop.run_for(kOpenTimeMax);
  take_attempts();
  EXPECT_EQ(failures("base", 40), 0);
  EXPECT_EQ(agents_[0].seen.size(), 10);
  EXPECT_EQ(sick(), "- - - -");
}

TEST_F(SickWorkersTest, ItAttractsNoTrafficWhileTheOthersAnswerSlowly) {
  set_all({.delay = seconds(20)});
  agents_[0].usual = engine_error(500);
  EXPECT_EQ(failures("base", 300), 0);
  EXPECT_EQ(agents_[0].seen.size(), kFaultsUntilExcluded);
}

TEST_F(SickWorkersTest, OneHealthyWorkerIsEnoughAndAtMostHalfAreEjected) {
  set_all(engine_error(500));
  agents_[3].usual = {.delay = milliseconds(100)};
  EXPECT_LE(failures("base", 5), 1);
  EXPECT_EQ(failures("base", 300, milliseconds(50)), 0);
  EXPECT_THAT(sick(),
              ::testing::AnyOf("model_errors errors errors -", "errors model_errors errors -",
                               "errors errors model_errors -"));
}

TEST_F(SickWorkersTest, AnEjectedWorkerStillGetsWhatOnlyItCanServe) {
  agents_[0].usual = engine_error(500);
  EXPECT_EQ(failures("base", 20), 0);
  EXPECT_EQ(send(chat("kept")).body, "the engine's words");
  agents_[0].usual = {};
  EXPECT_EQ(send(chat("kept")).status, 200);
}

TEST_F(SickWorkersTest, OnlyTheModelsOutputEndsAnEjection) {
  agents_[0].usual = engine_error(500);
  EXPECT_EQ(failures("base", 20), 0);
  agents_[0].replies = {engine_error(400), {}};
  loop.run_for(kOpenTimeMin);
  EXPECT_EQ(send(chat("base")).worker(), "w0");
  loop.run_for(kTrialPause);
  EXPECT_EQ(send(post("{}", "/tokenize")).worker(), "w0");
  EXPECT_EQ(sick(), "errors - - -");
  loop.run_for(kFailureMemory);
  EXPECT_EQ(sick(), "- - - -") << "without traffic, nothing is known";
}

TEST_F(SickWorkersTest, OneAdaptersFaultsExcludeOnlyItsCopy) {
  // So that the failing copy stays the cheapest one.
  for (std::size_t index = 1; index < 4; ++index) agents_[index].state.requests = 1;
  propagate();
  agents_[0].usual = engine_error(500);
  EXPECT_EQ(failures("a", 20), 0);
  EXPECT_EQ(agents_[0].seen.size(), kFaultsUntilExcluded);
  EXPECT_EQ(sick(), "model_errors - - -");
  agents_[0].usual = {};
  EXPECT_EQ(send(chat("b")).worker(), "w0");
  EXPECT_NE(send(chat("a")).worker(), "w0");
}

TEST_F(SickWorkersTest, ARequestThatFailsEverywhereEjectsNoWorkerAndHasABudget) {
  set_all(engine_error(500));
  const ClientCall& call = send(chat("base"));
  EXPECT_EQ(call.body, "the engine's words");
  EXPECT_FALSE(call.headers.find("x-should-retry"));
  EXPECT_EQ(take_attempts(), kBrokenAttemptsMax);
  EXPECT_EQ(failures("base", 200, milliseconds(5)), 200);
  EXPECT_NEAR(static_cast<double>(take_attempts()), 200 + 98 + 40 + 10, 1);
  EXPECT_EQ(sick(), "- - - -");
}

TEST_F(SickWorkersTest, ABadAdapterIsNotLoadedOnTheWholeFleet) {
  for (int count = 0; count < 8; ++count) add_worker();
  set_all(engine_error(500));
  for (int count = 0; count < 12; ++count) {
    propagate();
    EXPECT_EQ(send(chat("cold")).status, 500);
    for (ScriptedAgent& agent : agents_) {
      if (!agent.seen.empty()) agent.state.copies = {copy_of("cold")};
    }
  }
  EXPECT_LE(std::ranges::count_if(agents_, [](const auto& agent) { return !agent.seen.empty(); }),
            kFailingCopiesMax + 1);
}

TEST_F(SickWorkersTest, OneRequestEndsAtMostTwoEngines) {
  for (const Reply& reply : {death(), with_field(engine_error(500), "x-dynamod-fault", "died"),
                             events({}, ScriptedBody::End::kBreak)}) {
    set_all(reply);
    const ClientCall& call = send(chat("a"));
    EXPECT_EQ(call.status, reply.status == 500 ? 500 : 502);
    EXPECT_EQ(call.headers.get("x-should-retry"), "false");
    EXPECT_FALSE(call.headers.find("x-dynamod-fault"));
    EXPECT_EQ(take_attempts(), kDeathsMax);
  }
}

TEST_F(SickWorkersTest, TheRequestsOfADeadEngineWaitForTheRetryBudget) {
  agents_[0].usual = with_field(engine_error(500), "x-dynamod-fault", "died");
  agents_[0].usual.delay = seconds(1);
  EXPECT_EQ(failures("single", 130, Duration::zero()), 0);
  EXPECT_EQ(agents_[0].seen.size(), 130);
}

TEST_F(SickWorkersTest, AnErrorIsNotPassedOnWhileAnotherWorkerMayStillAnswer) {
  agents_[0].usual = engine_error(500);
  for (std::size_t index = 1; index < 4; ++index)
    agents_[index].replies = {refusal(503, "elsewhere")};
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_EQ(agents_[0].seen.size(), 1);
}

TEST_F(SickWorkersTest, AWorkerWhoseStreamsBreakOffIsAvoided) {
  agents_[0].usual = events({"data: 1\n\n"}, ScriptedBody::End::kBreak);
  EXPECT_EQ(failures("base", 40, milliseconds(30)), kFaultsUntilExcluded);
}

TEST_F(SickWorkersTest, SoIsOneWhoseStreamsOpenAndThenReportAnError) {
  agents_[0].usual =
      events({"event: response.created\ndata: {}\n\n", "data: {\"error\":{\"code\":500}}\n\n"},
             ScriptedBody::End::kClean);
  failures("base", 40, milliseconds(40));
  EXPECT_THAT(scrape(), HasSubstr(R"(requests_total{result="worker_error"} 3)"));
  EXPECT_EQ(agents_[0].seen.size(), kFaultsUntilExcluded);
}

TEST_F(SickWorkersTest, AWorkerThatBreaksTheStreamsOfManyAdaptersIsEjected) {
  const std::vector<std::string> names = declare_many(60);
  agents_[0].usual = events({"data: 1\n\n"}, ScriptedBody::End::kBreak);
  int failed = 0;
  for (const std::string& name : names) failed += failures(name, 1);
  EXPECT_EQ(failed, kFaultsUntilExcluded);
  EXPECT_EQ(sick(), "errors - - -");
}

TEST_F(SickWorkersTest, StreamsThatBreakEverywhereEjectNoWorkerAndExcludeAtMostHalf) {
  const std::vector<std::string> names = declare_many(40);
  set_all(events({"data: 1\n\n"}, ScriptedBody::End::kBreak));
  for (const std::string& name : names) EXPECT_EQ(failures(name, 1), 1);
  EXPECT_EQ(sick(), "- - - -");
  EXPECT_EQ(failures("base", 40, milliseconds(30)), 40);
  EXPECT_EQ(std::ranges::count(sick(), '-'), 2) << sick();
}

TEST_F(SickWorkersTest, AWorkerWhoseLoadsHangGetsNoMoreLoads) {
  const std::vector<std::string> names = declare_many(40);
  set_all({.delay = seconds(1)});
  agents_[0].usual = refusal(503, "loading");
  agents_[0].usual.delay = options_.hold_limit;
  std::vector<ClientCall*> calls;
  for (const std::string& name : std::span(names).first(20)) calls.push_back(&begin(chat(name)));
  for (ClientCall* call : calls) finish(*call);
  set_all({});
  agents_[0].usual = refusal(503, "loading");
  for (const std::string& name : std::span(names).last(20)) EXPECT_EQ(failures(name, 1), 0);
  EXPECT_EQ(sick(), "load_errors - - -");
}

TEST_F(SickWorkersTest, ALoadThatIsSlowEverywhereIsNoFault) {
  Reply slow = refusal(503, "loading");
  slow.delay = options_.hold_limit;
  set_all(slow);
  EXPECT_EQ(send(chat("cold")).status, 503);
  EXPECT_EQ(sick(), "- - - -");
}

TEST_F(SickWorkersTest, AStreamThatPausesBeyondTheAnswerLimitIsNoFault) {
  agents_[0].usual = events({"data: 1\n\n"}, ScriptedBody::End::kTimeout);
  for (int count = 0; count < 5; ++count)
    EXPECT_THAT(send(chat("a")).body, HasSubstr("--answer-limit"));
  EXPECT_EQ(sick(), "- - - -");
}

TEST_F(SickWorkersTest, AnEnginesErrorDoesNotStartTheHoldAgain) {
  set_all(refusal(503, "elsewhere"));
  Reply slow = refusal(503, "elsewhere");
  slow.delay = options_.hold_limit / 2;
  agents_[0].replies = {slow, engine_error(500)};
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 500);
  EXPECT_LE(call.took, options_.hold_limit + seconds(1));
}

TEST_F(SickWorkersTest, ADeadEngineIsNotTriedAgainWhileTheOthersAreBusy) {
  set_all(engine_error(429));
  agents_[0].usual = death();
  EXPECT_EQ(send(chat("a")).status, 429);
  EXPECT_EQ(agents_[0].seen.size(), 1);
}

TEST_F(SickWorkersTest, ABusyEngineIsAvoidedBrieflyWithoutAFault) {
  agents_[0].usual = engine_error(503);
  EXPECT_EQ(failures("a", 50), 0);
  EXPECT_EQ(agents_[0].seen.size(), 1);
  EXPECT_EQ(send(chat("single")).status, 503) << "it counts towards maxReplicas";
  EXPECT_EQ(sick(), "- - - -");
  agents_[0].usual = {};
  loop.run_for(kBusyAvoidedFor);
  EXPECT_EQ(send(chat("b")).worker(), "w0");
}

TEST_F(SickWorkersTest, IfAllAreBusyTheClientGetsThatAnswerAndNoCopyIsAdded) {
  set_all(engine_error(429));
  const ClientCall& call = send(chat("base"));
  EXPECT_EQ(call.status, 429);
  EXPECT_EQ(call.body, "the engine's words");
  EXPECT_EQ(take_attempts(), 4);
  EXPECT_EQ(send(chat("a")).status, 429);
  EXPECT_EQ(take_attempts(), 1);
}

TEST_F(SickWorkersTest, AWorkerThatCannotLoadGetsNoLoadsAndServesItsCopies) {
  const std::vector<std::string> names = declare_many(24);
  agents_[0].replies = {failed_load("LoadFailed")};
  for (const std::string& name : names) EXPECT_EQ(send(chat(name)).status, 200);
  EXPECT_EQ(agents_[0].seen.size(), 1);
  EXPECT_EQ(send(chat("a")).worker(), "w0");
  EXPECT_EQ(sick(), "load_errors - - -");
}

TEST_F(SickWorkersTest, AFailedLoadIsReportedOnlyWhileItIsRecent) {
  const std::vector<std::string> names = declare_many(48);
  const auto fail_a_load = [&](std::span<const std::string> cold) {
    agents_[0].replies = {failed_load("LoadFailed")};
    for (const std::string& name : cold) EXPECT_EQ(send(chat(name)).status, 200);
  };
  fail_a_load(std::span(names).first(24));
  loop.run_for(kTrialOverdue - seconds(1));
  EXPECT_EQ(sick(), "load_errors - - -");
  loop.run_for(kOpenTimeMin + seconds(2));
  EXPECT_EQ(sick(), "- - - -");
  fail_a_load(std::span(names).last(24));
  EXPECT_EQ(sick(), "load_errors - - -");
}

TEST_F(SickWorkersTest, ALoadIsTriedOnThreeWorkersUnlessTheContentIsAtFault) {
  set_all(failed_load("SourceUnavailable"));
  const ClientCall& outage = send(chat("cold"));
  EXPECT_EQ(outage.status, 502);
  EXPECT_FALSE(outage.headers.find("x-should-retry"));
  EXPECT_EQ(take_attempts(), kFailedLoadsMax);
  set_all(failed_load("InvalidAdapter"));
  EXPECT_EQ(send(chat("cold")).headers.get("x-should-retry"), "false");
  EXPECT_EQ(take_attempts(), 1);
  EXPECT_EQ(sick(), "- - - -");
}

TEST_F(SickWorkersTest, AfterAFailedLoadAWorkerWithTheFilesComesFirst) {
  for (ScriptedAgent& agent : agents_) {
    const std::string name = fmt::format("evicted-{}", loop.rng().next());
    declare(name);
    agent.state.copies = {copy_of(name)};
    propagate();
    agent.state.copies[0].state = placement::CopyState::kGone;
    propagate();
    set_all(failed_load("SourceUnavailable"));
    agent.usual = {};
    EXPECT_EQ(send(chat(name)).status, 200);
    EXPECT_LE(take_attempts(), 2);
  }
}

TEST_F(SickWorkersTest, ASuspectEngineIsAbsentIfOthersCanServeAndKeepsItsRequests) {
  agents_[0].replies = {{.delay = seconds(100)}};
  ClientCall& running = begin(chat("a"));
  agents_[0].state.progress = placement::EngineProgress::kSuspect;
  propagate();
  EXPECT_EQ(sick(), "suspect - - -");
  EXPECT_NE(send(chat("single")).worker(), "w0");
  EXPECT_EQ(send(chat("kept")).worker(), "w0");
  set_all(engine_error(503));
  EXPECT_EQ(send(chat("base")).status, 503);
  EXPECT_EQ(agents_[0].seen.size(), 2) << "a busy answer is better than none";
  EXPECT_EQ(finish(running).status, 200);
}

TEST_F(SickWorkersTest, TheAnswerThatMadeAWorkerSuspectEndsThatBeforeItsAgentSaysSo) {
  agents_[0].replies = {{.delay = seconds(3)}};
  ClientCall& running = begin(chat("a"));
  agents_[0].state.progress = placement::EngineProgress::kSuspect;
  propagate();
  agents_[0].is_silent = true;
  EXPECT_EQ(sick(), "suspect - - -");
  EXPECT_EQ(finish(running).worker(), "w0");
  EXPECT_EQ(sick(), "- - - -");
}

TEST_F(SickWorkersTest, RequestsStayOnAPausedEngineAndOnAStoppingAgent) {
  ScriptedAgent& leaving = add_worker();
  leaving.state.copies = {copy_of("cold")};
  propagate();
  set_all({.delay = seconds(100)});
  ClientCall& paused = begin(chat("a"));
  ClientCall& stopping = begin(chat("cold"));
  agents_[0].state.progress = placement::EngineProgress::kPaused;
  agents_[0].state.is_ready = leaving.state.is_ready = false;
  leaving.state.is_draining = true;
  EXPECT_EQ(finish(paused).worker(), "w0");
  EXPECT_EQ(finish(stopping).worker(), "w4");
  EXPECT_EQ(sick(), "- - - - -");
}

TEST_F(SickWorkersTest, TheMetricNamesWorkersThatAreDownUntilTheirPodsAreGone) {
  agents_[0].state.progress = placement::EngineProgress::kStalled;
  agents_[1].state.is_ready = false;
  agents_[2].is_silent = true;
  add_worker().state.is_ready = false;
  loop.run_for(kAgentSilenceLimit + seconds(1));
  EXPECT_EQ(sick(), "stalled not_ready unreachable - -");
  api.remove("pods", "ns", "w0");
  propagate();
  EXPECT_EQ(sick(), "- not_ready unreachable - -");
}

}  // namespace
}  // namespace dynamod::gateway
