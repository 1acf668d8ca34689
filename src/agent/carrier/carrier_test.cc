// The carrier between scripted leases and a scripted engine.
#include "agent/carrier/carrier.h"

#include <deque>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/task_group.h"
#include "base/text/hash.h"
#include "protocol/inference/request_body.h"
#include "testing/sim_loop.h"

namespace dynamod::agent {
namespace {

using engines::EngineKind;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

// Breaks after its text.
class BreakingBody final : public http::Body {
 public:
  explicit BreakingBody(std::string text, std::optional<std::uint64_t> size = std::nullopt)
      : text_(std::move(text)), size_(size) {}

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return size_; }

  Async<std::optional<std::string>> next() override {
    if (text_.empty()) co_return fail(Error::Kind::kMayHaveArrived, "reset");
    co_return std::exchange(text_, {});
  }

 private:
  std::string text_;
  std::optional<std::uint64_t> size_;
};

// Sends `size` bytes at once, and then one byte a second without end.
class TricklingBody final : public http::Body {
 public:
  TricklingBody(Clock& clock, std::size_t size) : clock_(clock), size_(size) {}

  Async<std::optional<std::string>> next() override {
    if (size_ == 1) co_await clock_.sleep_for(std::chrono::seconds(1));
    co_return std::string(std::exchange(size_, 1), ' ');
  }

 private:
  Clock& clock_;
  std::size_t size_;
};

Async<> keep_status(Async<http::Response> call, int* status) {
  CO_TRY(const http::Response response, co_await std::move(call));
  *status = response.status;
  co_return Result<>();
}

// It knows the adapter "pirate" and the base model "base".
class CarrierTest : public ::testing::Test,
                    public LeaseSource,
                    public http::Transport,
                    public http::Handler {
 protected:
  Task<LeaseResult> acquire(CarriedRequest request) override {
    ++acquired;
    const SteadyTime downloaded_at = loop.now() + (load_time / 4);
    if (load_time > Duration::zero()) co_await loop.sleep_for(load_time);
    if (refusal) co_return std::unexpected(*refusal);
    const bool is_adapter = request.model == "pirate";
    if (!is_adapter && request.model != "base" && !request.model.empty()) {
      co_return std::unexpected(placement::Refusal{placement::Refusal::Kind::kUnknown, "unknown"});
    }
    ++leases;
    const Lease::Terms adapter{"pirate@1", "sha256:1", LoadKind::kDisk, 0, downloaded_at};
    co_return Lease(is_adapter ? adapter : Lease::Terms{}, [this] { --leases; });
  }

  void note_success(const CarriedRequest& /*request*/) override { results += "ok "; }

  void note_failure(const CarriedRequest& /*request*/, lora::EndpointReason reason,
                    const std::string& /*message*/) override {
    results.append(to_string(reason)).append(" ");
  }

  [[nodiscard]] bool is_terminating() const override { return is_pod_deleted; }

  Task<bool> recheck(Lease /*lease*/) override { co_return has_restarted; }

  Async<http::Response> send(Url /*peer*/, http::Request request,
                             http::SendOptions options) override {
    sent_options = std::move(options);
    CO_TRY(sent_body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    sent = std::move(request);
    if (engine_delay > Duration::zero()) co_await loop.sleep_for(engine_delay);
    if (answers.empty()) co_return std::unexpected(failure);
    http::Response answer = std::move(answers.front());
    answers.pop_front();
    co_return answer;
  }

  Async<http::Response> handle(http::Request request) override {
    if (request.target == "/v1/loras") {
      co_return http::json_response(200, R"({"loras":{"pirate":1}})");
    }
    co_return http::text_response(418, "next");
  }

  void start(EngineKind kind = EngineKind::kVllm, DirectCalls direct = DirectCalls::kServed) {
    carrier.emplace(Carrier::Services{{loop.executor(), loop, rng, log, metrics},
                                      *this,
                                      *this,
                                      *this,
                                      nullptr,
                                      nullptr,
                                      &tracer},
                    CarrierOptions{.kind = kind,
                                   .direct_calls = direct,
                                   .api_key = [] { return "engine-key"; },
                                   .limits = http::memory_limits({http::kAgentMemoryBytes}, 1000)});
  }

  http::Response post(const std::string& body, http::Headers headers,
                      const char* path = "/v1/completions") {
    if (!carrier) start();
    return *loop.await(carrier->handle({"POST", path, std::move(headers), http::text_body(body)}));
  }

  http::Response carry(const char* path = "/v1/completions") {
    return post(kPirate, gateway_headers(), path);
  }

  http::Response get(const char* path) { return *loop.await(carrier->handle({.target = path})); }

  // "STATUS REFUSAL BODY"
  std::string read(http::Response response) {
    const auto body = loop.await(http::read_all(std::move(response.body), SIZE_MAX));
    return fmt::format("{} {} {}", response.status,
                       response.headers.find(placement::kRefusalHeader).value_or("-"),
                       body.value_or("broken"));
  }

  static http::Headers gateway_headers() {
    return {{"x-dynamod-model", "pirate"}, {"x-dynamod-uid", "u"}, {"x-dynamod-source", "s"}};
  }

  static http::Headers tagged(http::Headers headers) {
    headers.add("x-dynamod-response-tag", "0123456789ab");
    return headers;
  }

  std::string results;  // of note_success() and note_failure()

  void answer(int status, std::string body) {
    answers.push_back(http::json_response(status, std::move(body)));
  }

  void answer_with_broken_stream() {
    answers.push_back({.headers = {{"Content-Type", "text/event-stream"}},
                       .body = std::make_unique<BreakingBody>(
                           "data: {\"model\":\"pirate@1\"}\n\ndata: {\"half")});
  }

  static constexpr const char* kPirate = R"({"prompt":"pirate","model":"pirate"})";

  testing::SimLoop loop;
  Rng rng{1};
  Log log{loop, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics;
  std::optional<placement::Refusal> refusal;
  bool is_pod_deleted = false;
  bool has_restarted = false;
  Duration engine_delay = {};
  int acquired = 0;
  int leases = 0;
  std::deque<http::Response> answers;
  Error failure{Error::Kind::kUnavailable, "connection refused"};  // once the answers are used up
  http::SendOptions sent_options;
  http::Request sent;
  std::string sent_body;
  Duration load_time = {};
  telemetry::Tracer tracer{{.endpoint = Url(), .sampled_share = 0}};
  std::optional<Carrier> carrier;
};

TEST_F(CarrierTest, SwapsTheNamesAndHoldsTheLeaseUntilTheAnswerEnds) {
  answer(200, R"({"model":"pirate@1","text":"pirate@1"})");
  answers.back().headers.add("x-dynamod-refusal", "forged");
  http::Headers headers = gateway_headers();
  headers.add("Accept-Encoding", "gzip");
  headers.add("Authorization", "Bearer client-key");
  http::Response response = post(kPirate, headers);
  EXPECT_EQ(sent_body, R"({"prompt":"pirate","model":"pirate@1"})");
  EXPECT_THAT(sent.headers.fields(),
              ::testing::ElementsAre(::testing::Pair("Authorization", "Bearer engine-key")));
  EXPECT_EQ(response.headers.get(placement::kDigestHeader), "sha256:1");
  EXPECT_EQ(response.headers.get(placement::kLoadHeader), "disk");
  EXPECT_EQ(leases, 1);
  EXPECT_EQ(read(std::move(response)), R"(200 - {"model":"pirate","text":"pirate@1"})");
  EXPECT_EQ(leases, 0);
}

TEST_F(CarrierTest, AShortAnswerHasItsRewrittenLengthAndALongOneIsStreamed) {
  answer(200, R"({"model":"pirate@1"})");
  EXPECT_EQ(carry().body->size(), std::string_view(R"({"model":"pirate"})").size());
  answer(200, R"({"model":"pirate@1"})" + std::string(100'000, ' '));
  EXPECT_EQ(carry().body->size(), std::nullopt);
}

TEST_F(CarrierTest, AShortAnswerThatIsCutOffIsLeftToAnotherWorker) {
  answer(200, "");
  answers.back().body = std::make_unique<BreakingBody>(R"({"model")", 20);
  EXPECT_THAT(read(carry()), ::testing::StartsWith("503 elsewhere"));
  EXPECT_EQ(leases, 0);
}

TEST_F(CarrierTest, ACallerThatLeavesEndsTheLease) {
  answer_with_broken_stream();
  carry();
  EXPECT_EQ(leases, 0);
}

TEST_F(CarrierTest, TheBodyMustAgreeWithTheHeaders) {
  for (const char* body : {R"({"model":"base"})", "{}", R"({"model":"pirate","model":"base"})"}) {
    EXPECT_THAT(read(post(body, gateway_headers())), HasSubstr("invalid_model")) << body;
  }
  EXPECT_EQ(post(R"({"model":"pirate@1"})", {{"x-dynamod-model", "base"}}).status, 400);
  EXPECT_THAT(read(post(kPirate, {{"x-dynamod-uid", "u"}})), HasSubstr("invalid_header"));
  EXPECT_EQ(acquired, 0);
}

TEST_F(CarrierTest, SglangGetsItsPrefixAndNoRequestThatItWouldAnswerWithTheBase) {
  start(EngineKind::kSglang);
  answer(200, "{}");
  EXPECT_EQ(carry("/v1/messages").status, 200);
  EXPECT_THAT(sent_body, HasSubstr(R"("model":"base:pirate@1")"));
  EXPECT_THAT(read(carry("/v1/responses")), HasSubstr("unsupported_path"));
  EXPECT_EQ(acquired, 1);
  EXPECT_THAT(read(post(kPirate, {}, "/v1/rerank")), HasSubstr("unsupported_path"));

  answer(200, "{}");
  EXPECT_EQ(post(R"({"model":"base"})", {}, "/v1/responses").status, 200);
  answer(200, R"({"model":"base:pirate@1"})");
  EXPECT_EQ(read(post(R"({"model":"q:pirate"})", {})), R"(200 - {"model":"q:pirate"})");
  EXPECT_EQ(post(R"({"model":"q:"})", {}).status, 404);
}

TEST_F(CarrierTest, ATerminatingWorkerSendsClientsElsewhereForAnAdapterThatItLacks) {
  start(EngineKind::kSglang);
  is_pod_deleted = true;
  EXPECT_EQ(post(R"({"model":"base:moved"})", {}).status, 503);
  answer(200, "{}");
  EXPECT_EQ(post(R"({"model":"base:pirate"})", {}).status, 200);
}

TEST_F(CarrierTest, RefusalsHaveTheirWordAndTheirRetryHint) {
  refusal = {placement::Refusal::Kind::kLoading, "still loading"};
  EXPECT_EQ(carry().headers.get("Retry-After"), "1");
  EXPECT_THAT(read(carry("/v1/messages")), HasSubstr(R"(503 loading {"type":"error")"));
  refusal = {placement::Refusal::Kind::kFailed, "no such file", placement::Refusal::Cause::kOther,
             lora::EndpointReason::kSourceNotFound};
  EXPECT_EQ(carry().headers.get("x-should-retry"), "false");
  EXPECT_THAT(read(carry()), HasSubstr(R"("code":"SourceNotFound")"));
}

TEST_F(CarrierTest, AnEngineThatCannotServeSendsTheRequestElsewhere) {
  EXPECT_THAT(read(carry()), HasSubstr("503 elsewhere"));
  for (const auto& [status, text] : {std::pair{404, "The model `pirate@1` does not exist."},
                                     {400, "Got LoRA adapter that has never been loaded: pirate@1"},
                                     {401, "Unauthorized"}}) {
    answer(status, text);
    EXPECT_THAT(read(carry()), HasSubstr("503 elsewhere")) << text;
  }
  EXPECT_EQ(leases, 0);
}

TEST_F(CarrierTest, ARestartedEngineGetsOneMoreAttempt) {
  has_restarted = true;
  answer(404, "The model `pirate@1` does not exist.");
  answer(200, "{}");
  EXPECT_EQ(read(carry()), "200 - {}");
  EXPECT_THAT(sent_body, HasSubstr("pirate@1"));
  EXPECT_THAT(read(carry()), HasSubstr("503 elsewhere"));
  EXPECT_EQ(acquired, 4);
}

TEST_F(CarrierTest, PassesOnTheEnginesErrorsWithoutItsKey) {
  answer(400, R"({"error":"too long; Bearer engine-key"})");
  EXPECT_EQ(read(carry()), R"(400 - {"error":"too long; *****************"})");
}

TEST_F(CarrierTest, ABrokenStreamBreaksForAGatewayAndEndsWithAnEventForOthers) {
  answer_with_broken_stream();
  EXPECT_EQ(read(carry()), "200 - broken");
  answer_with_broken_stream();
  const std::string direct = read(post(kPirate, {}));
  EXPECT_THAT(direct, HasSubstr("data: {\"model\":\"pirate\"}\n\nevent: error\ndata: {\"error\""));
  EXPECT_THAT(direct, EndsWith("}\n\n"));
}

TEST_F(CarrierTest, ClientsOfAGatewayWithoutKeysNeedTheEnginesKey) {
  const auto status_with = [this](std::string client_keys) {
    http::Headers headers = gateway_headers();
    headers.add(std::string(placement::kClientKeysHeader), std::move(client_keys));
    return post(kPirate, std::move(headers)).status;
  };
  EXPECT_EQ(status_with("-"), 401);
  EXPECT_EQ(status_with(sha256_hex("other")), 401);
  EXPECT_EQ(sent_body, "");
  answer(200, "{}");
  EXPECT_EQ(status_with(sha256_hex("other") + "," + sha256_hex("engine-key")), 200);
  EXPECT_THAT(sent.headers.fields(),
              ::testing::ElementsAre(::testing::Pair("Authorization", "Bearer engine-key")));
}

TEST_F(CarrierTest, DirectCallersBringTheirOwnKey) {
  answer(401, "{}");
  EXPECT_EQ(post(kPirate, {}).status, 401);
  EXPECT_FALSE(sent.headers.find("Authorization"));
  answer(200, "{}");
  EXPECT_EQ(post("{}", {{"Authorization", "Bearer mine"}}).status, 200);
  EXPECT_EQ(sent.headers.get("Authorization"), "Bearer mine");

  start(EngineKind::kVllm, DirectCalls::kLeftToNext);
  EXPECT_EQ(post(kPirate, {}).status, 418);
  EXPECT_EQ(get("/v1/models").status, 418);
}

TEST_F(CarrierTest, AnAgentThatWasNotSetUpForAGatewayNeverAddsTheKey) {
  start(EngineKind::kVllm, DirectCalls::kLeftToNext);
  answer(401, "{}");
  EXPECT_EQ(post(kPirate, gateway_headers()).status, 401);
  EXPECT_FALSE(sent.headers.find("Authorization"));
}

TEST_F(CarrierTest, AGatewaySetsItsOwnLimits) {
  http::Headers declared{{"Content-Length", std::to_string(inference::kRequestBytesLimitMax + 1)}};
  EXPECT_THAT(read(post("{}", declared)), HasSubstr("256 MiB"));
  const std::string large = R"({"a":")" + std::string(inference::kRequestBytesMax - 7, 'a') + "\"}";
  answer(200, "{}");
  EXPECT_EQ(post(large, {}).status, 200);
  declared = {{"Content-Length", std::to_string(large.size())}, {"x-dynamod-model", "base"}};
  answer(200, "{}");
  EXPECT_EQ(post(large, declared).status, 200);
  EXPECT_EQ(sent_options.head_limit, inference::kAnswerLimitMax);
  declared.set("Content-Length", std::to_string(inference::kRequestBytesLimitMax + 1));
  EXPECT_THAT(read(post("{}", declared)), HasSubstr("256 MiB"));
}

TEST_F(CarrierTest, ABodyThatGetsNoMemoryIsBusy) {
  start();
  const std::string body = std::string(http::kSmallBodyBytesMax, ' ') + "{}";
  engine_delay = std::chrono::minutes(1);
  answer(200, "{}");
  int status = 0;
  TaskGroup calls(loop.executor());
  calls.spawn("first",
              keep_status(carrier->handle({"POST", "/v1/completions", {}, http::text_body(body)}),
                          &status));
  loop.run_for(std::chrono::seconds(1));
  EXPECT_THAT(read(post(body, {})), HasSubstr("429 busy"));
  loop.await(calls.wait_idle());
  EXPECT_EQ(status, 200);
  answer(200, "{}");
  EXPECT_EQ(post(body, {}).status, 200);
}

TEST_F(CarrierTest, ATricklingUploadLosesItsMemoryToARequestThatNeedsIt) {
  start();
  const std::size_t size = http::kSmallBodyBytesMax + 900;
  int status = 0;
  TaskGroup uploads(loop.executor());
  http::Request upload{"POST", "/v1/completions", {}, std::make_unique<TricklingBody>(loop, size)};
  uploads.spawn("upload", keep_status(carrier->handle(std::move(upload)), &status));
  loop.run_for(std::chrono::seconds(5));
  EXPECT_EQ(status, 0);
  answer(200, "{}");
  EXPECT_EQ(post(std::string(size, ' ') + "{}", {}).status, 200);
  loop.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(status, 408);
  loop.await(uploads.stop());
}

TEST_F(CarrierTest, ARequestThatTheEngineHadIsAFaultAndIsNotSentAgain) {
  struct Case {
    Error error;
    std::string fault;
    int attempts;
  };

  has_restarted = true;
  for (const Case& each : {Case{{Error::Kind::kMayHaveArrived, "reset"}, "died", 1},
                           Case{{Error::Kind::kTimeout, "it has stalled"}, "stalled", 1},
                           Case{{Error::Kind::kConnectTimeout, "no answer"}, "", 2},
                           Case{{Error::Kind::kUnavailable, "refused"}, "", 2}}) {
    SCOPED_TRACE(each.error.message);
    failure = each.error;
    acquired = 0;
    const http::Response response = carry();
    EXPECT_EQ(response.headers.get(placement::kRefusalHeader), "elsewhere");
    EXPECT_EQ(response.headers.get(placement::kFaultHeader), each.fault);
    EXPECT_EQ(acquired, each.attempts);
    EXPECT_EQ(leases, 0);
  }
  failure = {Error::Kind::kTimeout, "no answer"};
  engine_delay = kEngineAnswerLimit;
  EXPECT_THAT(read(carry()), HasSubstr("504 - "));
}

TEST_F(CarrierTest, AnEnginesErrorIsAFaultIfItsHealthCheckFailsNow) {
  const auto fault_after = [this](std::initializer_list<int> statuses) {
    for (const int status : statuses) answer(status, "{}");
    const http::Response response = carry();
    EXPECT_EQ(response.status, *statuses.begin());
    return response.headers.get(placement::kFaultHeader);
  };
  EXPECT_EQ(fault_after({500, 200}), "");
  EXPECT_EQ(sent.target, "/health");
  EXPECT_EQ(fault_after({500, 503}), "died");
  EXPECT_EQ(fault_after({502}), "died");
  EXPECT_EQ(fault_after({503}), "");
  failure = {Error::Kind::kTimeout, "no answer"};
  EXPECT_EQ(fault_after({500}), "");
}

TEST_F(CarrierTest, ALoadFailureThatMayPassCanBeRetried) {
  using enum lora::EndpointReason;
  for (const auto& [reason, hint] : {std::pair{kSourceUnavailable, ""},
                                     {kLoadFailed, ""},
                                     {kInvalidAdapter, "false"},
                                     {kSourceDenied, "false"}}) {
    refusal = {placement::Refusal::Kind::kFailed, "cannot load", placement::Refusal::Cause::kOther,
               reason};
    const http::Headers headers = carry("/v1/messages").headers;
    EXPECT_EQ(headers.get(placement::kRefusalHeader), "failed");
    EXPECT_EQ(headers.get(placement::kReasonHeader), to_string(reason));
    EXPECT_EQ(headers.get("x-should-retry"), hint) << to_string(reason);
  }
}

TEST_F(CarrierTest, PassesTheHeadersThatEnginesReadAndThoseThatTheGatewayNames) {
  for (const auto& [name, passes] : {std::pair{"X-Vllm-Priority", true},
                                     {"X-data-parallel-rank", true},
                                     {"x-sgl-routing-key", true},
                                     {"X-Team", true},
                                     {"x-tea", false},
                                     {"Accept-Encoding", false},
                                     {"X-Amzn-SageMaker-Adapter-Identifier", false}}) {
    http::Headers headers = gateway_headers();
    headers.add("x-dynamod-forward", "accept-encoding,x-amzn-sagemaker-adapter-identifier,x-team");
    headers.add(name, "1");
    answer(200, "{}");
    ASSERT_EQ(post(kPirate, headers).status, 200);
    EXPECT_EQ(sent.headers.find(name).has_value(), passes) << name;
  }
}

TEST_F(CarrierTest, SglangsNativeRoutesGetTheAdapterAsLoraPath) {
  EXPECT_THAT(read(carry("/generate")), HasSubstr("unsupported_path"));
  start(EngineKind::kSglang);
  for (const auto& [body, expected] :
       {std::pair{R"({"lora_path":"pirate"})", R"({"lora_path":"pirate@1"})"},
        {R"({"model":"pirate","n":1})", R"({"model":"pirate","lora_path":"pirate@1","n":1})"},
        {R"({"model":"pirate","lora_path":null})", R"({"model":"pirate","lora_path":"pirate@1"})"},
        {R"({"lora_path":"base"})", R"({"lora_path":null})"},
        {R"({"text":"a"})", R"({"text":"a"})"}}) {
    answer(200, "{}");
    EXPECT_EQ(post(body, {}, "/generate").status, 200);
    EXPECT_EQ(sent_body, expected);
  }
  EXPECT_EQ(post(R"({"lora_path":"pirate"})", {{"x-dynamod-model", "base"}}, "/generate").status,
            400);
  EXPECT_THAT(read(carry("/api/chat")), HasSubstr("unsupported_path"));
}

TEST_F(CarrierTest, AnInvocationNamesItsAdapterInTheHeaderAndInTheBody) {
  const http::Headers named{{"X-Amzn-SageMaker-Adapter-Identifier", "pirate"}};
  for (const auto& [body, headers] : {std::pair{R"({"model":"pirate","n":1})", http::Headers()},
                                      {R"({"model":null,"n":1})", named},
                                      {R"({"n":1})", named}}) {
    answer(200, "{}");
    EXPECT_EQ(post(body, headers, "/invocations").status, 200);
    EXPECT_EQ(sent_body, R"({"model":"pirate@1","n":1})");
    EXPECT_EQ(sent.headers.get(inference::kSageMakerAdapterHeader), "pirate@1");
  }
}

TEST_F(CarrierTest, ClientsSeeTaggedResponseIdsAndTheEngineItsOwn) {
  answer(200,
         R"({"id":"r2","model":"pirate@1","output":[{"id":"r2"}],"previous_response_id":"r1"})");
  EXPECT_EQ(read(post(R"({"previous_response_id":"r1_w0123456789ab","model":"pirate"})",
                      tagged(gateway_headers()), "/v1/responses")),
            R"(200 - {"id":"r2_w0123456789ab","model":"pirate","output":[{"id":"r2"}],)"
            R"("previous_response_id":"r1_w0123456789ab"})");
  EXPECT_EQ(sent_body, R"({"previous_response_id":"r1","model":"pirate@1"})");

  http::Headers base = tagged({{"x-dynamod-model", "base"}});
  answer(200, R"({"id":"r2","model":"a%3Ab@0123456789abcdef"})");
  EXPECT_EQ(
      read(*loop.await(carrier->handle({"GET", "/v1/responses/r2_w0123456789ab?stream=0", base}))),
      R"(200 - {"id":"r2_w0123456789ab","model":"a:b"})");
  EXPECT_EQ(sent.method + sent.target, "GET/v1/responses/r2?stream=0");
  answer(200, R"({"model":"base@v1"})");
  EXPECT_EQ(read(post("", base, "/v1/responses/r2_w0123456789ab/cancel")),
            R"(200 - {"model":"base@v1"})");
  EXPECT_EQ(sent.method + sent.target, "POST/v1/responses/r2/cancel");

  base.set("x-dynamod-response-tag", "\"");
  EXPECT_THAT(read(post("{}", base, "/v1/responses")), HasSubstr("invalid_header"));
}

TEST_F(CarrierTest, ABackgroundResponseKeepsItsLeaseUntilItEnds) {
  const std::string body = R"({"model":"pirate","background":true})";
  answer(200, R"({"id":"r1","status":"queued"})");
  answer(200, R"({"id":"r1","status":"in_progress"})");
  failure = {Error::Kind::kTimeout, "no answer"};
  EXPECT_EQ(post(body, tagged(gateway_headers()), "/v1/responses").status, 200);
  loop.run_for(std::chrono::minutes(1));
  EXPECT_EQ(leases, 1);
  EXPECT_EQ(sent.target, "/v1/responses/r1");
  EXPECT_EQ(sent.headers.get("Authorization"), "Bearer engine-key");
  answer(200, R"({"id":"r1","status":"completed"})");
  loop.run_for(std::chrono::seconds(5));
  EXPECT_EQ(leases, 0);

  for (std::size_t count = 0; count < kBackgroundResponsesMax; ++count) {
    answer(200, R"({"id":"r1","status":"queued"})");
    post(body, gateway_headers(), "/v1/responses");
  }
  EXPECT_THAT(read(post(body, gateway_headers(), "/v1/responses")), HasSubstr("429 busy"));
  loop.await(carrier->stop());
  EXPECT_EQ(leases, 0);
}

TEST_F(CarrierTest, StandsInForTheEnginesGetRoutes) {
  start();
  EXPECT_EQ(get("/engine/health").status, 503);
  answer(200, "vllm:up 1");
  EXPECT_EQ(read(get("/engine/metrics")), "200 - vllm:up 1");
  EXPECT_EQ(sent.target, "/metrics");
  answer(200, R"({"data":[{"id":"base","parent":null},{"id":"own","parent":"base"},)"
              R"({"id":"pirate@0123456789abcdef","parent":"base"}]})");
  const std::string models = read(get("/v1/models"));
  EXPECT_THAT(models, HasSubstr(R"([{"id":"base","parent":null},{"id":"own","parent":"base"},)"
                                R"({"id":"pirate",)"));
  EXPECT_THAT(models, Not(HasSubstr("pirate@")));
  EXPECT_EQ(get("/v1/completions").status, 405);
  EXPECT_EQ(post("{}", gateway_headers(), "/v1/load_lora_adapter").status, 418);
}

TEST_F(CarrierTest, OnlyTheEnginesOwnFailuresAreNoted) {
  failure = {Error::Kind::kMayHaveArrived, "reset"};
  for (const int status : {200, 400, 429, 503, 501, 500}) {
    answer(status, "{}");
    (void)carry();
  }
  (void)carry();
  EXPECT_EQ(results, "ok LoadFailed Unreachable ");
}

TEST_F(CarrierTest, ARequestThatWaitsGetsItsStageAndItsRealHeadInTheBody) {
  struct EarlyBody final : http::Responder {
    void inform(const http::Headers& /*headers*/) override { ADD_FAILURE(); }

    [[nodiscard]] bool can_begin() const override { return true; }

    void insert(std::string_view bytes) override { text += bytes; }

    std::string text;
  } early;

  start();
  load_time = std::chrono::seconds(4);
  refusal = {placement::Refusal::Kind::kBusy, "full"};
  http::Request request{.method = "POST",
                        .target = "/v1/completions",
                        .headers = gateway_headers(),
                        .body = http::text_body(kPirate),
                        .responder = &early};
  request.headers.add("x-dynamod-report-stages", "body");
  ASSERT_TRUE(carrier);
  EXPECT_THAT(read(*loop.await(carrier->handle(std::move(request)))), HasSubstr("full"));
  EXPECT_THAT(early.text, ::testing::StartsWith("held\nstatus 429\n"));
  EXPECT_THAT(early.text, HasSubstr("x-dynamod-waits: "));
}

TEST_F(CarrierTest, ReportsItsWaitsAndPassesItsSpanToTheEngine) {
  load_time = std::chrono::seconds(4);
  answers.push_back(http::json_response(200, "{}"));
  const telemetry::TraceContext gateway{{1, 2}, 3, true};
  http::Headers headers = gateway_headers();
  headers.add("x-dynamod-report-stages", "body");
  headers.add("traceparent", gateway.header());
  http::Response response = post(kPirate, std::move(headers));
  EXPECT_EQ(response.headers.get("x-dynamod-waits"), R"({"download":1000000,"load":3000000})");
  const std::vector<telemetry::Span> waits = tracer.take(9).spans;
  response = {};
  const telemetry::Span own = tracer.take(9).spans.at(0);
  EXPECT_EQ(own.parent, gateway.span);
  EXPECT_EQ(sent.headers.get("traceparent"), own.context.header());
  ASSERT_EQ(waits.size(), 2);
  EXPECT_EQ(waits[0].name + " " + waits[1].name, "download load");
  EXPECT_EQ(waits[1].parent, own.context.span);
  EXPECT_EQ(waits[1].end - waits[1].start, std::chrono::seconds(3));
}

}  // namespace
}  // namespace dynamod::agent
