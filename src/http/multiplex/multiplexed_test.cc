// The multiplexed transport against our server, over in-memory streams in virtual time.
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/count_guard.h"
#include "base/with_timeout.h"
#include "http/client/pooled_transport.h"
#include "http/multiplex/multiplexed_transport.h"
#include "http/server/server.h"
#include "testing/pipe_stream.h"
#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

using namespace std::chrono_literals;

struct Trickle {
  std::size_t pieces = 0;
  std::size_t bytes = 10;
  Duration gap = {};
  bool breaks = false;
};

class TrickleBody final : public Body {
 public:
  TrickleBody(Clock& clock, Trickle trickle, std::size_t& open, std::size_t& made)
      : clock_(clock), trickle_(trickle), open_(open), made_(made) {}

  Async<std::optional<std::string>> next() override {
    if (trickle_.gap > Duration::zero()) co_await clock_.sleep_for(trickle_.gap);
    if (trickle_.pieces == 0 && trickle_.breaks) co_return fail(Error::Kind::kInternal, "broken");
    if (trickle_.pieces == 0) co_return std::nullopt;
    --trickle_.pieces;
    made_ += trickle_.bytes;
    co_return std::string(trickle_.bytes, 'x');
  }

 private:
  Clock& clock_;
  Trickle trickle_;
  CountGuard<std::size_t> open_;
  std::size_t& made_;
};

// The server's end of a connection.
class Tap final : public Stream {
 public:
  Tap(std::unique_ptr<Stream> stream, std::size_t& writes, const bool& is_lossy, Clock& clock,
      const SteadyTime& delayed_until)
      : stream_(std::move(stream)),
        writes_(writes),
        is_lossy_(is_lossy),
        clock_(clock),
        delayed_until_(delayed_until) {}

  Async<std::string> read() override { return stream_->read(); }

  Async<> write(std::string bytes) override {
    ++writes_;
    if (is_lossy_) co_return Result<>();
    if (delayed_until_ > clock_.now()) co_await clock_.sleep_for(delayed_until_ - clock_.now());
    co_return co_await stream_->write(std::move(bytes));
  }

  void close() override { stream_->close(); }

  [[nodiscard]] std::string peer() const override { return stream_->peer(); }

 private:
  std::unique_ptr<Stream> stream_;
  std::size_t& writes_;
  const bool& is_lossy_;
  Clock& clock_;
  const SteadyTime& delayed_until_;
};

class MultiplexedTest : public ::testing::Test, public Handler, public Dialer, public SendObserver {
 protected:
  void start(bool speaks_http_2 = true) {
    server_.emplace(loop_.executor(), loop_, *this, ServerOptions{.speaks_http_2 = speaks_http_2});
    ASSERT_EQ(text_of(call("/echo", "first")), "first");
    loop_.run_for(10s);  // the pool closes its connection
    dials_ = 0;
  }

  void TearDown() override {
    loop_.await(clients_.stop());
    loop_.await(transport_.stop());
    loop_.await(pool_.stop());
    if (server_) loop_.await(server_->stop({}));
    EXPECT_EQ(open_, 0);
  }

  Async<std::unique_ptr<Stream>> dial(std::string /*address*/, std::uint16_t /*port*/) override {
    ++dials_;
    auto [near, far] = testing::make_pipe(loop_.executor());
    if (server_)
      server_->serve(
          std::make_unique<Tap>(std::move(far), writes_, is_lossy_, loop_, delayed_until_));
    co_return std::move(near);
  }

  Async<Response> handle(Request request) override {
    const CountGuard open(open_);
    if (request.target == "/trickle")
      co_return Response{.body = std::make_unique<TrickleBody>(loop_, trickle_, open_, made_)};
    if (request.target == "/refuse") co_return text_response(429, "full");
    if (request.target.starts_with("/early")) {
      request.responder->begin({.status = 202});
      request.responder->insert("inserted");
      co_await loop_.sleep_for(1s);
      if (request.target == "/early/fail") co_return fail(Error::Kind::kInternal, "broken");
    }
    if (request.target == "/slow") {
      request.responder->inform({{"step", "waiting"}});
      co_await loop_.sleep_for(1h);
    }
    CO_TRY(std::string body, co_await read_all(std::move(request.body), SIZE_MAX));
    Response response = text_response(200, std::move(body));
    response.headers.add("X-Mark", request.headers.get("x-mark"));
    response.headers.add("Connection", "keep-alive");
    co_return response;
  }

  void on_sent() override { seen_.emplace_back("sent"); }

  void on_interim(const Headers& headers) override { seen_.push_back(headers.get("step")); }

  Async<Response> send(std::string target, std::string body = "", SendOptions options = {}) {
    Request request{
        "POST", std::move(target), {{"X-Mark", "caf\xC3\xA9"}}, text_body(std::move(body))};
    return transport_.send(parse_url("http://10.0.0.1").value(), std::move(request),
                           std::move(options));
  }

  Response call(std::string target, std::string body = "") {
    return loop_.await(send(std::move(target), std::move(body))).value();
  }

  std::string text_of(Response response) {
    return loop_.await(read_all(std::move(response.body), SIZE_MAX)).value_or("cut off");
  }

  Async<> read_trickle() {
    CO_TRY(Response response, co_await send("/trickle"));
    CO_TRY(const std::string text, co_await read_all(std::move(response.body), SIZE_MAX));
    received_ += text.size();
    co_return Result<>();
  }

  Async<> stop_server() {
    if (server_) co_await server_->stop(1min);
    co_return Result<>();
  }

  testing::SimLoop loop_;
  std::optional<Server> server_;
  PooledTransport pool_{loop_.executor(), loop_, *this};
  MultiplexedTransport transport_{loop_.executor(), loop_, *this, pool_, 1min};
  Trickle trickle_;
  bool is_lossy_ = false;
  SteadyTime delayed_until_ = {};  // for all that the server writes
  std::size_t dials_ = 0;
  std::size_t writes_ = 0;
  std::size_t open_ = 0;
  std::size_t made_ = 0;
  std::size_t received_ = 0;
  std::vector<std::string> seen_;
  TaskGroup clients_{loop_.executor()};
};

TEST_F(MultiplexedTest, BodiesOfAnySizeAndTheirHeadersPassOnOneConnection) {
  start();
  for (const std::size_t size : {0U, 1U, 16'384U, 65'535U, 65'536U, 256U << 10}) {
    Response response = call("/echo", std::string(size, 'b'));
    EXPECT_EQ(response.headers.get("x-mark"), "caf\xC3\xA9");
    EXPECT_EQ(response.body->size(), size);
    EXPECT_TRUE(text_of(std::move(response)) == std::string(size, 'b')) << size;
  }
  EXPECT_EQ(dials_, 0);
  EXPECT_EQ(text_of(call("/echo", std::string(2U << 20, 'b'))).size(), 2U << 20);
  EXPECT_EQ(dials_, 1);
}

TEST_F(MultiplexedTest, AServerWithoutItKeepsHttp1AndGetsNoOtherConnection) {
  start(false);
  EXPECT_EQ(text_of(call("/echo", "a")), "a");
  loop_.run_for(1s);
  EXPECT_EQ(dials_, 1);
}

TEST_F(MultiplexedTest, TheEventsOfManyStreamsShareWritesAndAFirstOneDoesNotWait) {
  start();
  trickle_ = {.pieces = 100, .gap = 10ms};
  for (int count = 0; count < 100; ++count) {
    clients_.spawn("client", read_trickle());
    loop_.run_for(100us);
  }
  loop_.run_for(100ms);
  writes_ = 0;
  loop_.run_for(500ms);
  EXPECT_LE(writes_, 501);

  trickle_ = {.pieces = 1, .gap = 10us};
  const SteadyTime began = loop_.now();
  EXPECT_EQ(text_of(call("/trickle")).size(), 10);
  EXPECT_EQ(loop_.now() - began, 20us);
  loop_.await(clients_.wait_idle());
  EXPECT_EQ(received_, 100'000);
}

TEST_F(MultiplexedTest, AReaderThatPausesHoldsUpOnlyItsOwnSource) {
  start();
  trickle_ = {.pieces = 1000, .bytes = 1000};
  Response paused = call("/trickle");
  loop_.run_for(30s);
  EXPECT_LT(made_, 100'000);
  EXPECT_EQ(text_of(call("/trickle")).size(), 1'000'000);
  EXPECT_EQ(text_of(std::move(paused)).size(), 1'000'000);
}

TEST_F(MultiplexedTest, AStreamThatIsNeverReadIsReset) {
  start();
  trickle_ = {.pieces = 1000, .bytes = 1000};
  const Response paused = call("/trickle");
  loop_.run_for(80s);
  EXPECT_EQ(open_, 1);
  loop_.run_for(20s);
  EXPECT_EQ(open_, 0);
}

TEST_F(MultiplexedTest, ABrokenBodyEndsWithAnErrorAfterItsBytes) {
  start();
  trickle_ = {.pieces = 1, .breaks = true};
  const Response response = call("/trickle");
  EXPECT_EQ(loop_.await(response.body->next()).value(), "xxxxxxxxxx");
  EXPECT_EQ(loop_.await(response.body->next()).error().kind, Error::Kind::kMayHaveArrived);
  EXPECT_EQ(text_of(call("/echo", "next")), "next");
  EXPECT_EQ(dials_, 0);
}

TEST_F(MultiplexedTest, ARefusalEndsAnUpload) {
  start();
  Response response = call("/refuse", std::string(256U << 10, 'b'));
  EXPECT_EQ(response.status, 429);
  EXPECT_EQ(text_of(std::move(response)), "full");
}

TEST_F(MultiplexedTest, ThousandsOfCallersThatLeaveCancelTheirHandlersAndKeepTheConnection) {
  start();
  for (int count = 0; count < 3000; ++count)
    (void)loop_.await(with_timeout(loop_, 1ms, "", send("/slow")));
  trickle_ = {.pieces = 1, .gap = 1h};
  call("/trickle");
  loop_.run_for(10ms);
  EXPECT_EQ(open_, 0);
  EXPECT_EQ(dials_, 0);
}

// From release 1.67, nghttp2 limits the frames that may arrive after their stream's reset.
TEST_F(MultiplexedTest, PiecesThatCrossManyCancellationsKeepTheConnection) {
  start();
  trickle_ = {.pieces = 1, .gap = 1s};
  std::vector<Response> leaving(1500);
  for (Response& response : leaving) response = call("/trickle");
  trickle_.gap = 3s;
  Response staying = call("/trickle");
  delayed_until_ = loop_.now() + 2s;
  loop_.run_for(1500ms);
  leaving.clear();
  EXPECT_EQ(text_of(std::move(staying)).size(), 10);
  EXPECT_EQ(text_of(call("/echo", "next")), "next");
  EXPECT_EQ(dials_, 0);
}

TEST_F(MultiplexedTest, LimitsEndACallAndInterimResponsesReachTheObserver) {
  start();
  const Result<Response> late =
      loop_.await(send("/slow", "a", {.head_limit = 20s, .observer = this}));
  EXPECT_EQ(late.error().kind, Error::Kind::kTimeout);
  EXPECT_THAT(seen_, ::testing::ElementsAre("sent", "waiting"));
  trickle_ = {.pieces = 1, .gap = 1h};
  const Response silent = call("/trickle");
  EXPECT_EQ(loop_.await(silent.body->next()).error().kind, Error::Kind::kTimeout);
}

TEST_F(MultiplexedTest, AnEarlyHeadAndInsertedBytesPrecedeTheHandlersBody) {
  start();
  const SteadyTime began = loop_.now();
  Response response = call("/early", "rest");
  EXPECT_EQ(response.status, 202);
  EXPECT_EQ(loop_.await(response.body->next()).value(), "inserted");
  EXPECT_LE(loop_.now() - began, kGatherTime);
  EXPECT_EQ(text_of(std::move(response)), "rest");
  EXPECT_EQ(text_of(call("/early/fail")), "cut off");
  call("/early");
  loop_.run_for(10ms);
  EXPECT_EQ(open_, 0);
  EXPECT_EQ(dials_, 0);
}

TEST_F(MultiplexedTest, AnEarlyHeadOffersHttp2Too) {
  server_.emplace(loop_.executor(), loop_, *this, ServerOptions{.speaks_http_2 = true});
  EXPECT_EQ(text_of(call("/early", " rest")), "inserted rest");
  EXPECT_EQ(dials_, 2);
}

TEST_F(MultiplexedTest, AConnectionThatFallsSilentIsGivenUp) {
  start();
  is_lossy_ = true;
  const SteadyTime began = loop_.now();
  EXPECT_EQ(loop_.await(send("/echo")).error().kind, Error::Kind::kMayHaveArrived);
  EXPECT_LE(loop_.now() - began, 12s);
  is_lossy_ = false;
  EXPECT_EQ(text_of(call("/echo", "again")), "again");
}

TEST_F(MultiplexedTest, AfterAMissedPingRequestsTakeAnotherConnection) {
  start();
  is_lossy_ = true;
  loop_.run_for(4100ms);
  is_lossy_ = false;
  EXPECT_EQ(text_of(call("/echo", "again")), "again");
  EXPECT_EQ(dials_, 1);
}

TEST_F(MultiplexedTest, AServerThatStopsFinishesItsStreams) {
  start();
  trickle_ = {.pieces = 100, .gap = 10ms};
  clients_.spawn("client", read_trickle());
  loop_.run_for(100ms);
  const SteadyTime began = loop_.now();
  ASSERT_TRUE(server_);
  loop_.await(server_->stop(1min));
  EXPECT_LT(loop_.now() - began, 1s);
  loop_.await(clients_.wait_idle());
  EXPECT_EQ(received_, 1000);
}

TEST_F(MultiplexedTest, AServerThatStopsAnswersARequestThatLeftBeforeTheNews) {
  start();
  delayed_until_ = loop_.now() + 100ms;
  clients_.spawn("stop", stop_server());
  loop_.run_for(50ms);
  trickle_ = {.pieces = 1};
  clients_.spawn("client", read_trickle());
  loop_.await(clients_.wait_idle());
  EXPECT_EQ(received_, 10);
  EXPECT_LT(loop_.now() - delayed_until_, 1s);
  EXPECT_EQ(dials_, 0);
}

TEST_F(MultiplexedTest, AServerThatStopsDoesNotWaitLongForAClientThatHearsNothing) {
  start();
  is_lossy_ = true;
  const SteadyTime began = loop_.now();
  ASSERT_TRUE(loop_.await(stop_server()));
  EXPECT_LE(loop_.now() - began, 6s);
}

}  // namespace
}  // namespace dynamod::http
