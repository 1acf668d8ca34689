// What clients see when their request waits for a further copy, because the loaded one has no batch
// slot, and the store is quick, slow or down.
#include <string>

#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

class DetoursTest : public GatewayTest {
 protected:
  DetoursTest() : full_(add_worker()), idle_(add_worker()) {
    for (const char* name : {"a", "b", "c"}) declare(name);
    full_.state.copies = {copy_of("a"), copy_of("b"), copy_of("c")};
    full_.state.copies[1].requests = full_.state.copies[2].requests = 1;
    full_.state.requests = 2;
    start();
  }

  ScriptedAgent& full_;
  ScriptedAgent& idle_;
};

TEST_F(DetoursTest, AQuickDownloadAnswersAndItsAnswerMayTakeLong) {
  idle_.usual.delay = 1min;
  EXPECT_EQ(send(chat("a")).worker(), "w1");
  EXPECT_EQ(idle_.seen.at(0).headers.get("x-dynamod-hold-ms"), "2400");
  EXPECT_TRUE(full_.seen.empty());
}

TEST_F(DetoursTest, ASlowStoreDelaysOneRequestBrieflyAndTakesNoneOfItsHold) {
  idle_.usual = refusal(503, "loading");
  idle_.usual.delay = 2400ms;
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 200);
  EXPECT_EQ(call.worker(), "w0");
  EXPECT_LT(call.took, 2500ms);
  EXPECT_EQ(full_.seen.at(0).headers.get("x-dynamod-hold-ms"), "30000");
  for (int second = 0; second < 9; ++second) {
    EXPECT_LT(send(chat("a")).took, 100ms);
    loop.run_for(1s);
  }
  EXPECT_EQ(idle_.seen.size(), 1);
}

TEST_F(DetoursTest, AStoreThatIsDownFailsNoRequestAndIsTriedAgainLater) {
  idle_.usual = refusal(502, "failed");
  for (int second = 0; second < 25; ++second) {
    EXPECT_EQ(send(chat("a")).status, 200);
    loop.run_for(1s);
  }
  EXPECT_EQ(idle_.seen.size(), 3);
  idle_.usual = {};
  loop.run_for(10s);
  EXPECT_EQ(send(chat("a")).worker(), "w1");
}

TEST_F(DetoursTest, ARequestWhoseLoadedCopyGoesMeanwhileStillGetsAWholeHold) {
  Reply slow = refusal(503, "loading");
  slow.delay = 2400ms;
  idle_.replies = {slow};
  ClientCall& call = begin(chat("a"));
  loop.run_for(1s);
  full_.state.is_ready = false;
  EXPECT_EQ(finish(call).worker(), "w1");
  EXPECT_EQ(call.status, 200);
  EXPECT_GT(std::stoi(std::string(idle_.seen.at(1).headers.get("x-dynamod-hold-ms"))), 29'000);
}

}  // namespace
}  // namespace dynamod::gateway
