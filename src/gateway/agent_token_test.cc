// The gateway's token: where it goes, its rotation, and what clients see when agents refuse it.
#include "gateway/agent_token.h"

#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

class AgentTokenTest : public GatewayTest {
 protected:
  static Reply denial() { return {.status = 401, .headers = {{"x-dynamod-denied", "expired"}}}; }

  void set_token(std::string_view token) {
    ASSERT_TRUE(gateway_->shared().agent_token.replace(token));
  }
};

TEST_F(AgentTokenTest, AgentsGetTheGatewaysTokenAndNeverAClients) {
  declare("a");
  const ScriptedAgent& agent = add_worker();
  start();
  const auto tokens_seen = [&] {
    http::Request request = chat("a");
    request.headers.add("X-Dynamod-Token", "forged");
    EXPECT_EQ(send(std::move(request)).status, 200);
    std::string tokens;
    for (const auto& [name, value] : agent.seen.back().headers.fields()) {
      if (name.ends_with("oken")) tokens += value;
    }
    return tokens;
  };
  EXPECT_EQ(tokens_seen(), "");
  set_token("first\n");
  EXPECT_EQ(tokens_seen(), "first");
  EXPECT_FALSE(gateway_->shared().agent_token.replace("a\r\nb: c"));
  EXPECT_FALSE(gateway_->shared().agent_token.replace("\n"));
  EXPECT_EQ(tokens_seen(), "first");
}

TEST_F(AgentTokenTest, ANewTokenRenewsTheHoldingsStreamWithoutABreak) {
  declare("a");
  ScriptedAgent& agent = add_worker();
  agent.usual.delay = seconds(10);
  start();
  ClientCall& running = begin(chat("a"));
  propagate();
  set_token("second");
  EXPECT_EQ(finish(running).status, 200);
  EXPECT_EQ(agent.streams, 2);
  EXPECT_EQ(agent.seen.size(), 1);
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_holdings_breaks_total 0"));
}

TEST_F(AgentTokenTest, ARefusalIsNotTheClientsAndEndsAfterFewAttempts) {
  declare("a");
  ScriptedAgent& agent = add_worker();
  agent.usual = denial();
  start();
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 503);
  EXPECT_EQ(call.error("code"), "worker_denied");
  EXPECT_EQ(agent.seen.size(), kDeniedAttemptsMax);
  EXPECT_LT(call.took, seconds(1));

  agent.usual = {};
  agent.replies = {denial()};
  EXPECT_EQ(send(chat("a")).status, 200);
}

TEST_F(AgentTokenTest, AWorkerThatRefusesTheTokenIsReportedAsThat) {
  ScriptedAgent& agent = add_worker();
  agent.usual = denial();
  agent.denies_holdings = true;
  start();
  EXPECT_THAT(scrape(), HasSubstr(R"(reason="denied")"));
  agent.denies_holdings = false;
  loop.run_for(seconds(2));
  EXPECT_THAT(scrape(), HasSubstr(R"(reason="none")"));
}

TEST_F(AgentTokenTest, DynamosFrontendGetsNoTokenAndARefusedEnsureEnds) {
  options_.frontend = Url{"http", "frontend", 8000, "/"};
  declare("a");
  ScriptedAgent& agent = add_worker();
  ScriptedAgent& frontend = agents_.emplace_back(loop);
  net.listen("frontend:8000", frontend);
  start();
  set_token("first");
  agent.usual = denial();
  EXPECT_EQ(send(chat("a")).error("code"), "worker_denied");
  agent.usual = {};
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_EQ(agent.seen.back().headers.get("x-dynamod-token"), "first");
  EXPECT_FALSE(frontend.seen.at(0).headers.find("x-dynamod-token"));
}

}  // namespace
}  // namespace dynamod::gateway
