#include "controllers/model/calls/frontend_counts.h"

#include <gtest/gtest.h>

#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::model {
namespace {

using namespace std::chrono_literals;
using enum kinds::FrontendReply::Kind;

class FrontendCountsTest : public ::testing::Test, public http::Handler {
 protected:
  FrontendCountsTest() { pod_.status.pod_ip = "10.0.0.1"; }

  Async<http::Response> handle(http::Request request) override {
    EXPECT_EQ(request.target, "/v1/models/a/b/ready");
    co_return http::json_response(status_, body_);
  }

  ~FrontendCountsTest() override { loop_.await(counts_.stop()); }

  void answer(int status, std::string body) {
    status_ = status;
    body_ = std::move(body);
    net_.listen("10.0.0.1:8000", *this);
  }

  void refuse() { net_.close("10.0.0.1:8000"); }

  // Asks each second, as an update does.
  kinds::FrontendReply after(Duration time, std::size_t epoch = 0) {
    for (; time > 0s; time -= 1s) {
      (void)counts_.find(pod_, "a/b", epoch);
      loop_.run_for(1s);
    }
    return counts_.find(pod_, "a/b", epoch);
  }

  dynamod::testing::SimLoop loop_;
  dynamod::testing::SimNet net_{loop_};
  Log log_{loop_, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics_;
  worker::WorkerClient client_{net_};
  FrontendCounts counts_{{loop_.executor(), loop_, loop_.rng(), log_, metrics_}, client_};
  kube::Pod pod_;
  int status_ = 200;
  std::string body_;
};

constexpr const char* kLonePrefill =
    R"({"ready":false,"namespaces":{"g":{"ready":false,"worker_types":{"prefill":{"workers":2}}}}})";

TEST_F(FrontendCountsTest, ReadsTheCountsOfAModelThatIsNotReadyAndOfAnUnknownOne) {
  answer(503, kLonePrefill);
  EXPECT_EQ(after(0s).kind, kAwaited);
  EXPECT_EQ(after(1s).counted, (worker::CountedWorkers{{"g", {2, 0, false}}}));
  EXPECT_EQ(after(0s, 1).kind, kAwaited);
  answer(404, R"({"message":"Model not found","type":"Not Found","code":404})");
  EXPECT_EQ(after(2s, 1).kind, kCounts);
  EXPECT_TRUE(after(0s, 1).counted.empty());
}

TEST_F(FrontendCountsTest, AFrontendWithoutTheRouteCannotBeAsked) {
  answer(404, "");
  EXPECT_EQ(after(1s).kind, kCannotBeAsked);
}

TEST_F(FrontendCountsTest, OnlyAFrontendThatWasNeverReachedIsGivenUp) {
  refuse();
  EXPECT_EQ(after(5s).kind, kAwaited);
  EXPECT_EQ(after(5s).kind, kCannotBeAsked);
  answer(200, kLonePrefill);
  EXPECT_EQ(after(1s).kind, kCounts);
  refuse();
  EXPECT_EQ(after(10min).kind, kAwaited);
}

}  // namespace
}  // namespace dynamod::controllers::model
