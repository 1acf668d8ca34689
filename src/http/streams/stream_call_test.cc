// Answers that have no body, too much of one, or another protocol behind them.
#include "http/streams/stream_call.h"

#include <utility>

#include <gmock/gmock.h>

#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

// Returns all its bytes in one read.
class CannedStream final : public Stream {
 public:
  explicit CannedStream(std::string bytes) : bytes_(std::move(bytes)) {}

  Async<std::string> read() override { co_return std::exchange(bytes_, {}); }

  Async<> write(std::string /*bytes*/) override { co_return Result<>(); }

  void close() override {}

  [[nodiscard]] std::string peer() const override { return "the peer"; }

 private:
  std::string bytes_;
};

class StreamCallTest : public ::testing::Test {
 protected:
  Result<StreamAnswer> call(std::string answer, std::string method = "GET") {
    return loop.await(call_over(std::make_unique<CannedStream>(std::move(answer)),
                                {.method = std::move(method), .target = "/"}));
  }

  testing::SimLoop loop;
};

TEST_F(StreamCallTest, AnUpgradeKeepsTheBytesBehindTheHead) {
  const std::string frames(100'000, 'x');
  const auto answer = call("HTTP/1.1 101 Switching Protocols\r\n\r\n" + frames);
  ASSERT_TRUE(answer && answer->upgraded);
  EXPECT_EQ(loop.await(answer->upgraded->read()).value(), frames);
}

TEST_F(StreamCallTest, SkipsInterimResponses) {
  const auto answer = call("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n");
  EXPECT_EQ(answer.value().response.status, 204);
}

TEST_F(StreamCallTest, TheAnswerToHeadHasNoBody) {
  const auto answer = call("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n", "HEAD");
  EXPECT_EQ(loop.await(answer.value().response.body->next()).value(), std::nullopt);
}

TEST_F(StreamCallTest, DeliversWhatCameBeforeASyntaxError) {
  const auto answer =
      call("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\nzz\r\n");
  ASSERT_TRUE(answer);
  EXPECT_EQ(loop.await(answer->response.body->next()).value(), "ab");
  EXPECT_FALSE(loop.await(answer->response.body->next()));
}

TEST_F(StreamCallTest, LimitsTheBodyWithAndWithoutALength) {
  const auto announced = call("HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n");
  ASSERT_FALSE(announced);
  EXPECT_THAT(announced.error().message, ::testing::HasSubstr("body limit exceeded"));
  const auto endless = call("HTTP/1.1 200 OK\r\n\r\n" + std::string(kStreamCallBodyMax + 1, 'x'));
  EXPECT_FALSE(loop.await(endless.value().response.body->next()));
}

}  // namespace
}  // namespace dynamod::http
