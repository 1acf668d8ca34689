// The mock engine's answers on the OpenAI routes.
#include "agent/mock_completions.h"

#include <gmock/gmock.h>

#include "testing/sim_loop.h"

namespace dynamod::agent {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

class MockCompletionsTest : public ::testing::Test, public http::Handler {
 protected:
  MockCompletionsTest() {
    EXPECT_TRUE(loop.await(engine.load("pirate", "/cache/adapters/abc123")));
  }

  Async<http::Response> handle(http::Request /*request*/) override {
    co_return http::text_response(418, "another route");
  }

  // Sets `status`.
  std::string call(const char* method, std::string_view path, const std::string& body = "") {
    auto response = loop.await(mock.handle(
        {.method = method, .target = std::string(path), .body = http::text_body(body)}));
    status = response->status;
    return *loop.await(http::read_all(std::move(response->body), 1 << 20));
  }

  testing::SimLoop loop;
  engine::MockEngine engine;
  MockCompletions mock{loop, engine, "base", *this};
  int status = 0;
};

TEST_F(MockCompletionsTest, SaysThatItIsAMockAndWhichFilesAnswer) {
  const auto chat = decode_json(call("POST", kChatPath, R"({"model":"pirate","messages":[{}]})"));
  EXPECT_EQ(string_at(*chat, "choices[0].message.content"),
            "This is a mock answer from adapter pirate with digest sha256:abc123; no model runs.");
  EXPECT_EQ(string_at(*chat, "choices[0].finish_reason"), "stop");
  const auto text = decode_json(call("POST", kCompletionsPath, R"({"model":"base","prompt":""})"));
  EXPECT_EQ(string_at(*text, "choices[0].text"),
            "This is a mock answer from base model base; no model runs.");
}

TEST_F(MockCompletionsTest, StreamsOneWordPerEventUpToTheLimit) {
  const std::string events = call("POST", kCompletionsPath,
                                  R"({"model":"base","prompt":"","stream":true,"max_tokens":2})");
  EXPECT_THAT(events, HasSubstr(R"("finish_reason":null,"text":" is")"));
  EXPECT_THAT(events, ::testing::Not(HasSubstr(R"(" a")")));
  EXPECT_THAT(events, HasSubstr(R"("finish_reason":"length")"));
  EXPECT_THAT(events, EndsWith("\n\ndata: [DONE]\n\n"));
}

TEST_F(MockCompletionsTest, NamesTheWeightsOnEveryRoute) {
  const std::string body = R"({"model":"pirate","messages":[{"content":"a b"}],"input":"c"})";
  for (const auto& [path, member] : {std::pair{"/v1/messages", "content[0].text"},
                                     {"/v1/responses", "output[0].content[0].text"},
                                     {"/v1/embeddings", "mock"}}) {
    const auto answer = decode_json(call("POST", path, body));
    EXPECT_THAT(string_at(*answer, member), HasSubstr("sha256:abc123")) << path;
    EXPECT_EQ(string_at(*answer, "model"), "pirate");
  }
  EXPECT_EQ(call("POST", "/v1/messages/count_tokens", body), R"({"input_tokens":3})");
  EXPECT_THAT(call("POST", "/v1/messages", R"({"model":"x","messages":[{}]})"),
              HasSubstr("not_found_error"));
}

TEST_F(MockCompletionsTest, RepeatsItsTextUpToTheLimitWithIgnoreEos) {
  const auto answer =
      decode_json(call("POST", kCompletionsPath,
                       R"({"model":"base","prompt":"","max_tokens":14,"ignore_eos":true})"));
  EXPECT_THAT(string_at(*answer, "choices[0].text"), EndsWith("no model runs. This is"));
}

TEST_F(MockCompletionsTest, ListsWhatItServesAndForgetsUnloadedAdapters) {
  EXPECT_EQ(string_at(*decode_json(call("GET", kModelsPath)), "data[1].id"), "pirate");
  ASSERT_TRUE(loop.await(engine.unload("pirate")));
  call("POST", kChatPath, R"({"model":"pirate","messages":[{}]})");
  EXPECT_EQ(status, 404);
}

TEST_F(MockCompletionsTest, RefusesBadRequestsInOpenAisShape) {
  const std::tuple<std::string, int, const char*> rows[] = {
      {"{", 400, "not JSON"},
      {"[]", 400, "object"},
      {R"({"model":1})", 400, "`model`"},
      {R"({"model":"base"})", 400, "`messages`"},
      {R"({"model":"base","messages":[{}],"max_tokens":0})", 400, "`max_tokens`"},
      {std::string(kCompletionRequestMax + 1, ' '), 413, ""}};
  for (const auto& [body, expected, cause] : rows) {
    const auto answer = decode_json(call("POST", kChatPath, body));
    EXPECT_EQ(status, expected) << cause;
    EXPECT_THAT(string_at(*answer, "error.message"), HasSubstr(cause));
  }
  call("GET", kChatPath);
  EXPECT_EQ(status, 405);
  EXPECT_EQ(call("GET", "/v1/loras"), "another route");
}

}  // namespace
}  // namespace dynamod::agent
