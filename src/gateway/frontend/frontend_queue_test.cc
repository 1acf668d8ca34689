// The window in front of Dynamo: its size, its order, and what leaves it.
#include "gateway/frontend/frontend_fixture.h"

namespace dynamod::gateway {
namespace {

class FrontendQueueTest : public FrontendTest {
 protected:
  FrontendQueueTest() {
    agent_.state.instance.sequences = 6;
    frontend_.usual.delay = seconds(1);
    declare_kept("quiet");
  }

  void flood(const std::string& model, int count) {
    for (; count > 0; --count) begin(chat(model));
    loop.settle();
  }
};

TEST_F(FrontendQueueTest, AQuietTenantGetsTheNextPlace) {
  start();
  flood("base", 80);
  EXPECT_EQ(frontend_.open_requests(), 8);
  EXPECT_THAT(scrape(), HasSubstr(R"(dynamod_gateway_queued_requests{base_model="base"} 72)"));
  EXPECT_EQ(send(chat("quiet")).took, seconds(2));
  loop.run_for(seconds(9));
  EXPECT_EQ(frontend_.seen.size(), 81);
}

TEST_F(FrontendQueueTest, TheBatchSizeMayBeOnTheCommandLine) {
  add_worker(parsed(R"({"spec":{"containers":[{"name":"main","command":["python3","-m",
      "dynamo.vllm","--max-num-seqs=13","--data-parallel-size","2"]}]}})"));
  start();
  flood("base", 80);
  EXPECT_EQ(frontend_.open_requests(), 32 + 4);
}

TEST_F(FrontendQueueTest, NothingIsHeldBackIfOneBatchSizeIsUnknown) {
  add_worker();
  start();
  flood("base", 80);
  EXPECT_EQ(frontend_.open_requests(), 80);
}

TEST_F(FrontendQueueTest, NothingIsHeldBackIfItIsTurnedOff) {
  options_.no_fair_queue = true;
  start();
  flood("base", 80);
  EXPECT_EQ(frontend_.open_requests(), 80);
}

TEST_F(FrontendQueueTest, IfItIsTurnedOffTheWindowStillAppliesWhileClientsKeepGivingUp) {
  options_.no_fair_queue = true;
  frontend_.usual.delay = kNever;
  start();
  for (int count = 0; count < 90; ++count) {
    loop.at(loop.now() + seconds(1), [leave = begin(chat("base")).leave] { leave->interrupt(); });
    loop.run_for(milliseconds(40));
  }
  EXPECT_EQ(frontend_.open_requests(), 8);
  loop.run_for(seconds(4));
  flood("base", 80);
  EXPECT_EQ(frontend_.open_requests(), 80);
}

TEST_F(FrontendQueueTest, AnAdapterTakesOnlyWhatItsHoldersRun) {
  add_worker().state.instance.sequences = 10;
  agent_.state.copies = {copy_of("quiet")};
  start();
  flood("quiet", 80);
  EXPECT_EQ(frontend_.open_requests(), 8);
  flood("base", 80);
  EXPECT_EQ(frontend_.open_requests(), 18);
}

TEST_F(FrontendQueueTest, RequestsThatHangOrWaitForALoadAreOutsideTheWindow) {
  agent_.usual = loaded(seconds(20));
  frontend_.replies.assign(8, {.headers = {}, .delay = kNever});
  start();
  flood("a", 20);
  flood("base", 8);
  EXPECT_EQ(frontend_.open_requests(), 8);
  EXPECT_LE(send(chat("base")).took, kSilenceLimitMin + milliseconds(1250));
}

TEST_F(FrontendQueueTest, ABurstForAColdAdapterIsQueuedAfterItsLoad) {
  agent_.usual = loaded(seconds(5));
  start();
  flood("a", 80);
  loop.run_for(milliseconds(5100));
  EXPECT_EQ(frontend_.open_requests(), 8);
}

TEST_F(FrontendQueueTest, TheWaitIsNoPartOfTheHoldAndEndsWithACurrentModel) {
  start();
  flood("quiet", 400);
  ClientCall& last = begin(chat("quiet"));
  loop.run_for(seconds(45));
  EXPECT_FALSE(last.is_done);
  api.remove("dynamomodels", "ns", "quiet");
  EXPECT_EQ(finish(last).status, 404);
}

TEST_F(FrontendQueueTest, LongAnswersAreNotTakenForAHang) {
  frontend_.usual.delay = seconds(60);
  start();
  EXPECT_EQ(send(chat("base")).status, 200);
  frontend_.replies.assign(100, status(200));
  flood("base", 180);
  loop.run_for(seconds(59));
  EXPECT_EQ(frontend_.open_requests(), 8);
}

TEST_F(FrontendQueueTest, AClientThatLeavesGivesUpItsPlace) {
  start();
  flood("base", 8);
  const ClientCall& waiting = begin(chat("base"));
  loop.settle();
  waiting.leave->interrupt();
  loop.run_for(seconds(5));
  EXPECT_EQ(frontend_.seen.size(), 8);
}

TEST_F(FrontendQueueTest, AFullQueueRefusesTheLargestTenant) {
  start();
  flood("base", 8 + placement::kQueuedRequestsMax - 1);
  const ClientCall& last = begin(chat("base"));
  loop.settle();
  EXPECT_EQ(send(chat("quiet")).status, 200);
  EXPECT_EQ(last.error("code"), "queue_full");
}

TEST_F(FrontendQueueTest, GatewaysDivideTheWindow) {
  agent_.state.capabilities.emplace_back("shares");
  agent_.usual.pieces = {R"({"others":[100]})"};
  start();
  flood("base", 80);
  loop.run_for(milliseconds(1500));
  EXPECT_EQ(frontend_.open_requests(), 4);
  EXPECT_EQ(agent_.seen.at(0).target, "/v1/shares");
  EXPECT_THAT(agent_.seen.at(0).body, HasSubstr(R"("requests":80)"));
  agent_.usual = status(404);
  loop.run_for(seconds(1));
  EXPECT_EQ(frontend_.open_requests(), 8);
}

}  // namespace
}  // namespace dynamod::gateway
