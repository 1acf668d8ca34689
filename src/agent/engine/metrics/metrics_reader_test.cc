// The reader and the drivers that use it, in front of an engine whose page takes time to render.
#include "agent/engine/metrics/metrics_reader.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "agent/engine/dynamo_engine.h"
#include "agent/engine/vllm_engine.h"
#include "testing/sim_loop.h"

namespace dynamod::engine {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Not;

// `mib` MiB of vLLM's history of adapters, and then `rest`.
class LongPage final : public http::Body {
 public:
  LongPage(std::size_t mib, std::string rest) : lines_(mib * 16), rest_(std::move(rest)) {}

  Async<std::optional<std::string>> next() override {
    if (lines_ == 0) co_return std::exchange(rest_, std::nullopt);
    --lines_;
    co_return "vllm:lora_requests_info{a=\"" + std::string(64 << 10, 'a') + "\"} 1\n";
  }

 private:
  std::size_t lines_;
  std::optional<std::string> rest_;
};

class MetricsReaderTest : public ::testing::Test, public http::Transport {
 protected:
  ~MetricsReaderTest() override { loop.await(reader.stop()); }

  Async<http::Response> send(Url /*peer*/, http::Request request,
                             http::SendOptions /*options*/) override {
    const std::string path(request.path());
    targets.push_back(request.target);
    if (routes.contains(path)) co_return http::json_response(200, routes[path]);
    if (!path.starts_with("/metrics")) co_return http::json_response(404, "{}");
    const bool is_whole = path == "/metrics";
    if (!is_whole && !can_filter) co_return http::text_response(200, "");
    const Duration cost = is_whole ? page_cost : 2ms;
    spent += cost;
    co_await loop.sleep_for(cost + std::exchange(stop, 0s));
    std::string rest = fmt::format(
        "# TYPE vllm:lora_requests_info gauge\n# TYPE latency histogram\n"
        "vllm:num_requests_waiting 3\nvllm:engine_sleep_state{{sleep_state=\"awake\"}} {}",
        awake);
    co_return http::Response{.body =
                                 std::make_unique<LongPage>(is_whole ? mib : 0, std::move(rest))};
  }

  MetricsReader::Reading read(ReadPriority priority = ReadPriority::kNormal) {
    return loop.await(reader.read(priority, 1min));
  }

  testing::SimLoop loop;
  MetricsReader reader{loop.executor(), loop, *this, {}, engines::EngineKind::kVllm};
  bool can_filter = true;
  std::size_t mib = 0;
  Duration page_cost = 10ms;
  Duration stop{};  // of the server, once
  Duration spent{};
  int awake = 1;
  std::map<std::string, std::string> routes;
  std::vector<std::string> targets;
};

TEST_F(MetricsReaderTest, AllReadersTogetherCostAtMostTwoPercent) {
  struct Row {
    bool can_filter;
    std::size_t mib;
    Duration cost;
  };

  for (const Row& row : {Row{true, 0, 10ms}, Row{true, 2, 100ms}, Row{false, 0, 30ms},
                         Row{false, 0, 100ms}, Row{false, 2, 100ms}}) {
    reader.note_restart();
    can_filter = row.can_filter;
    mib = row.mib;
    page_cost = row.cost;
    SteadyTime begun = loop.now();
    for (const Duration time : {Duration(1min), Duration(3min)}) {  // the first spends the savings
      spent = {};
      for (begun = loop.now(); loop.now() < begun + time; loop.run_for(100ms)) {
        read(ReadPriority::kUrgent);
        EXPECT_EQ(loop.await(reader.scrape())->signals.queue(), (placement::EngineQueue{0, 3}));
      }
    }
    EXPECT_LE(spent * 50, loop.now() - begun) << row.cost.count();
    EXPECT_GE(spent * 100, loop.now() - begun) << row.cost.count();
  }
}

TEST_F(MetricsReaderTest, ALongPageIsNotRenderedWhereAFilterWorks) {
  mib = 64;
  EXPECT_EQ(read()->signals.queue(), (placement::EngineQueue{0, 3}));
  EXPECT_EQ(spent, 2ms);
  EXPECT_THAT(targets.back(), HasSubstr("/metrics/?name%5B%5D=vllm:num_requests_running&"));
}

TEST_F(MetricsReaderTest, WithoutAFilterALongPageIsScannedAndOverloadAndStallsMayBorrowReads) {
  can_filter = false;
  mib = 64;
  page_cost = 4s;
  EXPECT_EQ(read()->signals.queue(), (placement::EngineQueue{0, 3}));
  EXPECT_FALSE(read());
  EXPECT_TRUE(read(ReadPriority::kOverload));
  EXPECT_FALSE(read(ReadPriority::kOverload));
  EXPECT_TRUE(read(ReadPriority::kUrgent));
  EXPECT_TRUE(read(ReadPriority::kUrgent));
  EXPECT_FALSE(read(ReadPriority::kUrgent));
  EXPECT_EQ(targets.size(), 5);
}

TEST_F(MetricsReaderTest, AServerThatWasStoppedHasSpentNothing) {
  stop = 20s;
  EXPECT_TRUE(read());
  EXPECT_TRUE(read());
}

TEST_F(MetricsReaderTest, ScrapersGetAFreshPageWithoutALongHistory) {
  mib = 64;
  page_cost = 4s;
  const std::string page = loop.await(reader.scrape())->page.value();
  EXPECT_THAT(page, HasSubstr("vllm:num_requests_waiting 3\n"));
  EXPECT_THAT(page, Not(HasSubstr("lora_requests_info{")));
  awake = 0;
  EXPECT_EQ(loop.await(reader.scrape())->signals.is_awake, false);
  EXPECT_EQ(targets.back(),
            "/metrics/?name%5B%5D=latency_bucket&name%5B%5D=latency_sum&name%5B%5D=latency_count");
}

TEST_F(MetricsReaderTest, VllmGetsNoLoadWhileItSleepsButDuringAPause) {
  struct Row {
    bool is_sleeping;  // a pause sets it too
    int awake;
    bool is_loaded;
  };

  VllmEngine engine(*this, {}, {}, {}, &reader);
  routes = {{"/v1/load_lora_adapter", ""}, {"/is_paused", R"({"is_paused":true})"}};
  // The third has woken only in part.
  for (const Row& row : {Row{true, 1, true}, Row{true, 0, false}, Row{true, 1, false},
                         Row{false, 1, true}, Row{true, 1, true}}) {
    routes["/is_sleeping"] = fmt::format(R"({{"is_sleeping":{}}})", row.is_sleeping);
    awake = row.awake;
    targets.clear();
    EXPECT_EQ(loop.await(engine.load("a", "/c/a")).has_value(), row.is_loaded);
    EXPECT_EQ(std::ranges::count(targets, "/v1/load_lora_adapter"), row.is_loaded ? 1 : 0);
  }
}

TEST_F(MetricsReaderTest, ADynamoWorkerGetsNoLoadWhileItsGaugeShowsSleep) {
  DynamoEngine engine(*this, {}, std::nullopt, &reader);
  awake = 0;
  EXPECT_THAT(loop.await(engine.load("a", "/c/a")).error().message, HasSubstr("asleep"));
  EXPECT_EQ(targets.size(), 1);
  awake = 1;
  EXPECT_FALSE(loop.await(engine.is_asleep()));
}

}  // namespace
}  // namespace dynamod::engine
