// Replacements on versions of vLLM with and without a way to reset the prefix cache.
#include "agent/engine/prefix_cache_guard.h"

#include <fmt/format.h>

#include "agent/engine/engine_fixture.h"
#include "agent/engine/vllm_engine.h"

namespace dynamod::engine {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class PrefixCacheGuardTest : public DriverTest {
 protected:
  PrefixCacheGuardTest() { start_agent(); }

  ~PrefixCacheGuardTest() override { loop.await(metrics.stop()); }

  http::Response answer(const http::Request& request, const json::value& body) override {
    const std::string_view path = request.path();
    if (path == "/v1/models") return models(held);
    if (path == "/version") return http::json_response(200, R"({"version":")" + version + "\"}");
    if (path == "/metrics") {
      return http::text_response(
          200, fmt::format("vllm:num_requests_running{{engine=\"0\"}} {}.0\n"
                           "vllm:cache_config_info{{enable_prefix_caching=\"{}\"}} 1.0\n",
                           running, caching));
    }
    if (path == "/reset_prefix_cache") {
      if (reset_status != 200) return http::text_response(reset_status, "no");
      const bool works = running == 0 || request.query() == "reset_running_requests=true";
      if (works) resets.emplace_back(request.query());
      return http::json_response(200,
                                 gives_verdict ? fmt::format("{{\"success\":{}}}", works) : "");
    }
    const std::string name = string_at(body, "lora_name");
    if (string_at(body, "lora_path") == "/c/broken") return http::text_response(500, "bad header");
    if (path == "/v1/load_lora_adapter" && !name.empty()) held[name] = string_at(body, "lora_path");
    if (path == "/v1/unload_lora_adapter") held.erase(name);
    return http::text_response(200, "");
  }

  void start_agent() {
    auto driver = std::make_unique<VllmEngine>(net, url, EngineLimits(), nullptr, &metrics);
    engine = std::make_unique<PrefixCacheGuard>(std::move(driver), loop, *folders, directory);
    poll();
  }

  void poll() {
    loop.run_for(5s);
    if (loop.await(engine->health()).state == EngineState::kReady)
      EXPECT_TRUE(loop.await(engine->list()));
  }

  void load(const std::string& weights) { EXPECT_TRUE(loop.await(engine->load("a", weights))); }

  void unload() { EXPECT_TRUE(loop.await(engine->unload("a"))); }

  void replace() {
    load("/c/one");
    unload();
    load("/c/two");
  }

  std::string version = "0.30.0";
  std::string caching = "True";
  int reset_status = 200;
  bool gives_verdict = true;
  int running = 0;
  std::map<std::string, std::string> held;
  std::vector<std::string> resets;  // the queries of those that worked
  MetricsReader metrics{loop.executor(), loop, net, url, engines::EngineKind::kVllm};
  std::unique_ptr<PrefixCacheGuard> engine;
};

TEST_F(PrefixCacheGuardTest, OnlyVersionsBefore031AreReset) {
  const std::pair<const char*, std::size_t> rows[] = {
      {"0.14.1", 1}, {"0.30.0", 1},  {"0.4.0", 1},           {"dev", 1},  {"", 1},
      {"0.31.0", 0}, {"0.31rc1", 0}, {"0.32.1.dev5+cpu", 0}, {"1.0.0", 0}};
  for (const auto& [text, count] : rows) {
    version = text;
    held.clear();
    resets.clear();
    start_agent();
    replace();
    EXPECT_EQ(resets.size(), count) << text;
    EXPECT_EQ(engine->warning("a"), "") << text;
    EXPECT_THAT(files(), IsEmpty()) << text;
  }
}

TEST_F(PrefixCacheGuardTest, AnEngineWithoutPrefixCachingNeedsNothing) {
  caching = "False";
  reset_status = 404;
  replace();
  unload();
  EXPECT_THAT(files(), IsEmpty());
}

TEST_F(PrefixCacheGuardTest, TheSameWeightsAndARollbackNeedNoReset) {
  load("/c/one");
  unload();
  EXPECT_FALSE(loop.await(engine->load("a", "/c/broken")));
  load("/c/one");
  EXPECT_THAT(resets, IsEmpty());
  EXPECT_THAT(files(), IsEmpty());
}

TEST_F(PrefixCacheGuardTest, ADeletedNameIsRememberedByTheNextAgent) {
  held["a"] = "/models/a";  // as by --lora-modules
  poll();
  unload();
  start_agent();
  EXPECT_THAT(resets, IsEmpty());
  load("/c/two");
  EXPECT_THAT(resets, ElementsAre(""));
}

TEST_F(PrefixCacheGuardTest, WithoutTheRouteItWarnsUntilTheEngineRestarts) {
  reset_status = 404;
  replace();
  EXPECT_THAT(engine->warning("a"), HasSubstr("prefix cache"));
  EXPECT_EQ(engine->warning("b"), "");
  unload();
  load("/c/two");  // the blocks of the first weights are still there
  start_agent();
  EXPECT_THAT(engine->warning("a"), HasSubstr("VLLM_SERVER_DEV_MODE=1"));
  stop_listening();
  held.clear();
  poll();
  listen();
  load("/c/two");
  EXPECT_EQ(engine->warning("a"), "");
  EXPECT_THAT(files(), IsEmpty());
}

TEST_F(PrefixCacheGuardTest, ABusyEngineIsResetWhenItIsIdle) {
  for (const bool verdict : {true, false}) {
    gives_verdict = verdict;
    running = 3;
    replace();
    EXPECT_THAT(engine->warning("a"), HasSubstr("requests are running"));
    running = 0;
    poll();
    EXPECT_EQ(engine->warning("a"), "");
  }
  EXPECT_THAT(resets, ElementsAre("", ""));
}

TEST_F(PrefixCacheGuardTest, AnEngineThatStaysBusyPreemptsItsRequestsOnce) {
  running = 3;
  replace();
  for (int polls = 0; polls < 23; ++polls) poll();
  EXPECT_THAT(resets, IsEmpty());
  for (int polls = 0; polls < 30; ++polls) poll();
  EXPECT_THAT(resets, ElementsAre("reset_running_requests=true"));
  EXPECT_EQ(engine->warning("a"), "");
}

TEST_F(PrefixCacheGuardTest, AFailedResetIsRetried) {
  reset_status = 500;
  replace();
  EXPECT_THAT(engine->warning("a"), HasSubstr("will be retried"));
  reset_status = 200;
  poll();
  EXPECT_EQ(engine->warning("a"), "");
}

}  // namespace
}  // namespace dynamod::engine
