// In front of Dynamo: which requests are pinned, and to whom.
#include "gateway/frontend/frontend_fixture.h"

namespace dynamod::gateway {
namespace {

// A request without a pin goes to the sick worker, which looks idle to a router.
class PinningFrontend final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request request) override {
    const std::string decode = request.headers.get("x-worker-instance-id");
    const std::string prefill = request.headers.get("x-prefill-instance-id");
    if (!decode.empty()) ++pinned[decode];
    if (!prefill.empty()) ++pinned[prefill];
    const bool fails = !sick.empty() && (decode.empty() || decode == sick || prefill == sick);
    failures += fails ? 1 : 0;
    co_return http::json_response(fails ? 500 : 200, "{}");
  }

  std::string sick;
  std::map<std::string, int> pinned;
  int failures = 0;
};

class SteeringTest : public FrontendTest {
 protected:
  SteeringTest() {
    add_worker();
    options_.frontend_router_mode = RouterMode::kKv;
    options_.frontend = parse_url("http://pinning:8000").value();
    net.listen("pinning:8000", router_);
    declare_kept("k");
  }

  // The instance IDs are 1, 2 and so on.
  void start_with_copies() {
    std::uint64_t id = 0;
    for (ScriptedAgent& agent : agents_) {
      agent.state.instance.id = ++id;
      agent.state.copies = {copy_of("k")};
      agent.state.copies[0].is_kept = true;
    }
    start();
  }

  void expect_answers(const std::string& model, int count) {
    for (; count > 0; --count) {
      ASSERT_EQ(send(chat(model)).status, 200) << count;
      loop.run_for(milliseconds(200));
    }
  }

  PinningFrontend router_;
};

TEST_F(SteeringTest, RequestsArePinnedOnlyWhileAWorkerFails) {
  start_with_copies();
  expect_answers("base", 5);
  EXPECT_TRUE(router_.pinned.empty());
  router_.sick = "1";
  expect_answers("base", 100);
  EXPECT_LT(router_.failures, 15);
  EXPECT_EQ(send(chat("base")).worker(), "w1");
  EXPECT_THAT(scrape(), HasSubstr(R"(reason="errors",worker="w0"} 1)"));

  router_.sick.clear();
  expect_answers("base", 300);
  router_.pinned.clear();
  expect_answers("base", 5);
  EXPECT_TRUE(router_.pinned.empty());
}

TEST_F(SteeringTest, ThePartnerOfASickPrefillWorkerStaysInUse) {
  add_prefill_worker();
  add_prefill_worker();
  start_with_copies();
  router_.sick = "3";
  expect_answers("k", 100);
  EXPECT_LT(router_.failures, 15);
  EXPECT_THAT(scrape(), HasSubstr(R"(reason="none",worker="w0")"));
  EXPECT_THAT(scrape(), HasSubstr(R"(reason="none",worker="w1")"));
}

TEST_F(SteeringTest, ARequestWaitsForALoadIfItsOnlyHolderFails) {
  add_prefill_worker();
  add_prefill_worker();
  start_with_copies();
  for (ScriptedAgent& agent : agents_) {
    if (agent.state.instance.id == 4)
      agent.usual = loaded(seconds(1));
    else
      agent.state.copies.push_back(copy_of("a"));
  }
  propagate();
  expect_answers("a", 1);
  router_.sick = "3";
  expect_answers("a", 1);
  EXPECT_EQ(router_.pinned["4"], 1);
}

TEST_F(SteeringTest, AWorkerWhoseHealthCheckFailsIsAvoidedBeforeItsPodIsUnready) {
  start_with_copies();
  agent_.state.is_ready = false;
  propagate();
  expect_answers("k", 5);
  EXPECT_THAT(router_.pinned, ::testing::ElementsAre(::testing::Pair("2", 5)));
}

TEST_F(SteeringTest, InRoundRobinModeOnlyTheBaseModelIsPinned) {
  options_.frontend_router_mode = RouterMode::kRoundRobin;
  start_with_copies();
  router_.sick = "1";
  EXPECT_EQ(send(chat("k")).status, 500);
  EXPECT_EQ(router_.failures, 3);
  EXPECT_TRUE(router_.pinned.empty());
  EXPECT_EQ(send(chat("base")).status, 200);
}

TEST_F(SteeringTest, AClientsOwnPinStays) {
  start_with_copies();
  router_.sick = "1";
  http::Request request = chat("base");
  request.headers.add("x-worker-instance-id", "1");
  EXPECT_EQ(send(std::move(request)).status, 500);
  EXPECT_FALSE(router_.pinned.contains("2"));
}

TEST_F(FrontendTest, AStreamThatBeginsWithAnErrorIsSentAgain) {
  frontend_.replies = {events({"data: {\"error\":{\"code\":500}}\n\n"}, ScriptedBody::End::kClean)};
  start();
  EXPECT_EQ(send(chat("base")).body, "{}");
}

}  // namespace
}  // namespace dynamod::gateway
