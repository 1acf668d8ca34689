// A conversation whose worker loses the adapter: when its next turn waits, and when it is refused.
#include "gateway/gateway_fixture.h"
#include "protocol/inference/response_id.h"

namespace dynamod::gateway {
namespace {

// Both workers keep a copy of the Replicas adapter "a", and the second stores the conversation.
class StoredResponsesTest : public GatewayTest {
 protected:
  StoredResponsesTest() : other_(add_worker()), storing_(add_worker()) {
    declare("a", parsed(R"({"spec":{"placement":{"policy":"Replicas"}}})"));
    placement::Copy kept = copy_of("a");
    kept.is_kept = true;
    other_.state.copies = storing_.state.copies = {kept};
    start();
  }

  void set_copy(ScriptedAgent& agent, placement::CopyState state) {
    agent.state.copies[0].state = state;
    propagate();
  }

  ClientCall& next_turn() {
    const std::string uid = string_at(api.find("pods", "ns", "w1").value(), "metadata.uid");
    const std::string id = inference::with_response_tag(
        "resp_1", sha256_hex(uid).substr(0, inference::kResponseTagDigits));
    return begin(post(encode_json(json::object{{"model", "a"}, {"previous_response_id", id}}),
                      "/v1/responses"));
  }

  void expect_refusal() {
    const ClientCall& call = finish(next_turn());
    EXPECT_EQ(call.status, 404);
    EXPECT_EQ(call.error("code"), "response_not_found");
    EXPECT_THAT(call.error("message"), HasSubstr("Send the whole conversation"));
    EXPECT_LT(call.took, seconds(1));
    EXPECT_EQ(send(chat("a")).worker(), "w0");
  }

  // It waits for `time`, and is answered once the storing worker is ready and has a copy.
  void expect_wait(Duration time) {
    ClientCall& call = next_turn();
    loop.run_for(time);
    storing_.state.is_ready = true;
    storing_.state.copies[0].state = placement::CopyState::kLoaded;
    EXPECT_EQ(finish(call).status, 200);
    EXPECT_EQ(call.worker(), "w1");
  }

  ScriptedAgent& other_;
  ScriptedAgent& storing_;
};

TEST_F(StoredResponsesTest, IsRefusedAfterAScaleDown) {
  set_copy(storing_, placement::CopyState::kGone);
  expect_refusal();
}

TEST_F(StoredResponsesTest, IsRefusedIfOnlyASpareCopyOfAnotherVersionIsLeft) {
  storing_.state.copies.push_back({.version = {copy_of("a").version.uid, "old"}, .name = "a"});
  set_copy(storing_, placement::CopyState::kGone);
  expect_refusal();
}

TEST_F(StoredResponsesTest, OnDemandIsRefusedOnlyIfTheWorkerCannotLoad) {
  declare("a");
  storing_.state.kept_adapters = storing_.state.slots.host;
  set_copy(storing_, placement::CopyState::kGone);
  expect_refusal();
  storing_.state.kept_adapters = 0;
  storing_.state.is_draining = true;
  propagate();
  expect_refusal();
  storing_.state.is_draining = false;
  propagate();
  EXPECT_EQ(finish(next_turn()).worker(), "w1");
}

TEST_F(StoredResponsesTest, WaitsForAnUpdateToReachItsWorker) {
  storing_.state.copies.push_back(storing_.state.copies[0]);
  storing_.state.copies[1].version.source = "old";
  set_copy(storing_, placement::CopyState::kGone);
  expect_wait(seconds(10));
}

TEST_F(StoredResponsesTest, WaitsForAReplacementInPlace) {
  set_copy(storing_, placement::CopyState::kGone);
  expect_wait(milliseconds(200));
}

TEST_F(StoredResponsesTest, WaitsForAWorkerThatIsNotReady) {
  storing_.state.is_ready = false;
  set_copy(storing_, placement::CopyState::kGone);
  expect_wait(seconds(10));
}

TEST_F(StoredResponsesTest, WaitsWhileNoWorkerHasACopy) {
  set_copy(other_, placement::CopyState::kGone);
  set_copy(storing_, placement::CopyState::kGone);
  expect_wait(seconds(10));
}

}  // namespace
}  // namespace dynamod::gateway
