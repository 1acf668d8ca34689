// Reading metrics, the ledger, and a worker's reset.
#include "protocol/worker/prefix_cache.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/worker/worker_client.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::worker {
namespace {

TEST(CacheMetrics, AreReadFromPrometheusText) {
  const std::pair<const char*, CacheMetrics> rows[] = {
      {"", {}},
      {"Route not found", {}},
      {"# HELP vllm:num_requests_running 1\ndynamo_component_uptime 3\n", {}},
      {"sglang:num_running_reqs 2\n", {.is_unaffected = true}},
      {"vllm:num_requests_running{model=\"a} 1\"} 0.0 1700000000", {.is_vllm = true}},
      {"vllm:num_requests_running_max 2", {.is_vllm = true}},
      {"vllm:num_requests_running{e=\"0\"} 2.0\nvllm:num_requests_running{e=\"1\"} 0.0\n",
       {.is_vllm = true, .is_busy = true}},
      {"vllm:num_requests_running 1\r\n", {.is_vllm = true, .is_busy = true}},
      {R"(vllm:cache_config_info{enable_prefix_caching="True"} 1.0)", {.is_vllm = true}},
      {R"(vllm:cache_config_info{enable_prefix_caching="False"} 1.0)", {true, true}},
      {R"(vllm:cache_config_info{effective_attention_block_size="16"} 1.0)", {true, true}}};
  for (const auto& [text, expected] : rows) EXPECT_EQ(read_cache_metrics(text), expected) << text;
}

TEST(PrefixCacheLedger, ANameIsStaleWhenItReturnsWithOtherOrUnknownWeights) {
  const std::tuple<const char*, const char*, bool> rows[] = {
      {"v1", "v1", false}, {"v1", "v2", true}, {"", "v1", true}, {"v1", "", true}, {"", "", true}};
  for (const auto& [before, after, is_stale] : rows) {
    PrefixCacheLedger ledger;
    ledger.unloaded("a", before);
    ledger.loaded("b", after);
    EXPECT_FALSE(ledger.wants_reset({}));
    ledger.loaded("a", after);
    EXPECT_EQ(ledger.wants_reset({}), is_stale) << before << " to " << after;
  }
}

TEST(PrefixCacheLedger, AResetDoesNotCoverALaterUnload) {
  PrefixCacheLedger ledger;
  ledger.unloaded("a", "v1");
  ledger.unloaded("gone", "v1");
  ledger.loaded("a", "v2");
  const std::uint64_t mark = ledger.begin_reset({});
  ledger.unloaded("b", "v1");
  ledger.loaded("b", "v2");
  EXPECT_THAT(ledger.finish_reset(mark, {}), ::testing::ElementsAre("a", "gone"));
  EXPECT_TRUE(ledger.wants_reset({}));
}

TEST(PrefixCacheLedger, ForgetsTheNameThatWasUnloadedFirst) {
  PrefixCacheLedger ledger;
  ledger.unloaded("z", "");
  for (std::size_t i = 1; i < PrefixCacheLedger::kUnloadedMax; ++i)
    ASSERT_EQ(ledger.unloaded(std::to_string(i), ""), std::nullopt);
  EXPECT_EQ(ledger.unloaded("a", ""), "z");
}

struct CacheRoutes final : http::Handler {
  Async<http::Response> handle(http::Request request) override {
    if (request.target == "/metrics") co_return http::text_response(200, metrics);
    flushes += request.method == "POST" && request.target == "/engine/flush_cache" ? 1 : 0;
    co_return http::json_response(status, body);
  }

  std::string metrics;
  int status = 200;
  std::string body;
  int flushes = 0;
};

TEST(WorkerCacheReset, DependsOnTheMetricsAndTheRoute) {
  using enum CacheReset::Kind;

  struct Row {
    const char* metrics;
    int status;
    const char* body;
    Backend assumed;
    CacheReset::Kind kind;
    int flushes;
    bool warns;
  };

  const char* idle = "vllm:num_requests_running 0";
  const char* ok = R"({"status":"ok"})";
  const Row rows[] = {
      {idle, 200, ok, Backend::kUnknown, kDone, 1, false},
      {"", 200, ok, Backend::kUnknown, kDone, 1, false},
      {"vllm:num_requests_running 1", 200, ok, Backend::kUnknown, kPending, 0, true},
      {idle, 200, R"({"status":"error"})", Backend::kUnknown, kPending, 1, true},
      {idle, 404, "", Backend::kUnknown, kUnsupported, 1, true},
      {"", 404, "", Backend::kVllm, kUnsupported, 1, true},
      {"", 404, "", Backend::kUnknown, kUnsupported, 1, false},
      {"sglang:num_running_reqs 0", 404, "", Backend::kVllm, kNotNeeded, 0, false}};
  for (const Row& row : rows) {
    SCOPED_TRACE(&row - rows);
    dynamod::testing::SimLoop loop;
    dynamod::testing::SimNet net(loop);
    CacheRoutes routes;
    routes.metrics = row.metrics;
    routes.status = row.status;
    routes.body = row.body;
    net.listen("10.0.0.1:9090", routes);
    WorkerClient client(net);
    const CacheReset reset =
        loop.await(client.reset_prefix_cache(Url{"http", "10.0.0.1", 9090, "/"}, row.assumed));
    EXPECT_EQ(reset.kind, row.kind);
    EXPECT_EQ(routes.flushes, row.flushes);
    EXPECT_EQ(reset.warning.contains("prefix cache"), row.warns);
  }
}

TEST(PrefixCacheLedger, ACostlyPageDelaysTheNextResetEvenAfterAnotherLoad) {
  PrefixCacheLedger ledger;
  const SteadyTime begun = SteadyTime() + std::chrono::hours(1);
  ledger.unloaded("a", "one");
  ledger.finish_reset(ledger.begin_reset(begun),
                      {CacheReset::Kind::kPending, "busy", std::chrono::minutes(1)});
  ledger.loaded("a", "two");
  EXPECT_FALSE(ledger.wants_reset(begun + std::chrono::seconds(59)));
  EXPECT_TRUE(ledger.wants_reset(begun + std::chrono::minutes(1)));
}

}  // namespace
}  // namespace dynamod::worker
