// Calls without a network. What limits and breaks do to them is tested with the simulated network.
#include "http/client/handler_transport.h"

#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

using namespace std::chrono_literals;
using testing::SimLoop;

// Says what it got; "/slow" takes an hour, "/broken" fails.
class Mirror final : public Handler {
 public:
  explicit Mirror(Clock& clock) : clock_(clock) {}

  Async<Response> handle(Request request) override {
    if (request.path() == "/slow") co_await clock_.sleep_for(1h);
    if (request.path() == "/broken") co_return fail(Error::Kind::kInternal, "no disk");
    CO_TRY(const std::string body, co_await read_all(std::move(request.body), 1000));
    ++answered;
    std::string text = request.method + " " + request.target + " from " + request.peer;
    for (const auto& pem : request.peer_certificates_pem) text += " " + pem;
    for (const auto& [name, value] : request.headers.fields()) text += " " + name + "=" + value;
    co_return text_response(200, text + ": " + body);
  }

  int answered = 0;

 private:
  Clock& clock_;
};

Task<Result<std::string>> exchange(HandlerTransport* transport, Request request, Duration limit) {
  const SendOptions options{.deadline = limit};
  const Url peer{"https", "127.0.0.1", 6443, "/"};
  Result<Response> response = co_await transport->send(peer, std::move(request), options);
  if (!response) co_return std::unexpected(response.error());
  Result<std::string> text = co_await read_all(std::move(response->body), 1000);
  if (text && response->status != 200) *text = std::to_string(response->status) + " " + *text;
  co_return text;
}

class HandlerTransportTest : public ::testing::Test {
 protected:
  Result<std::string> call(Request request) {
    return loop.await(exchange(&transport, std::move(request), 10s));
  }

  SimLoop loop;
  Mirror mirror{loop};
  HandlerTransport transport{
      loop, mirror, {.peer = "node", .certificates_pem = {"PEM"}, .user_agent = "dynamod/node"}};
};

TEST_F(HandlerTransportTest, TheHandlerSeesWhoCalls) {
  Request request{.method = "POST", .target = "/x?y=1", .body = text_body("hi")};
  EXPECT_EQ(call(std::move(request)),
            "POST /x?y=1 from node PEM Host=127.0.0.1:6443 User-Agent=dynamod/node: hi");
  Request named{.headers = {{"Host", "api"}, {"User-Agent", "me"}}};
  EXPECT_EQ(call(std::move(named)), "GET / from node PEM Host=api User-Agent=me: ");
}

TEST_F(HandlerTransportTest, AnswersAsASocketServerDoes) {
  EXPECT_EQ(call({.target = "/broken"}), "500 no disk\n");
  EXPECT_EQ(call({.method = "HEAD"}), "");
}

TEST_F(HandlerTransportTest, TheDeadlineCancelsTheHandler) {
  const auto late = call({.target = "/slow"});
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error(), (Error{Error::Kind::kTimeout, "no answer within 10000 ms"}));
  loop.run_for(2h);
  EXPECT_EQ(mirror.answered, 0);
}

}  // namespace
}  // namespace dynamod::http
