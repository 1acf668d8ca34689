// What a gateway is sent for a request that waits, and for one that does not.
#include "agent/carrier/stage_reporter.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "testing/sim_loop.h"

namespace dynamod::agent {
namespace {

class StageReporterTest : public ::testing::Test, public http::Responder {
 protected:
  using Stage = placement::Stage;

  void inform(const http::Headers& headers) override {
    sent_ += "[102 " + headers.get("x-dynamod-stage") + "]";
  }

  [[nodiscard]] bool can_begin() const override { return can_begin_; }

  void begin(const http::Response& head) override {
    sent_ += "[" + std::to_string(head.status) + "]";
  }

  void insert(std::string_view bytes) override { sent_ += bytes; }

  struct Course {
    std::size_t body_bytes = 100;
    Duration upload = {};
    Duration load = {};
    Duration queue = {};
  };

  std::string reports_of(const Course& course) {
    const http::Request request{.headers = {{"x-dynamod-report-stages", "body"}},
                                .body = http::text_body(std::string(course.body_bytes, 'x')),
                                .responder = this};
    StageReporter stages(loop_, request);
    loop_.run_for(course.upload);
    stages.end_upload();
    loop_.run_for(course.load);
    stages.enter(Stage::kQueued);
    loop_.run_for(course.queue);
    stages.enter(Stage::kAtEngine);
    loop_.run_for(kLong);
    http::Response response{.body = http::text_body("{}")};
    stages.finish(response);
    return std::exchange(sent_, {});
  }

  static constexpr Duration kLong = std::chrono::seconds(1);
  const std::string real_head_ = "status 200\nContent-Length: 2\n\n";
  testing::SimLoop loop_;
  bool can_begin_ = true;
  std::string sent_;
};

TEST_F(StageReporterTest, ARequestThatHardlyWaitsGetsAPlainAnswer) {
  EXPECT_EQ(reports_of({}), "");
  EXPECT_EQ(reports_of({.queue = std::chrono::milliseconds(40)}), "");
  EXPECT_EQ(reports_of({.body_bytes = 20'000}), "[102 engine]");
}

TEST_F(StageReporterTest, AWaitAndAllThatFollowsAreInTheBody) {
  EXPECT_EQ(reports_of({.load = kLong}), "[202]held\nqueued\nengine\n" + real_head_);
  EXPECT_EQ(reports_of({.body_bytes = 20'000, .queue = kLong}),
            "[202]queued\nengine\n" + real_head_);
}

TEST_F(StageReporterTest, OnlyAStalledUploadGetsAnInterimResponseAndNoneGetsAHead) {
  const Duration slow = std::chrono::milliseconds(100);
  EXPECT_EQ(reports_of({.upload = slow}), "");
  EXPECT_EQ(reports_of({.upload = slow, .queue = slow}), "[202]queued\nengine\n" + real_head_);
  EXPECT_EQ(reports_of({.upload = kLong}), "[102 held][202]held\nqueued\nengine\n" + real_head_);
}

TEST_F(StageReporterTest, AnHttp10ProxyGetsNoStagedAnswer) {
  can_begin_ = false;
  EXPECT_EQ(reports_of({.load = kLong}), "[102 held][102 queued][102 engine]");
}

}  // namespace
}  // namespace dynamod::agent
