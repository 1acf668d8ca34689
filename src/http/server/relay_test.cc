// A server that relays what the pooled transport reads, and what it sends beside a response.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "http/client/pooled_transport.h"
#include "http/server/server.h"
#include "testing/pipe_stream.h"
#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

// Returns `count` pieces of 1,000 bytes without waiting.
class Filler final : public Body {
 public:
  Filler(std::size_t count, std::size_t& taken) : count_(count), taken_(taken) {}

  Async<std::optional<std::string>> next() override {
    if (taken_ == count_) co_return std::nullopt;
    co_return std::string(1000, static_cast<char>('a' + (taken_++ % 26)));
  }

 private:
  std::size_t count_;
  std::size_t& taken_;
};

// The server is its own upstream: /relay passes on /filler.
class RelayTest : public ::testing::Test, public Handler, public Dialer, public SendObserver {
 protected:
  static constexpr std::size_t kPieces = 2000;

  void TearDown() override {
    loop_.await(server_.stop({}));
    loop_.await(transport_.stop());
  }

  Async<std::unique_ptr<Stream>> dial(std::string /*address*/, std::uint16_t /*port*/) override {
    auto [near, far] = testing::make_pipe(loop_.executor());
    server_.serve(std::move(far));
    co_return std::move(near);
  }

  Async<Response> handle(Request request) override {
    if (request.target == "/filler")
      co_return Response{.body = std::make_unique<Filler>(kPieces, taken_)};
    if (request.target == "/relay") co_return co_await get("/filler");
    request.responder->inform({{"step", "one"}});
    co_await loop_.sleep_for(1s);
    if (request.target == "/early") {
      request.responder->begin({.headers = {{"when", "early"}}});
      request.responder->insert("wait, ");
    }
    request.responder->inform({{"step", "two"}});
    co_await loop_.sleep_for(1s);
    co_return text_response(201, "done");
  }

  void on_sent() override { seen_.emplace_back("sent"); }

  void on_interim(const Headers& headers) override { seen_.push_back(headers.get("step")); }

  Async<Response> get(std::string target, SendObserver* observer = nullptr) {
    return transport_.send(parse_url("http://10.0.0.1").value(), {.target = std::move(target)},
                           {.observer = observer});
  }

  std::string rest_of(Response& response) {
    return loop_.await(read_all(std::move(response.body), SIZE_MAX)).value();
  }

  testing::SimLoop loop_;
  Server server_{loop_.executor(), loop_, *this};
  PooledTransport transport_{loop_.executor(), loop_, *this};
  std::size_t taken_ = 0;
  std::vector<std::string> seen_;
};

TEST_F(RelayTest, AReaderThatPausesStopsTheSourceAndLosesNothing) {
  Response response = loop_.await(get("/relay")).value();
  loop_.run_for(10s);
  EXPECT_LT(taken_, kPieces / 4);
  std::string expected;
  for (std::size_t piece = 0; piece < kPieces; ++piece)
    expected.append(1000, static_cast<char>('a' + (piece % 26)));
  EXPECT_TRUE(rest_of(response) == expected);
}

TEST_F(RelayTest, InterimResponsesReachTheObserver) {
  Response response = loop_.await(get("/late", this)).value();
  EXPECT_THAT(seen_, ElementsAre("sent", "one", "two"));
  EXPECT_EQ(response.status, 201);
  EXPECT_EQ(rest_of(response), "done");
}

TEST_F(RelayTest, AfterAnEarlyHeadTheResponseAddsItsBodyAndTheConnectionStays) {
  for (int round = 0; round < 2; ++round) {
    const SteadyTime began = loop_.now();
    Response response = loop_.await(get("/early")).value();
    EXPECT_EQ(loop_.now() - began, 1s);
    EXPECT_EQ(response.status, 200);
    EXPECT_EQ(response.headers.get("when"), "early");
    EXPECT_EQ(rest_of(response), "wait, done");
  }
  EXPECT_EQ(server_.connections(), 1);
}

}  // namespace
}  // namespace dynamod::http
