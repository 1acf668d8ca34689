// An agent with its monitor and carrier, in front of an engine whose model can be stopped.
#include "agent/progress/progress_monitor.h"

#include "agent/carrier/carrier.h"
#include "agent/demand/demand_fixture.h"
#include "base/with_timeout.h"
#include "http/client/handler_transport.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// As in a real stream, the head of an answer comes at once, and its body needs the model.
class FreezableServer final : public http::Handler {
 public:
  explicit FreezableServer(Clock& clock) : clock_(clock) {}

  Async<http::Response> handle(http::Request request) override {
    while (is_silent) co_await clock_.sleep_for(1s);
    const std::string path(request.path());
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    seen[path].push_back(body);
    if (path == "/metrics") co_await clock_.sleep_for(page_cost);
    if (request.headers.get("X-Data-Parallel-Rank") == frozen_rank) co_await clock_.sleep_for(1h);
    if (fixed.contains(path)) co_return http::json_response(fixed[path].first, fixed[path].second);
    if (!model_paths.contains(path)) co_return http::json_response(404, "{}");
    co_return http::Response{.headers = {{"Content-Type", "application/json"}},
                             .body = std::make_unique<Echo>(*this, body.empty() ? "{}" : body)};
  }

  bool is_frozen = false;
  bool is_silent = false;
  Duration page_cost{};
  std::string frozen_rank = "none";
  std::set<std::string> model_paths{"/v1/completions", "/health_generate"};
  std::map<std::string, std::pair<int, std::string>> fixed{
      {"/metrics", {200, "vllm:generation_tokens_total 1"}}, {"/tokenize", {200, "{}"}}};
  std::map<std::string, std::vector<std::string>> seen;  // bodies, by path

 private:
  class Echo final : public http::Body {
   public:
    Echo(FreezableServer& server, std::string text) : server_(server), text_(std::move(text)) {}

    Async<std::optional<std::string>> next() override {
      while (server_.is_frozen) co_await server_.clock_.sleep_for(1s);
      co_return std::exchange(text_, std::nullopt);
    }

   private:
    FreezableServer& server_;
    std::optional<std::string> text_;
  };

  Clock& clock_;
};

class ProgressTest : public DemandTest {
 protected:
  ProgressTest() { monitor_as(engines::EngineKind::kVllm); }

  ~ProgressTest() override {
    loop.await(callers.stop());
    if (carrier) loop.await(carrier->stop());
    loop.await(monitor->stop());
    loop.await(reader->stop());
  }

  void monitor_as(engines::EngineKind kind) {
    if (monitor) loop.await(monitor->stop());
    if (reader) loop.await(reader->stop());
    reader.emplace(loop.executor(), loop, transport, Url(), kind);
    monitor.emplace(ProgressMonitor::Services{context, *whole, transport, transport, *reader},
                    ProgressOptions{.kind = kind});
    monitor->start();
  }

  // "waiting", then the answer's status or the error's message.
  std::shared_ptr<std::string> post(const std::string& path = "/v1/completions",
                                    Duration patience = 1h) {
    auto outcome = std::make_shared<std::string>("waiting");
    callers.spawn("client", post_into(path, patience, outcome));
    loop.settle();
    return outcome;
  }

  // A request for the log-probabilities of its prompt.
  void post_unbatchable() {
    if (!carrier) {
      carrier.emplace(
          Carrier::Services{context, whole->leases(), monitor->transport(), whole->handler()},
          CarrierOptions());
    }
    callers.spawn("client", carry_unbatchable());
    loop.settle();
  }

  placement::HoldingsUpdate holdings() {
    const auto response = begin_call({.target = "/v1/holdings"});
    return *placement::parse_update(**loop.await((*response)->body->next()));
  }

  // The state after `time`, and everything that then reports a failure.
  std::string after(Duration time) {
    loop.run_for(time);
    const placement::HoldingsUpdate update = holdings();
    std::string words(to_string(update.progress));
    EXPECT_THAT(metrics.text(), HasSubstr("engine_progress{state=\"" + words + "\"} 1"));
    if (!update.is_ready) words += " unready";
    for (const char* path : {"/live", "/health", "/engine/ready", "/engine/live"}) {
      if (call("GET", path).first != 200) words += std::string(" ") + path;
    }
    return words;
  }

  void fail_health(engine::HealthCause cause) {
    engine.state = engine::EngineState::kStarting;
    engine.cause = cause;
  }

  const std::string stalled = "stalled unready /health /engine/ready";
  const Context context{loop.executor(), loop, loop.rng(), log, metrics};
  FreezableServer server{loop};
  http::HandlerTransport transport{loop, server};
  std::optional<engine::MetricsReader> reader;
  std::optional<ProgressMonitor> monitor;
  std::optional<Carrier> carrier;

 private:
  Async<> carry_unbatchable() {
    http::Request request{"POST",
                          "/v1/completions",
                          {{"x-dynamod-model", "tiny"}},
                          http::text_body(R"({"model":"tiny","prompt_logprobs":1})")};
    (void)co_await carrier->handle(std::move(request));
    co_return Result<>();
  }

  Async<> exchange(std::string path, std::shared_ptr<std::string> outcome) {
    http::Request request{.method = "POST", .target = std::move(path)};
    CO_TRY(http::Response response, co_await monitor->transport().send({}, std::move(request), {}));
    CO_CHECK(co_await http::read_all(std::move(response.body), SIZE_MAX));
    *outcome = std::to_string(response.status);
    co_return Result<>();
  }

  Async<> post_into(std::string path, Duration patience, std::shared_ptr<std::string> outcome) {
    const Result<> done = co_await with_timeout(loop, patience, "client", exchange(path, outcome));
    if (!done) *outcome = done.error().message;
    co_return Result<>();
  }
};

TEST_F(ProgressTest, AnEngineWithOutputGetsNoChecks) {
  for (int request = 0; request < 50; ++request) {
    EXPECT_EQ(*post(), "200");
    loop.run_for(400ms);
  }
  EXPECT_THAT(server.seen["/metrics"], IsEmpty());
  EXPECT_EQ(after(3min), "normal");
  EXPECT_EQ(server.seen["/v1/completions"].size(), 50U);
  EXPECT_EQ(server.seen["/is_paused"].size(), 1U);
  EXPECT_THAT(holdings().capabilities, Contains("progress"));
}

TEST_F(ProgressTest, AFrozenEngineIsSuspectThenStalledAndRecovers) {
  auto begun = loop.await(monitor->transport().send({}, {"POST", "/v1/completions"}, {}));
  server.is_frozen = true;
  const auto waiting = post();
  EXPECT_EQ(after(5s), "normal");
  EXPECT_EQ(*post("/tokenize"), "200");
  EXPECT_EQ(*post("/v1/embeddings"), "404");
  EXPECT_EQ(after(3s), "suspect");
  EXPECT_EQ(after(110s), "suspect");
  EXPECT_EQ(*waiting, "waiting");
  EXPECT_EQ(ask({"tiny"}), "hit");
  EXPECT_EQ(after(5s), stalled);
  EXPECT_EQ(*waiting, "it has stalled");
  EXPECT_EQ(ask({"tiny"}), "elsewhere");
  EXPECT_EQ(after(8min), stalled + " /engine/live");
  server.is_frozen = false;
  EXPECT_EQ(after(2s), "normal");
  EXPECT_EQ(loop.await(http::read_all(std::move(begun->body), SIZE_MAX)), "{}");
}

TEST_F(ProgressTest, EachKindOfModelIsProbedAfterItsClientGaveUp) {
  for (const char* path :
       {"/v1/audio/transcriptions", "/v1/embeddings", "/v1/score", "/classify"}) {
    server.model_paths = {path};
    server.is_frozen = true;
    post(path, 100ms);
    EXPECT_EQ(after(8s), "suspect") << path;
    EXPECT_THAT(server.seen[path].back(), HasSubstr("tiny"));
    server.is_frozen = false;
    EXPECT_EQ(after(2s), "normal") << path;
  }
}

TEST_F(ProgressTest, CountersThatMoveAreProgress) {
  server.is_frozen = true;
  post();
  for (int step = 0; step < 50; ++step) {
    server.fixed["/metrics"].second += "\nvllm:kv_cache_usage_perc 0.01";
    EXPECT_EQ(after(3s), "normal");
  }
  EXPECT_EQ(server.seen["/v1/completions"].size(), 1U);
}

TEST_F(ProgressTest, APageThatIsReadRarelyShowsAStallAndNoFalseOne) {
  server.page_cost = 4s;
  loop.run_for(10min);
  server.is_frozen = true;
  const auto waiting = post();
  for (int step = 0; step < 400; ++step) {
    server.fixed["/metrics"].second += "\nvllm:kv_cache_usage_perc 0.01";
    EXPECT_THAT(after(3s), ::testing::AnyOf("normal", "suspect"));
  }
  EXPECT_EQ(after(10min).substr(0, stalled.size()), stalled);
  EXPECT_EQ(*waiting, "it has stalled");
}

TEST_F(ProgressTest, TheOutputOfOneRankDoesNotHideAFrozenOne) {
  int tokens = 0;
  const auto serve_for = [&](int seconds) {
    for (; seconds > 0; --seconds) {
      server.fixed["/metrics"].second =
          "vllm:num_requests_running{engine=\"1\"} 1\nvllm:prompt_tokens_total{engine=\"1\"} 1\n"
          "vllm:prompt_tokens_total{engine=\"0\"} " +
          std::to_string(++tokens);
      post();
      loop.run_for(1s);
    }
  };
  serve_for(200);  // its gauge is only out of date: it answers the probe
  EXPECT_EQ(after(0s), "normal");
  server.fixed["/metrics"].first = 500;  // a failed read must not end the watch
  serve_for(5);
  server.fixed["/metrics"].first = 200;
  serve_for(5);
  server.frozen_rank = "1";
  serve_for(15);
  EXPECT_EQ(after(0s), "suspect");
  serve_for(120);
  EXPECT_EQ(after(0s), stalled);
  server.fixed["/metrics"].second += "\nvllm:generation_tokens_total{engine=\"1\"} 1";
  EXPECT_EQ(after(3s), "normal");
}

TEST_F(ProgressTest, NoProbeJoinsARequestForPromptLogprobsAndAStallIsStillFound) {
  server.is_frozen = true;
  post_unbatchable();
  EXPECT_EQ(after(8s), "suspect");
  EXPECT_EQ(loop.await(adapters->slots().next_token("")).error().kind, Error::Kind::kTimeout);
  EXPECT_EQ(after(50s), "suspect");
  EXPECT_EQ(server.seen["/v1/completions"].size(), 1U);
  EXPECT_THAT(engine.calls, IsEmpty());
  EXPECT_EQ(after(10s), stalled);
  server.is_frozen = false;
  EXPECT_EQ(after(2s), "normal");
}

TEST_F(ProgressTest, ARequestForPromptLogprobsWaitsForTheProbe) {
  server.is_frozen = true;
  post("/v1/completions", 100ms);
  EXPECT_EQ(after(8s), "suspect");
  post_unbatchable();
  loop.run_for(1s);
  EXPECT_EQ(server.seen["/v1/completions"].size(), 2U);
  server.is_frozen = false;
  EXPECT_EQ(after(2s), "normal");
  EXPECT_THAT(server.seen["/v1/completions"].back(), HasSubstr("prompt_logprobs"));
}

TEST_F(ProgressTest, ALoadThatHangsIsWork) {
  server.is_frozen = true;
  engine.latency = 1h;
  CarriedRequest request = model("a");
  request.hold = kHoldMax;
  const Pending held = begin(request);
  EXPECT_EQ(after(8s), "suspect");
  EXPECT_EQ(after(2min), stalled);
  EXPECT_EQ(word_of(held), "elsewhere");
}

TEST_F(ProgressTest, ASilentServerStallsWithoutCountersUntilItRestarts) {
  server.fixed.clear();
  loop.run_for(10s);
  server.is_silent = true;
  fail_health(engine::HealthCause::kBusy);
  const auto waiting = post();
  EXPECT_EQ(after(8s), "suspect");
  EXPECT_EQ(after(2min), stalled);
  EXPECT_EQ(*waiting, "it has stalled");
  fail_health(engine::HealthCause::kNotListening);
  EXPECT_EQ(after(2s), "normal unready /live /health /engine/ready");
}

TEST_F(ProgressTest, TheDemandForARestartEndsWithTheStalledEngine) {
  server.is_silent = true;
  fail_health(engine::HealthCause::kBusy);
  EXPECT_EQ(after(15min), stalled + " /engine/live");
  fail_health(engine::HealthCause::kNotListening);
  ASSERT_TRUE(loop.run_until([&] { return !adapters->is_engine_up(); }, 1min));
  EXPECT_EQ(call("GET", "/engine/live").first, 200);
}

TEST_F(ProgressTest, ALongPrefillOfSglangEndsNeitherRequestsNorTheDrain) {
  monitor_as(engines::EngineKind::kSglang);
  const Pending running = begin(model("a"));
  const auto drained = begin_call({.target = "/v1/drain"});
  server.fixed.clear();
  server.is_frozen = true;
  fail_health(engine::HealthCause::kBusy);
  const auto waiting = post();
  loop.run_for(20s);
  server.fixed = {{"/ready", {503, ""}}, {"/health_generate", {503, ""}}};
  EXPECT_EQ(after(11min), "suspect");
  EXPECT_EQ(ask(model("a")), "hit");
  EXPECT_FALSE(*drained);
  server.is_frozen = false;
  EXPECT_EQ(after(3s), "normal");
  EXPECT_EQ(*waiting, "200");
}

TEST_F(ProgressTest, APausedEngineTakesNoRequestsAndKeepsItsOwn) {
  const decltype(server.fixed) reports{
      {"/is_sleeping", {200, R"({"is_sleeping":true})"}},
      {"/is_paused", {200, R"({"is_paused":true})"}},
      {"/metrics", {200, R"(vllm:engine_sleep_state{sleep_state="awake"} 0)"}},
      {"/ready", {503, ""}}};
  for (const auto& [path, answer] : reports) {
    monitor_as(path == "/ready" ? engines::EngineKind::kSglang : engines::EngineKind::kVllm);
    server.fixed[path] = answer;
    server.is_frozen = true;
    const auto waiting = post();
    EXPECT_EQ(after(2s), "paused unready") << path;
    EXPECT_EQ(after(3min), "paused unready") << path;
    EXPECT_EQ(ask({"tiny"}), "elsewhere");
    server.fixed[path] = {200, "{}"};
    server.is_frozen = false;
    EXPECT_EQ(after(2s), "normal") << path;
    EXPECT_EQ(*waiting, "200");
  }
}

TEST_F(ProgressTest, TheBaseModelIsCalledByANameThatSelectsNoAdapter) {
  engine.bases = {"hidden", "chat", "chat-v1"};
  engine.held = {{"hidden", "/models/hidden"}, {"declared", "/models/declared"}};
  loop.run_for(6s);
  carrier.emplace(
      Carrier::Services{context, whole->leases(), monitor->transport(), whole->handler()},
      CarrierOptions());
  for (const auto& [asked, sent] : std::map<std::string, std::string>{
           {"tiny", "chat"}, {"declared", "chat"}, {"hidden", "chat"}, {"chat-v1", "chat-v1"}}) {
    const std::string body = encode_json(json::object{{"model", asked}});
    auto answer = loop.await(carrier->handle(
        {"POST", "/v1/completions", {{"x-dynamod-model", asked}}, http::text_body(body)}));
    ASSERT_EQ(loop.await(http::read_all(std::move(answer->body), SIZE_MAX)), body);
    EXPECT_EQ(server.seen["/v1/completions"].back(), encode_json(json::object{{"model", sent}}));
  }
}

}  // namespace
}  // namespace dynamod::agent
