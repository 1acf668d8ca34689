// Asking over the simulated network.
#include "ui/ask.h"

#include <gmock/gmock.h>

#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::ui {
namespace {

using ::testing::HasSubstr;
using FaultKind = testing::SimFault::Kind;

constexpr const char* kPiece = "data: {\"choices\":[{\"delta\":{\"content\":\"Arr\\u001b\"}}]}\n\n";

class AskTest : public ::testing::Test, public http::Handler {
 protected:
  AskTest() {
    net.listen("a:80", *this);
    net.listen("b:80", *this);
  }

  Async<http::Response> handle(http::Request request) override {
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), 1 << 20));
    received = request.target + " " + body;
    received_headers = request.headers;
    http::Response response = http::text_response(200, std::string(kPiece) + "data: [DONE]\n\n",
                                                  "text/event-stream; charset=utf-8");
    for (const auto& [name, value] : headers) response.headers.set(name, value);
    co_return response;
  }

  void answer(const char* address, int status, const char* type, const char* body) {
    net.set_fault(address, {.kind = FaultKind::kAnswer, .answer = {status, type, body, ""}});
  }

  Result<Answer> ask_both() {
    const ModelRoutes routes{
        "m", {{{"http", "a", 80, "/"}, "m"}, {{"http", "b", 80, "/x/v1/"}, "m"}}, "a hint"};
    return loop.await(ask(net, loop, routes, question, [this](const std::string& piece) {
      text += piece;
      return Result<>();
    }));
  }

  testing::SimLoop loop;
  testing::SimNet net{loop};
  std::map<std::string, std::string> headers;  // of the response
  Question question{.prompt = "Hi \"there\""};
  http::Headers received_headers;
  std::string received;
  std::string text;
};

TEST_F(AskTest, SendsTheVersionAndTheSessionAndReportsWhichVersionAnswered) {
  question.version = "canary";
  question.session = "s-1";
  headers = {{"x-dynamod-version", "canary"}};
  const auto answered = ask_both();
  ASSERT_TRUE(answered);
  EXPECT_EQ(received_headers.get("x-dynamod-version"), "canary");
  EXPECT_EQ(received_headers.get("x-session-id"), "s-1");
  EXPECT_EQ(origin_text(*answered), "(canary version)");
}

TEST_F(AskTest, DoesNotPrintAnotherAnswerAsTheCanarys) {
  question.version = "canary";
  const auto answered = ask_both();
  ASSERT_FALSE(answered);
  EXPECT_THAT(answered.error().message, HasSubstr("no canary answered"));
  EXPECT_EQ(text, "");
}

TEST_F(AskTest, GoesOnToThePeerThatKnowsTheModel) {
  answer("a:80", 404, "application/json", "{}");
  ASSERT_TRUE(ask_both());
  EXPECT_EQ(text, "Arr\\x1b");
  EXPECT_EQ(received, R"(/x/v1/chat/completions {"model":"m","messages":[{"role":"user","content":)"
                      R"("Hi \"there\""}],"max_tokens":256,"temperature":0,"stream":true})");
}

TEST_F(AskTest, SaysWhoAnsweredOnlyIfAGatewayDid) {
  EXPECT_EQ(origin_text(ask_both().value()), "");
  headers = {{"x-dynamod-worker", "w-1"},
             {"x-dynamod-digest", "sha256:0123456789abcdef"},
             {"x-dynamod-load", "disk"}};
  EXPECT_EQ(origin_text(ask_both().value()),
            "(miss: loaded from the worker's disk; sha256:0123456789ab)");
}

TEST_F(AskTest, SendsTheSystemPromptAndTheEarlierTurnsAsTheyWere) {
  question.system = "Be brief.";
  question.history = {{"First", ask_both().value().text}};
  ASSERT_TRUE(ask_both());
  EXPECT_THAT(received, HasSubstr(R"("messages":[{"role":"system","content":"Be brief."},)"
                                  R"({"role":"user","content":"First"},)"
                                  R"({"role":"assistant","content":"Arr\u001b"},{"role":"user",)"));
}

TEST_F(AskTest, AddsTheHintWhenNoPeerKnowsTheModel) {
  net.set_fault("a:80", {.kind = FaultKind::kRefuse});
  answer("b:80", 404, "application/json", R"({"message":"Model not found"})");
  EXPECT_EQ(ask_both().error().message, "ask m at b: HTTP 404: Model not found\na hint");
}

TEST_F(AskTest, NeverRepeatsARequestThatMayHaveArrived) {
  for (const FaultKind kind : {FaultKind::kResetAfter, FaultKind::kHang, FaultKind::kCutBody}) {
    net.set_fault("a:80", {.kind = kind});
    EXPECT_FALSE(ask_both());
  }
  EXPECT_EQ(net.calls("b:80"), 0U);
}

TEST_F(AskTest, AStreamWithoutItsEndIsAnError) {
  answer("a:80", 200, "text/event-stream", kPiece);
  EXPECT_THAT(ask_both().error().message, HasSubstr("ended before it was complete"));
}

TEST_F(AskTest, TakesAnAnswerThatIsNotStreamedButNoOtherDocument) {
  answer("a:80", 200, "application/json",
         R"({"choices":[{"message":{"content":"whole"},"finish_reason":"length"}]})");
  EXPECT_EQ(ask_both().value().finish_reason, "length");
  EXPECT_EQ(text, "whole");
  answer("a:80", 200, "application/json", R"({"status":"ok"})");
  EXPECT_THAT(ask_both().error().message, HasSubstr("not a chat completion"));
}

}  // namespace
}  // namespace dynamod::ui
