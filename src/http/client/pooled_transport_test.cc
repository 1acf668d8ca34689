// The pooled transport against scripted peers, over in-memory streams in virtual time.
#include "http/client/pooled_transport.h"

#include <deque>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/with_timeout.h"
#include "http/buffered_body.h"
#include "testing/pipe_stream.h"
#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

using namespace std::chrono_literals;
using ::testing::EndsWith;
using ::testing::HasSubstr;

constexpr std::string_view kOk = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
constexpr std::string_view kChunkedHead = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

// The far end of a connection.
struct FarEnd {
  std::unique_ptr<Stream> stream;
  std::string received = {};
  bool saw_end = false;
};

class PipeDialer final : public Dialer {
 public:
  enum class Mode : std::uint8_t { kAccept, kRefuse, kHang };

  explicit PipeDialer(testing::SimLoop& loop) : loop_(loop) {}

  Async<std::unique_ptr<Stream>> dial(std::string, std::uint16_t) override {
    if (mode == Mode::kHang) co_await loop_.sleep_for(1h);
    if (mode == Mode::kRefuse) co_return fail(Error::Kind::kUnavailable, "connect: refused");
    auto [near, far] = testing::make_pipe(loop_.executor());
    ends.push_back({.stream = std::move(far)});
    co_return std::move(near);
  }

  Mode mode = Mode::kAccept;
  std::deque<FarEnd> ends;

 private:
  testing::SimLoop& loop_;
};

// A body of unknown size.
class ListedPieces final : public Body {
 public:
  explicit ListedPieces(std::deque<Result<std::string>> pieces) : pieces_(std::move(pieces)) {}

  Async<std::optional<std::string>> next() override {
    if (pieces_.empty()) co_return std::nullopt;
    CO_TRY(std::string piece, pieces_.front());
    pieces_.pop_front();
    co_return piece;
  }

 private:
  std::deque<Result<std::string>> pieces_;
};

std::unique_ptr<Body> unsized(std::deque<Result<std::string>> pieces) {
  return std::make_unique<ListedPieces>(std::move(pieces));
}

Async<> collect(FarEnd* end) {
  for (;;) {
    CO_TRY(const std::string bytes, co_await end->stream->read());
    if (bytes.empty()) break;
    end->received += bytes;
  }
  end->saw_end = true;
  co_return Result<>{};
}

template <class T>
Async<> keep_result(Async<T> call, std::optional<Result<T>>* result) {
  result->emplace(co_await std::move(call));
  co_return Result<>{};
}

class PooledTransportTest : public ::testing::Test {
 protected:
  void TearDown() override {
    loop.await(tasks.stop());
    calls.clear();
    loop.await(transport.stop());
    EXPECT_EQ(transport.connections(), 0U);
  }

  std::optional<Result<Response>>& start(Request request = {}, SendOptions options = {}) {
    auto& call = calls.emplace_back();
    tasks.spawn("call",
                keep_result(transport.send(peer, std::move(request), std::move(options)), &call));
    loop.settle();
    return call;
  }

  // Starts reading what the newest connection is sent.
  FarEnd& listen() {
    tasks.spawn("collect", collect(&dialer.ends.back()));
    loop.settle();
    return dialer.ends.back();
  }

  void answer(std::string_view bytes) {
    tasks.spawn("answer", dialer.ends.back().stream->write(std::string(bytes)));
    loop.settle();
  }

  void hang_up() {
    dialer.ends.back().stream->close();
    loop.settle();
  }

  // A whole exchange; returns the body.
  Result<std::string> exchange(std::string_view bytes, Request request = {}) {
    auto& call = start(std::move(request));
    answer(bytes);
    if (!*call) return std::unexpected(call->error());
    return loop.await(read_all(std::move((*call)->body), SIZE_MAX));
  }

  testing::SimLoop loop;
  PipeDialer dialer{loop};
  Url peer{.scheme = "http", .host = "10.0.0.1", .port = 9090, .target = "/"};
  PooledTransport transport{
      loop.executor(), loop, dialer, {.idle_per_peer_max = 2, .silence_limit = 30s}};
  std::deque<std::optional<Result<Response>>> calls;
  TaskGroup tasks{loop.executor()};
};

TEST_F(PooledTransportTest, SendsItsOwnFramingAndReturnsTheResponse) {
  auto& call = start({.method = "POST",
                      .target = "/v1/x?a=%20",
                      .headers = {{"X-A", "b"}, {"content-length", "99"}, {"Connection", "close"}},
                      .body = text_body("hello")});
  EXPECT_EQ(listen().received,
            "POST /v1/x?a=%20 HTTP/1.1\r\nX-A: b\r\nHost: 10.0.0.1:9090\r\n"
            "Content-Length: 5\r\n\r\nhello");
  answer(
      "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 Created\r\nX-B: c\r\nContent-Length: 2\r\n\r\no");
  ASSERT_TRUE(call && *call);
  EXPECT_EQ((*call)->status, 201);
  EXPECT_EQ((*call)->headers.get("x-b"), "c");
  EXPECT_EQ((*call)->body->size(), 2U);
}

TEST_F(PooledTransportTest, ReusesAConnectionForTheSamePeerOnly) {
  EXPECT_EQ(exchange(kOk), "ok");
  EXPECT_EQ(exchange("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", {.method = "HEAD"}), "");
  EXPECT_EQ(exchange(kOk), "ok");
  EXPECT_EQ(dialer.ends.size(), 1U);
  peer.port = 1;
  EXPECT_EQ(exchange(kOk), "ok");
  EXPECT_EQ(dialer.ends.size(), 2U);
}

TEST_F(PooledTransportTest, DoesNotReuseAConnectionThatThePeerGaveUp) {
  EXPECT_EQ(exchange(kOk), "ok");
  hang_up();
  EXPECT_EQ(exchange(kOk), "ok");
  answer("HTTP/1.1 408 Request Timeout\r\n\r\n");
  EXPECT_EQ(exchange("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"), "");
  EXPECT_EQ(exchange(std::string(kOk) + "surplus"), "ok");
  EXPECT_EQ(exchange(kOk), "ok");
  EXPECT_EQ(dialer.ends.size(), 5U);
  EXPECT_EQ(transport.connections(), 1U);
}

TEST_F(PooledTransportTest, ClosesIdleConnectionsBeforeUvicornWould) {
  EXPECT_EQ(exchange(kOk), "ok");
  loop.run_for(3s);
  EXPECT_EQ(exchange(kOk), "ok");
  loop.run_for(3s);
  EXPECT_EQ(transport.connections(), 1U);
  loop.run_for(1500ms);
  EXPECT_EQ(transport.connections(), 0U);
}

TEST_F(PooledTransportTest, LimitsIdleConnections) {
  for (int i = 0; i < 4; ++i) {
    start();
    answer(kOk);
  }
  EXPECT_EQ(transport.connections(), 4U);
  calls.clear();
  loop.settle();
  EXPECT_EQ(transport.connections(), 2U);
}

TEST_F(PooledTransportTest, NeverSendsARequestAgain) {
  EXPECT_EQ(exchange(kOk), "ok");
  auto& call = start();
  hang_up();
  EXPECT_EQ(call->error().kind, Error::Kind::kMayHaveArrived);
  EXPECT_EQ(dialer.ends.size(), 1U);
}

TEST_F(PooledTransportTest, ReportsWhatWasNotSent) {
  dialer.mode = PipeDialer::Mode::kRefuse;
  EXPECT_EQ(start()->error().kind, Error::Kind::kUnavailable);
  dialer.mode = PipeDialer::Mode::kHang;
  auto& call = start({}, {.head_limit = 2s});
  loop.run_for(2s);
  EXPECT_EQ(call->error(),
            (Error{Error::Kind::kConnectTimeout, "connect: no answer within 2000 ms"}));
  dialer.mode = PipeDialer::Mode::kAccept;
  EXPECT_EQ(start({}, {.still_wanted = [] { return false; }})->error().kind,
            Error::Kind::kCancelled);
  EXPECT_EQ(listen().received, "");
}

TEST_F(PooledTransportTest, RefusesRequestsThatWouldBreakTheProtocol) {
  EXPECT_EQ(start({.target = "/a b"})->error().kind, Error::Kind::kInvalid);
  EXPECT_EQ(start({.headers = {{"A", "b\r\nC: d"}}})->error().kind, Error::Kind::kInvalid);
  EXPECT_EQ(start({.headers = {{"A: b", "c"}}})->error().kind, Error::Kind::kInvalid);
  EXPECT_TRUE(dialer.ends.empty());
  for (const char* length : {"2", "4"}) {
    auto& call = start({.headers = {{"Content-Length", length}}, .body = unsized({"abc"})});
    EXPECT_EQ(call->error().kind, Error::Kind::kInvalid);
  }
  peer.scheme = "https";
  EXPECT_THAT(start()->error().message, HasSubstr("only http://"));
}

TEST_F(PooledTransportTest, StreamsARequestBodyOfUnknownSizeInChunks) {
  start({.method = "POST", .body = unsized({"ab", "c"})});
  EXPECT_THAT(listen().received,
              EndsWith("Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n"));
}

TEST_F(PooledTransportTest, AFailingRequestBodyIsNeverCompleted) {
  auto& call = start({.method = "POST", .body = unsized({"ab", fail(Error::Kind::kGone, "x")})});
  EXPECT_EQ(call->error().kind, Error::Kind::kGone);
  const FarEnd& end = listen();
  EXPECT_THAT(end.received, EndsWith("ab\r\n"));
  EXPECT_TRUE(end.saw_end);
}

TEST_F(PooledTransportTest, SendsALargeBodyAndKeepsTheConnection) {
  const std::string large(300'000, 'x');
  start({.method = "POST", .body = BufferedBody(large).open()});
  EXPECT_TRUE(listen().received.ends_with("Content-Length: 300000\r\n\r\n" + large));
  answer(kOk);
  calls.clear();
  EXPECT_EQ(exchange(kOk), "ok");
  EXPECT_EQ(dialer.ends.size(), 1U);
}

TEST_F(PooledTransportTest, ReturnsAResponseThatOvertakesTheRequest) {
  auto& call = start({.method = "POST", .body = text_body(std::string(300'000, 'x'))});
  EXPECT_FALSE(call);
  answer("HTTP/1.1 413 Too Large\r\nContent-Length: 3\r\n\r\n");
  ASSERT_TRUE(call && *call);
  EXPECT_EQ((*call)->status, 413);
  answer("big");
  EXPECT_EQ(loop.await(read_all(std::move((*call)->body), 9)), "big");
  EXPECT_TRUE(listen().saw_end);
}

TEST_F(PooledTransportTest, PassesEachPieceAtOnceAndReportsATruncatedBody) {
  auto& call = start();
  answer(kChunkedHead);
  Body& body = *(*call)->body;
  EXPECT_EQ(body.size(), std::nullopt);
  answer("3\r\none\r\n");
  EXPECT_EQ(loop.await(body.next()).value(), "one");
  answer("9\r\ntw");
  hang_up();
  EXPECT_EQ(loop.await(body.next()).value(), "tw");
  EXPECT_EQ(loop.await(body.next()).error(),
            (Error{Error::Kind::kMayHaveArrived, "the answer was cut off"}));
}

TEST_F(PooledTransportTest, ABodyWithoutFramingEndsWithItsConnection) {
  auto& call = start();
  answer("HTTP/1.0 200 OK\r\n\r\nall");
  hang_up();
  EXPECT_EQ(loop.await(read_all(std::move((*call)->body), 9)), "all");
}

TEST_F(PooledTransportTest, ReportsAnswersThatAreNotHttpOrTooLarge) {
  EXPECT_THAT(exchange("SSH-2.0-OpenSSH\r\n").error().message, HasSubstr("not HTTP"));
  std::string endless = "HTTP/1.1 200 OK\r\n";
  while (endless.size() < 100'000) endless += "A: b\r\n";
  EXPECT_THAT(exchange(endless).error().message, HasSubstr("not HTTP"));
  auto& call = start({}, {.response_bytes_max = 1});
  answer(kOk);
  EXPECT_EQ(loop.await((*call)->body->next()).error().kind, Error::Kind::kTooLarge);
}

TEST_F(PooledTransportTest, ReadsNoFurtherThanItsCaller) {
  auto& call = start();
  answer("HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n" + std::string(1'000'000, 'x'));
  loop.run_for(1h);  // a slow caller is no silence of the peer
  const std::size_t first = loop.await((*call)->body->next()).value().value().size();
  EXPECT_LT(first, 100'000U);
  EXPECT_EQ(loop.await(read_all(std::move((*call)->body), SIZE_MAX))->size(), 1'000'000 - first);
}

TEST_F(PooledTransportTest, LimitsTheWaitForTheHeadButNotTheBodyWithIt) {
  auto& late = start({}, {.head_limit = 10s});
  loop.run_for(10s);
  EXPECT_EQ(late->error(), (Error{Error::Kind::kTimeout, "no answer within 10000 ms"}));
  auto& call = start({}, {.head_limit = 10s});
  answer(kChunkedHead);
  loop.run_for(20s);
  answer("1\r\na\r\n");
  EXPECT_EQ(loop.await((*call)->body->next()).value(), "a");
}

TEST_F(PooledTransportTest, LimitsSilenceAndTheWholeExchange) {
  for (const Duration deadline : {Duration(1h), Duration(7s)}) {
    const SteadyTime started = loop.now();
    auto& call = start({}, {.deadline = deadline});
    answer(kChunkedHead);
    EXPECT_EQ(loop.await((*call)->body->next()).error().kind, Error::Kind::kTimeout);
    EXPECT_EQ(loop.now() - started, std::min<Duration>(deadline, 30s));
  }
}

TEST_F(PooledTransportTest, LeavingClosesTheConnection) {
  for (const std::size_t size : {0U, 300'000U}) {
    Request request{.method = "POST", .body = text_body(std::string(size, 'x'))};
    auto call = transport.send(peer, std::move(request), {});
    EXPECT_FALSE(loop.await(with_timeout(loop, 1s, "call", std::move(call))));
    EXPECT_TRUE(listen().saw_end);
  }
  auto& call = start();
  answer(kChunkedHead);
  call.reset();
  EXPECT_TRUE(listen().saw_end);
}

TEST_F(PooledTransportTest, StopEndsRunningCallsAndRefusesNewOnes) {
  auto& call = start();
  loop.await(transport.stop());
  loop.settle();
  EXPECT_EQ(call->error().kind, Error::Kind::kMayHaveArrived);
  EXPECT_EQ(start()->error().kind, Error::Kind::kUnavailable);
}

}  // namespace
}  // namespace dynamod::http
