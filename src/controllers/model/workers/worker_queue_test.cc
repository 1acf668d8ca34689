// The books of one worker.
#include "controllers/model/workers/worker_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::controllers::model {
namespace {

using lora::EndpointReason;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Kind = worker::Outcome::Kind;
using namespace std::chrono_literals;

constexpr SteadyTime kStart{1h};
const worker::Outcome kDone{.kind = Kind::kDone, .reason = EndpointReason::kLoaded, .message = ""};
const worker::Outcome kThere{
    .kind = Kind::kAlreadyThere, .reason = EndpointReason::kLoaded, .message = ""};
const worker::Outcome kRefused{
    .kind = Kind::kFailed, .reason = EndpointReason::kUnreachable, .message = "refused"};
const worker::Outcome kBad{
    .kind = Kind::kFailed, .reason = EndpointReason::kInvalidAdapter, .message = "bad"};
const worker::Outcome kLost{
    .kind = Kind::kUnknown, .reason = EndpointReason::kUnreachable, .message = "reset"};

class WorkerQueueTest : public ::testing::Test {
 protected:
  static WorkerIdentity identity(const std::string& incarnation = "c#0") {
    return {.name_space = "prod",
            .pod_name = "w-0",
            .pod_uid = "u",
            .incarnation = incarnation,
            .address = Url{.scheme = "http", .host = "10.0.0.1", .port = 9090, .target = "/"},
            .callable = true};
  }

  static Operation order(Operation::Kind task, const std::string& name = "x",
                         const std::string& source = "s1") {
    return {"u",
            task,
            name,
            task == Operation::Kind::kUnload ? "" : "s3://b/" + source,
            task == Operation::Kind::kUnload ? "" : source,
            "prod/m"};
  }

  AdapterView view(const std::string& name = "x") {
    EndpointView shown;
    queue_.show(shown, {name}, now_);
    return shown.adapter(name);
  }

  WorkerQueue::ListChange list(const std::vector<std::string>& names) {
    return queue_.listed(queue_.epoch(), queue_.begin_list(), names, now_);
  }

  std::optional<Operation> start(const Operation& what) {
    queue_.submit(what);
    return queue_.start_next(now_);
  }

  void run(const Operation& what, const worker::Outcome& outcome) {
    const auto started = start(what);
    ASSERT_TRUE(started);
    ASSERT_EQ(started->source, what.source);
    ASSERT_EQ(started->kind, what.kind);
    queue_.finish(*started, outcome, now_, 1h);
  }

  Rng rng_{1};
  SteadyTime now_ = kStart;
  WorkerQueue queue_{identity(), {.failed = 30s, .unreachable_first = 1s, .spread = 0}, rng_};
};

TEST_F(WorkerQueueTest, TheFirstListConcernsEveryModelAndLaterOnesOnlyWhatChanged) {
  EXPECT_TRUE(list({"a"}).contact);
  EXPECT_FALSE(list({"a"}).contact);
  EXPECT_THAT(list({"a"}).names, IsEmpty());
  EXPECT_THAT(list({"b"}).names, ElementsAre("a", "b"));
}

TEST_F(WorkerQueueTest, ALoadIsDoneWhenAListThatBeganLaterNamesIt) {
  list({});
  const auto early = queue_.begin_list();
  run(order(Operation::Kind::kLoad), kDone);
  queue_.listed(queue_.epoch(), early, {}, now_);  // began before the call ended: says nothing
  ASSERT_TRUE(view().running);
  list({"x"});
  EXPECT_FALSE(view().running);
  EXPECT_TRUE(view().listed);
  EXPECT_EQ(view().source, "s1");
}

TEST_F(WorkerQueueTest, AWorkerThatSaysLoadedAndDoesNotListItHasFailed) {
  list({});
  run(order(Operation::Kind::kLoad), kDone);
  list({});
  ASSERT_TRUE(view().failed);
  EXPECT_EQ(view().failed->failure.reason, EndpointReason::kLoadFailed);
}

TEST_F(WorkerQueueTest, AlreadyLoadedTellsNoSource) {
  list({});
  run(order(Operation::Kind::kLoad), kThere);
  list({"x"});
  EXPECT_TRUE(view().listed);
  EXPECT_FALSE(view().source);
}

TEST_F(WorkerQueueTest, TheSameOrderTwiceIsOneCall) {
  list({});
  queue_.submit(order(Operation::Kind::kLoad));
  queue_.submit(order(Operation::Kind::kLoad));
  ASSERT_TRUE(queue_.start_next(now_));
  queue_.submit(order(Operation::Kind::kLoad));
  EXPECT_FALSE(queue_.start_next(now_));
  EXPECT_FALSE(queue_.has_waiting());
}

TEST_F(WorkerQueueTest, ACancelledLoadNeverStartsAndItsSuccessorKeepsItsTurn) {
  list({});
  for (const char* name : {"a", "b", "c"}) queue_.submit(order(Operation::Kind::kLoad, name));
  EXPECT_TRUE(queue_.cancel_load("a"));
  EXPECT_FALSE(queue_.cancel_load("a"));
  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(queue_.cancel_load("b"));
    queue_.submit(order(Operation::Kind::kLoad, "b", "s2"));
  }
  std::vector<std::string> started;
  while (const auto next = queue_.start_next(now_))
    started.push_back(next->name.str() + " " + next->source.str());
  EXPECT_THAT(started, ElementsAre("b s2", "c s1"));
  EXPECT_FALSE(queue_.has_waiting());
}

TEST_F(WorkerQueueTest, AnotherOrderForTheNameFollowsTheOneThatRuns) {
  list({});
  queue_.submit(order(Operation::Kind::kLoad));
  const auto running = queue_.start_next(now_);
  queue_.submit(order(Operation::Kind::kUnload));
  EXPECT_FALSE(queue_.start_next(now_));  // one at a time per name
  EXPECT_EQ(view().running->kind, Operation::Kind::kUnload);
  queue_.finish(*running, kDone, now_, 1h);
  EXPECT_EQ(queue_.start_next(now_)->kind, Operation::Kind::kUnload);
}

TEST_F(WorkerQueueTest, AStockWorkerDownloadsEachUriOnceAtATime) {
  list({});
  const auto first = start(order(Operation::Kind::kLoad, "a"));
  EXPECT_FALSE(start(order(Operation::Kind::kLoad, "b")));
  EXPECT_TRUE(start(order(Operation::Kind::kLoad, "c", "s2")));
  queue_.finish(*first, kBad, now_, 1h);
  const auto second = queue_.start_next(now_);
  ASSERT_TRUE(second);
  EXPECT_EQ(second->name, "b");

  now_ += 1min;
  queue_.update(identity("c#1"), now_);
  list({});
  EXPECT_TRUE(start(order(Operation::Kind::kLoad, "a")));
  queue_.finish(*second, kLost, now_, 1h);  // of the earlier container
  EXPECT_FALSE(start(order(Operation::Kind::kLoad, "b")));
}

TEST_F(WorkerQueueTest, LocalFilesAndAgentsTakeLoadsOfOneUriAtOnce) {
  list({});
  for (const char* name : {"a", "b"}) {
    Operation local = order(Operation::Kind::kLoad, name, "local");
    local.uri = "file:///local";
    EXPECT_TRUE(start(local));
  }
  queue_.described(queue_.epoch(), {.has_agent = true});
  for (const char* name : {"c", "d"}) EXPECT_TRUE(start(order(Operation::Kind::kLoad, name)));
}

TEST_F(WorkerQueueTest, ANewAgentAwaitsItsGatewayForALimitedNumberOfLists) {
  ASSERT_FALSE(queue_.contact().predates_process);
  for (int lists = 1; lists <= 16; ++lists) {
    list({});
    const bool has_changed = queue_.described(queue_.epoch(), {.holds_versions = true});
    EXPECT_EQ(queue_.contact().awaits_gateway, lists < 15);
    EXPECT_EQ(has_changed, lists == 1 || lists == 15);
  }
}

TEST_F(WorkerQueueTest, OrdersOfOtherNamesOvertakeOneThatMustWait) {
  list({});
  queue_.submit(order(Operation::Kind::kLoad, "x"));
  queue_.start_next(now_);
  queue_.submit(order(Operation::Kind::kUnload, "x"));
  queue_.submit(order(Operation::Kind::kLoad, "y", "s2"));
  EXPECT_EQ(queue_.start_next(now_)->name, "y");
}

TEST_F(WorkerQueueTest, RetriesUnreachableSoonAndOthersAfterHalfAMinute) {
  list({});
  const Duration waits[] = {1s, 2s, 4s, 8s, 16s, 30s, 30s};
  for (const Duration wait : waits) {
    run(order(Operation::Kind::kLoad), kRefused);
    list({});
    EXPECT_EQ(view().failed->retry_at, now_ + wait);
  }
  run(order(Operation::Kind::kLoad), kBad);
  EXPECT_EQ(view().failed->retry_at, now_ + 30s);
}

TEST_F(WorkerQueueTest, RetriesSoonOnAnEngineThatIsStarting) {
  list({});
  run(order(Operation::Kind::kLoad),
      {.kind = Kind::kFailed, .reason = EndpointReason::kWorkerStarting, .message = "starting"});
  EXPECT_EQ(view().failed->retry_at, now_ + 1s);
}

TEST_F(WorkerQueueTest, ALoadWithoutAnAnswerMayStillRunUntilItsDeadline) {
  list({});
  run(order(Operation::Kind::kLoad), kLost);
  list({});
  EXPECT_EQ(view().load.deadline(), now_ + 1h);
  now_ += 1h;
  EXPECT_FALSE(view().load.deadline());
}

TEST_F(WorkerQueueTest, AnAnswerToALaterLoadSettlesAnEarlierOne) {
  list({});
  run(order(Operation::Kind::kLoad), kLost);
  list({});
  run(order(Operation::Kind::kLoad), kBad);
  EXPECT_FALSE(view().load.deadline());
}

TEST_F(WorkerQueueTest, ANewIncarnationHasForgottenEverythingAndIgnoresOldAnswers) {
  list({});
  run(order(Operation::Kind::kLoad), kDone);
  list({"x"});
  queue_.submit(order(Operation::Kind::kLoad, "y"));
  const auto epoch = queue_.epoch();
  const auto running = queue_.start_next(now_);
  EXPECT_TRUE(queue_.update(identity("c#1"), now_));
  queue_.finish(*running, kDone, now_, 1h);
  queue_.listed(epoch, queue_.begin_list(), {"x"}, now_);
  EXPECT_FALSE(view("x").listed);
  EXPECT_FALSE(view("y").running);
  EXPECT_FALSE(queue_.answers());
  EXPECT_EQ(queue_.slots_in_use(), 0);
}

TEST_F(WorkerQueueTest, ACallThatMayHaveReachedTheNewContainerIsNotRepeatedWhileItRuns) {
  list({});
  const auto first = start(order(Operation::Kind::kLoad));
  queue_.update(identity("c#1"), now_ + 2s);
  list({});
  EXPECT_TRUE(view().load.may_run());
  EXPECT_FALSE(start(order(Operation::Kind::kLoad, "x", "s2")));
  EXPECT_FALSE(start(order(Operation::Kind::kLoad, "same-uri")));
  EXPECT_TRUE(start(order(Operation::Kind::kLoad, "other", "s3")));
  queue_.finish(*first, kLost, now_, 1h);
  EXPECT_TRUE(view().load.may_run()) << "no list has shown its effect";
  list({});
  EXPECT_FALSE(view().failed);
  EXPECT_FALSE(view().load.may_run());
  EXPECT_EQ(queue_.start_next(now_).value().name, "x");
  EXPECT_EQ(queue_.start_next(now_).value().name, "same-uri");
}

TEST_F(WorkerQueueTest, ACallToAnotherAddressOrFromLongBeforeARestartDelaysNothing) {
  list({});
  ASSERT_TRUE(start(order(Operation::Kind::kLoad)));
  now_ += 1min;
  queue_.update(identity("c#1"), now_);
  EXPECT_TRUE(start(order(Operation::Kind::kLoad)));
  WorkerIdentity moved = identity("c#2");
  moved.address.host = "10.0.0.2";
  queue_.update(moved, now_);
  EXPECT_TRUE(start(order(Operation::Kind::kLoad)));
}

TEST_F(WorkerQueueTest, LoadsOfAnEarlierProcessMayRunUnseenUntilSomethingTellsTheirEnd) {
  queue_.inherit(now_, 1h);
  list({"there"});
  EXPECT_EQ(view().load, PendingLoad::unobserved(now_ + 1h));
  EXPECT_FALSE(view("there").load.state() == PendingLoad::State::kUnobserved) << "a list names it";
  run(order(Operation::Kind::kLoad), kThere);
  EXPECT_FALSE(view().load.state() == PendingLoad::State::kUnobserved) << "a load was answered";
  run(order(Operation::Kind::kUnload, "other"),
      {.kind = Kind::kAbsent, .reason = EndpointReason::kUnloading, .message = ""});
  EXPECT_TRUE(view("other").load.state() == PendingLoad::State::kUnobserved)
      << "absent says nothing of a load that runs";
  now_ += 1h;
  EXPECT_FALSE(view("other").load.state() == PendingLoad::State::kUnobserved);
}

// The pod's status tells of a restart a little late: the call may have reached the new container.
TEST_F(WorkerQueueTest, ARestartEndsTheLoadsOfAnEarlierProcessUnlessItIsOldNews) {
  queue_.inherit(now_, 1h);
  queue_.update(identity("c#1"), now_ + 1s);
  EXPECT_TRUE(view().load.state() == PendingLoad::State::kUnobserved);
  queue_.update(identity("c#2"), now_ + 1min);
  EXPECT_FALSE(view().load.state() == PendingLoad::State::kUnobserved);
}

TEST_F(WorkerQueueTest, AnAdapterThatWentAwayByItselfLosesItsSource) {
  list({});
  run(order(Operation::Kind::kLoad), kDone);
  list({"x"});
  EXPECT_THAT(list({}).names, ElementsAre("x"));
  EXPECT_FALSE(view().listed);
  EXPECT_FALSE(view().source);
}

TEST_F(WorkerQueueTest, TellsWhenALoadRepairsDrift) {
  list({});
  const auto first = order(Operation::Kind::kLoad);
  EXPECT_FALSE(queue_.finish(*start(first), kDone, now_, 1h));
  list({"x"});
  list({});  // gone by itself
  EXPECT_TRUE(queue_.finish(*start(first), kDone, now_, 1h));
}

TEST_F(WorkerQueueTest, WhatAnEarlierProcessLoadedIsRepairedToo) {
  const auto lost = [&] {
    list({"x"});
    list({});
  };
  lost();
  now_ += 1s;
  list({});
  EXPECT_TRUE(queue_.finish(*start(order(Operation::Kind::kLoad)), kDone, now_, 1h));
  lost();
  now_ += 1min;
  list({});
  EXPECT_FALSE(queue_.finish(*start(order(Operation::Kind::kLoad)), kDone, now_, 1h))
      << "nobody wanted it back";
}

TEST_F(WorkerQueueTest, WhatWeUnloadedDidNotGoByItself) {
  list({"x"});
  run(order(Operation::Kind::kUnload), kLost);
  list({"x"});
  list({});
  EXPECT_FALSE(queue_.finish(*start(order(Operation::Kind::kLoad)), kDone, now_, 1h));
}

TEST_F(WorkerQueueTest, OurAgentTellsProgressAndTheSourceOfWhatItHolds) {
  worker::AdapterReport report{.name = "x",
                               .uri = "s3://b/x",
                               .source = "s2",
                               .revision = "",
                               .digest = "",
                               .state = worker::AdapterState::kFetching,
                               .message = ""};
  list({});
  EXPECT_THAT(queue_.reported(queue_.epoch(), {report}), ElementsAre("x"));
  EXPECT_TRUE(queue_.reports_progress());
  EXPECT_THAT(queue_.reported(queue_.epoch(), {report}), IsEmpty());
  EXPECT_FALSE(view().source);
  report.state = worker::AdapterState::kLoaded;
  list({"x"});
  EXPECT_THAT(queue_.reported(queue_.epoch(), {report}), ElementsAre("x"));
  EXPECT_FALSE(queue_.reports_progress());
  EXPECT_EQ(view().source, "s2");
  EXPECT_EQ(view().told, report);
  list({});
  EXPECT_THAT(queue_.reported(queue_.epoch(), {}), ElementsAre("x"));
  EXPECT_FALSE(view().told);
}

TEST_F(WorkerQueueTest, OneLostListIsKeptQuietAndTheSecondIsNot) {
  const Failure timeout{EndpointReason::kTimeout, "no answer"};
  list({"x"});
  EXPECT_FALSE(queue_.list_failed(queue_.epoch(), timeout));
  EXPECT_FALSE(queue_.answers());
  EXPECT_TRUE(queue_.list_failed(queue_.epoch(), timeout));
  EXPECT_FALSE(queue_.list_failed(queue_.epoch(), timeout));
  EXPECT_TRUE(list({"x"}).contact);
}

// Other orders pass an unload that waits for the requests that use its adapter.
TEST_F(WorkerQueueTest, AnUnloadThatIsStillListedAfterAWhileHoldsNoPlace) {
  list({"x"});
  const auto unload = start(order(Operation::Kind::kUnload));
  const auto load = start(order(Operation::Kind::kLoad, "y"));
  now_ += 4s;
  list({"x"});
  EXPECT_EQ(queue_.slots_in_use(), 2);
  now_ += 1s;
  list({"x"});
  EXPECT_EQ(queue_.slots_in_use(), 1);
  EXPECT_EQ(queue_.draining(), 1);
  EXPECT_TRUE(view().running);
  queue_.finish(*unload, kDone, now_, 1h);
  queue_.finish(*load, kDone, now_, 1h);
  EXPECT_EQ(queue_.slots_in_use() + queue_.draining(), 0);
}

TEST_F(WorkerQueueTest, TheLoadOfAReloadTakesAPlaceAgain) {
  list({"x"});
  const auto reload = start(order(Operation::Kind::kReload));
  now_ += 1min;
  list({"x"});
  ASSERT_EQ(queue_.draining(), 1);
  EXPECT_TRUE(queue_.unloaded(*reload));
  EXPECT_EQ(queue_.draining(), 0);
  EXPECT_EQ(queue_.slots_in_use(), 1);
  list({"x"});
  EXPECT_EQ(queue_.slots_in_use(), 1) << "a load is not passed";
}

TEST_F(WorkerQueueTest, AnUnloadIsGivenUpWithTheContactAndAskedForAgainAfterIt) {
  const Failure timeout{EndpointReason::kTimeout, "no answer"};
  list({"x"});
  const auto lost = start(order(Operation::Kind::kUnload));
  queue_.list_failed(queue_.epoch(), timeout);
  EXPECT_TRUE(view().running) << "one lost list says nothing";
  queue_.list_failed(queue_.epoch(), timeout);
  EXPECT_FALSE(view().running);
  EXPECT_FALSE(view().failed);
  EXPECT_EQ(queue_.slots_in_use(), 0);
  list({"x"});
  EXPECT_TRUE(view().unload_may_run);
  const auto again = start(order(Operation::Kind::kUnload));
  ASSERT_TRUE(again);
  queue_.finish(*lost, kDone, now_, 1h);  // too late: nobody asks any more
  EXPECT_TRUE(view().running);
  queue_.finish(*again, kDone, now_, 1h);
  list({});
  EXPECT_FALSE(view().running);
  EXPECT_FALSE(view().unload_may_run);
}

TEST_F(WorkerQueueTest, NoLoadFollowsTheUnloadOfAReloadThatWasGivenUp) {
  list({"x"});
  const auto reload = start(order(Operation::Kind::kReload));
  for (int i = 0; i < 2; ++i) queue_.list_failed(queue_.epoch(), {EndpointReason::kTimeout, ""});
  EXPECT_FALSE(queue_.unloaded(*reload));
}

TEST_F(WorkerQueueTest, ALoadIsNotGivenUpWithTheContact) {
  list({});
  ASSERT_TRUE(start(order(Operation::Kind::kLoad)));
  for (int i = 0; i < 2; ++i) queue_.list_failed(queue_.epoch(), {EndpointReason::kTimeout, ""});
  EXPECT_TRUE(view().running);
  EXPECT_EQ(queue_.slots_in_use(), 1);
}

TEST_F(WorkerQueueTest, AnUnloadWithoutAnAnswerMayRunUntilTheNameIsGoneOrAnAnswerComes) {
  list({"x"});
  run(order(Operation::Kind::kReload), kLost);
  list({"x"});
  EXPECT_TRUE(view().unload_may_run);
  EXPECT_FALSE(view().load.deadline()) << "the load was not sent";
  run(order(Operation::Kind::kUnload), kBad);
  EXPECT_FALSE(view().unload_may_run);
  list({"x"});
  run(order(Operation::Kind::kUnload), kLost);
  list({});
  EXPECT_FALSE(view().unload_may_run);
}

TEST_F(WorkerQueueTest, AnUnloadPastItsDeadlineIsSentAgainSoon) {
  list({"x"});
  run(order(Operation::Kind::kUnload),
      {.kind = Kind::kUnknown, .reason = EndpointReason::kTimeout, .message = "no answer"});
  list({"x"});
  EXPECT_EQ(view().failed->retry_at, now_ + 1s);
}

TEST_F(WorkerQueueTest, AWorkerThatNeverAnsweredIsReportedAtOnce) {
  EXPECT_TRUE(queue_.list_failed(queue_.epoch(), {EndpointReason::kWorkerStarting, "starting"}));
}

}  // namespace
}  // namespace dynamod::controllers::model
