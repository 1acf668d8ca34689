// The gRPC health call against recorded answers.
#include "local/node/grpc_health.h"

#include "testing/sim_loop.h"

namespace dynamod::node {
namespace {

using ::testing::HasSubstr;
using namespace std::string_literals;

// A peer that says `answer`, in pieces of one byte, whatever it is asked.
class Recorded final : public Stream {
 public:
  Recorded(std::string answer, std::string* asked) : answer_(std::move(answer)), asked_(asked) {}

  Async<std::string> read() override {
    if (given_ == answer_.size()) co_return std::string();
    co_return answer_.substr(given_++, 1);
  }

  Async<> write(std::string bytes) override {
    *asked_ += bytes;
    co_return Result<>{};
  }

  void close() override {}

  [[nodiscard]] std::string peer() const override { return ""; }

 private:
  std::string answer_;
  std::string* asked_;
  std::size_t given_ = 0;
};

const std::string kSettings = "\0\0\0\x04\0\0\0\0\0"s;
const std::string kHeaders = "\0\0\x01\x01\x04\0\0\0\x01\x88"s;
const std::string kRefusal = "\0\0\x01\x01\x05\0\0\0\x01\x88"s;  // headers that end the stream

std::string message(char status) {
  return "\0\0\x07\0\0\0\0\0\x01\0\0\0\0\x02\x08"s + status;
}

class GrpcHealthTest : public ::testing::Test {
 protected:
  Result<std::string> ask(std::string answer) {
    return loop_.await(
        ask_grpc_health(std::make_unique<Recorded>(std::move(answer), &asked_), "my-service"));
  }

  testing::SimLoop loop_;
  std::string asked_;
};

TEST_F(GrpcHealthTest, ReadsTheStatus) {
  EXPECT_EQ(ask(kSettings + kHeaders + message(1)), "SERVING");
  EXPECT_EQ(ask(kSettings + kHeaders + message(2)), "NOT_SERVING");
  EXPECT_THAT(asked_, HasSubstr("/grpc.health.v1.Health/Check"));
  EXPECT_THAT(asked_, HasSubstr("my-service"));
}

TEST_F(GrpcHealthTest, SaysWhenThePeerHasNoHealthService) {
  for (const std::string& answer :
       {""s, kSettings + kRefusal, "HTTP/1.1 400 Bad Request\r\n\r\n"s}) {
    EXPECT_THAT(ask(answer).error().message, HasSubstr("does not implement the grpc health"));
  }
}

}  // namespace
}  // namespace dynamod::node
