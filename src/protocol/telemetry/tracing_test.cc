// The header, the variables, sampling and the export. tests/e2e/traces has a real collector.
#include <deque>

#include <gmock/gmock.h>

#include "base/document/json.h"
#include "http/handler.h"
#include "protocol/telemetry/span_exporter.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::telemetry {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Not;
using Variables = std::map<std::string, std::string>;

Result<TraceSettings> settings_with(Variables variables) {
  variables.emplace("OTEL_EXPORTER_OTLP_ENDPOINT", "http://collector:4318");
  return read_trace_settings(Env(std::move(variables)), "ours");
}

TEST(Traceparent, IsReadOnlyIfItIsValid) {
  const std::string ids = "-0123456789abcdef0000000000000001-00000000000000ff-";
  const TraceContext context{{0x0123456789abcdef, 1}, 0xff, true};
  EXPECT_EQ(context.header(), "00" + ids + "01");
  EXPECT_EQ(parse_traceparent("00" + ids + "03"), context);
  EXPECT_EQ(parse_traceparent("01" + ids + "01-more"), context);
  EXPECT_FALSE(parse_traceparent("00" + ids + "02").value().is_sampled);
  for (const std::string& header :
       {std::string(), "00" + ids + "01-more", "ff" + ids + "01", "00" + ids + "0A",
        "00" + ids + "1", TraceContext{{0, 0}, 1}.header(), TraceContext{{1, 1}, 0}.header()}) {
    EXPECT_EQ(parse_traceparent(header), std::nullopt) << header;
  }
}

TEST(Tracestate, KeepsAValidListOfWholeMembers) {
  const std::string large = "large=" + std::string(250, 'x');
  const std::string other = "other=" + std::string(250, 'x');
  std::string many;
  for (int index = 10; index < 42; ++index) many += "k" + std::to_string(index) + "=1,";
  const std::vector<std::pair<std::string, std::string>> rows{
      {"a=1", "a=1"},
      {" a= 1 ,,\t1t@v_-*/=x:y;z,", "a= 1,1t@v_-*/=x:y;z"},
      {"ab=1,a=2", "ab=1,a=2"},
      {large + "," + other + ",a=1", large + ",a=1"},
      {many, many.substr(0, many.size() - 1)},
      {many + "a=1", ""},
      {"a=1,a=2", ""},
      {"a=1,b", ""},
      {"A=1", ""},
      {"a=", ""},
      {"a=1=2", ""},
      {"a=\xff", ""}};
  for (const auto& [header, state] : rows) EXPECT_EQ(parse_tracestate(header), state) << header;
  http::Headers headers{{"tracestate", "a=1"}, {"TraceState", "b=2"}};
  EXPECT_EQ(read_trace_context(headers), std::nullopt);
  headers.add("traceparent", TraceContext{{1, 2}, 3}.header());
  EXPECT_EQ(read_trace_context(headers), (TraceContext{{1, 2}, 3, false, "a=1,b=2"}));
}

TEST(PartialSuccess, IsReadInBothEncodings) {
  using enum OtlpEncoding;

  struct Row {
    OtlpEncoding encoding;
    std::string_view body;
    PartialSuccess partial;
  };

  for (const Row& row : std::vector<Row>{
           {kJson, R"({"partialSuccess":{"rejectedSpans":"3","errorMessage":"old"}})", {3, "old"}},
           {kJson, R"({"partialSuccess":{"rejectedSpans":3},"more":1})", {3}},
           {kJson, R"({"partialSuccess":{"rejectedSpans":-3}})", {}},
           {kJson, R"({"partialSuccess":{}})", {}},
           {kJson, "OK", {}},
           {kProtobuf, "\x0a\x08\x08\xac\x02\x12\x03old", {300, "old"}},
           {kProtobuf, "\x10\x01\x0a\x04\x18\x07\x08\x03", {3}},
           {kProtobuf, "\x0a\x0b\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", {}},
           {kProtobuf, "\x0a\x08\x08\x03", {}},
           {kProtobuf, "", {}}}) {
    EXPECT_EQ(read_partial_success(row.body, row.encoding), row.partial) << row.body;
  }
}

TEST(TraceSettings, FollowTheStandardVariables) {
  EXPECT_FALSE(read_trace_settings(Env(), "ours")->endpoint);
  EXPECT_FALSE(settings_with({{"OTEL_SDK_DISABLED", "TRUE"}})->endpoint);
  EXPECT_FALSE(settings_with({{"OTEL_TRACES_EXPORTER", "none"}})->endpoint);
  EXPECT_EQ(settings_with({})->endpoint->text(), "http://collector:4318/v1/traces");
  EXPECT_EQ(settings_with({{"OTEL_EXPORTER_OTLP_ENDPOINT", "https://c/otlp"}})->endpoint->text(),
            "https://c/otlp/v1/traces");
  EXPECT_EQ(settings_with({{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://c/x"}})->endpoint->text(),
            "http://c/x");
  const TraceSettings settings =
      settings_with({{"OTEL_EXPORTER_OTLP_HEADERS", "authorization = Basic%20eA==, b=2,"},
                     {"OTEL_RESOURCE_ATTRIBUTES", "service.name=theirs,zone=a"},
                     {"OTEL_TRACES_SAMPLER", "traceidratio"},
                     {"OTEL_TRACES_SAMPLER_ARG", "0.25"},
                     {"OTEL_EXPORTER_OTLP_TIMEOUT", "250"}})
          .value();
  EXPECT_EQ(settings.headers.get("Authorization"), "Basic eA==");
  EXPECT_EQ(settings.resource, (Attributes{{"service.name", "theirs"}, {"zone", "a"}}));
  EXPECT_EQ(settings.sampled_share, 0.25);
  EXPECT_FALSE(settings.follows_parent);
  EXPECT_EQ(settings.timeout, Duration(250ms));
  EXPECT_THAT(settings.warnings, ::testing::IsEmpty());
  EXPECT_EQ(settings_with({{"OTEL_EXPORTER_OTLP_TIMEOUT", "0"}})->timeout, std::nullopt);
}

TEST(TraceSettings, WarnAndKeepTheDefaultForAValueThatCannotBeUsed) {
  const TraceSettings usual = settings_with({}).value();
  const auto values = [](const TraceSettings& settings) {
    return std::tuple(settings.endpoint.has_value(), settings.encoding, settings.timeout,
                      settings.interval, settings.queued_max, settings.resource,
                      settings.sampled_share, settings.follows_parent);
  };
  for (const auto& [name, value] : Variables{{"OTEL_TRACES_SAMPLER", "secret"},
                                             {"OTEL_TRACES_SAMPLER_ARG", "2"},
                                             {"OTEL_BSP_SCHEDULE_DELAY", "nan"},
                                             {"OTEL_BSP_MAX_QUEUE_SIZE", "0"},
                                             {"OTEL_EXPORTER_OTLP_TIMEOUT", "-1"},
                                             {"OTEL_EXPORTER_OTLP_TRACES_TIMEOUT", "10s"},
                                             {"OTEL_EXPORTER_OTLP_PROTOCOL", "secret"},
                                             {"OTEL_RESOURCE_ATTRIBUTES", "zone=a,secret"},
                                             {"OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE", "secret"},
                                             {"OTEL_EXPORTER_OTLP_TRACES_CLIENT_KEY", "secret"},
                                             {"OTEL_EXPORTER_OTLP_COMPRESSION", "gzip"},
                                             {"OTEL_TRACES_EXPORTER", "otlp,console"},
                                             {"OTEL_PROPAGATORS", "b3"},
                                             {"OTEL_SDK_DISABLED", "1"},
                                             {"OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "10"}}) {
    const TraceSettings settings =
        settings_with({{name, value}, {"OTEL_TRACES_SAMPLER", "parentbased_traceidratio"}}).value();
    EXPECT_TRUE(values(settings) == values(usual)) << name;
    ASSERT_EQ(settings.warnings.size(), 1) << name;
    EXPECT_THAT(settings.warnings[0], ::testing::StartsWith(name + ": "));
    EXPECT_THAT(settings.warnings[0], Not(HasSubstr("secret")));
  }
  EXPECT_THAT(settings_with({{"OTEL_EXPORTER_OTLP_COMPRESSION", "gzip"},
                             {"OTEL_EXPORTER_OTLP_TRACES_COMPRESSION", "none"},
                             {"OTEL_EXPORTER_OTLP_METRICS_CLIENT_KEY", "a"},
                             {"OTEL_COLLECTOR_SERVICE_HOST", "a"},
                             {"OTEL_PROPAGATORS", "tracecontext"},
                             {"OTEL_SDK_DISABLED", "False"}})
                  ->warnings,
              ::testing::IsEmpty());
}

TEST(TraceSettings, NameTheVariableThatIsWrongAndNoSecret) {
  for (const auto& [name, value] :
       {std::pair("OTEL_EXPORTER_OTLP_ENDPOINT", "http://user:secret@c"),
        std::pair("OTEL_EXPORTER_OTLP_ENDPOINT", "http://c:4317"),
        std::pair("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"),
        std::pair("OTEL_EXPORTER_OTLP_HEADERS", "secret"),
        std::pair("OTEL_EXPORTER_OTLP_HEADERS", "a=secret%0d%0aHost: x")}) {
    const Result<TraceSettings> settings = settings_with({{name, value}});
    ASSERT_FALSE(settings) << value;
    EXPECT_THAT(settings.error().message, HasSubstr(name));
    EXPECT_THAT(settings.error().message, Not(HasSubstr("secret")));
  }
}

TEST(Tracer, SamplesItsShareUnlessTheCallerHasDecided) {
  const Tracer tracer(settings_with({{"OTEL_TRACES_SAMPLER", "parentbased_traceidratio"},
                                     {"OTEL_TRACES_SAMPLER_ARG", "0.1"}})
                          .value());
  Rng rng(1);
  int sampled = 0;
  for (int count = 0; count < 10'000; ++count) {
    const TraceId trace = new_trace_id(rng);
    sampled += tracer.samples(trace, std::nullopt) ? 1 : 0;
    ASSERT_TRUE(tracer.samples(trace, TraceContext{trace, 1, true}));
    ASSERT_FALSE(tracer.samples(trace, TraceContext{trace, 1, false}));
  }
  EXPECT_NEAR(sampled, 1000, 100);
  EXPECT_FALSE(Tracer().samples({1, 1}, TraceContext{{1, 1}, 1, true}));
}

class Exporting : public ::testing::Test, public http::Handler {
 protected:
  explicit Exporting(const std::string& timeout = "")
      : tracer(settings_with({{"OTEL_EXPORTER_OTLP_PROTOCOL", "http/json"},
                              {"OTEL_EXPORTER_OTLP_TIMEOUT", timeout},
                              {"OTEL_BSP_MAX_QUEUE_SIZE", "600"}})
                   .value()) {
    net.listen("collector:4318", *this);
  }

  ~Exporting() override { loop.await(exporter.stop()); }

  Async<http::Response> handle(http::Request request) override {
    CO_TRY(std::string body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    arrivals.push_back(loop.now());
    co_await loop.sleep_for(delay);
    bodies.push_back(std::move(body));
    if (answers.empty()) co_return http::text_response(usual_status, "{}");
    http::Response answer = std::move(answers.front());
    answers.pop_front();
    co_return answer;
  }

  void answer_once(int status, std::string body = "", http::Headers headers = {}) {
    answers.push_back(http::text_response(status, std::move(body)));
    answers.back().headers = std::move(headers);
  }

  Duration time_to_stop() {
    const SteadyTime start = loop.now();
    loop.await(exporter.stop());
    return loop.now() - start;
  }

  void trace(int count) {
    for (int index = 0; index < count; ++index) {
      OpenSpan span({tracer, loop, loop.rng()}, {.trace = {1, 2}, .state = "a=1"}, "bad \xff",
                    Span::Kind::kServer);
      span.fail("busy");
    }
  }

  double spans(const char* result) {
    return metrics.counter("dynamod_spans_total", "", {{"result", result}}).value();
  }

  testing::SimLoop loop;
  testing::SimNet net{loop};
  std::vector<std::string> lines;
  Log log{loop, LogLevel::kInfo, [this](std::string_view line) { lines.emplace_back(line); }};
  Metrics metrics;
  Duration delay = 1ms;
  std::vector<std::string> bodies;
  std::vector<SteadyTime> arrivals;
  std::deque<http::Response> answers;  // before the usual ones
  int usual_status = 200;
  Tracer tracer;
  SpanExporter exporter{{loop.executor(), loop, loop.rng(), log, metrics}, net, tracer};
};

TEST_F(Exporting, SendsAllInBatchesAndTheRestAtTheEnd) {
  trace(600);
  loop.run_for(600ms);
  EXPECT_EQ(bodies.size(), 3);
  const json::value first = decode_json(bodies.at(0)).value();
  const std::string span = "resourceSpans[0].scopeSpans[0].spans[0].";
  EXPECT_EQ(string_at(first, span + "traceId"), "00000000000000010000000000000002");
  EXPECT_EQ(string_at(first, span + "traceState"), "a=1");
  EXPECT_EQ(string_at(first, span + "attributes[0].value.stringValue"), "busy");
  trace(1);
  loop.await(exporter.stop());
  EXPECT_EQ(spans("sent"), 601);
  EXPECT_EQ(spans("dropped"), 0);
}

TEST_F(Exporting, DropsWhatAHungCollectorDoesNotTakeAndSaysSoOnce) {
  delay = 1h;
  trace(1000);
  loop.run_for(20s);
  EXPECT_EQ(spans("dropped"), 400) << "the queue is bounded";
  loop.run_for(5min);
  EXPECT_EQ(spans("dropped"), 1000);
  EXPECT_EQ(lines.size(), 1);
  delay = 1ms;
  trace(1);
  loop.run_for(1s);
  EXPECT_EQ(spans("sent"), 1);
  EXPECT_THAT(lines.back(), HasSubstr("takes spans again"));
}

TEST_F(Exporting, RetriesExactlyTheStatusesThatOtlpNames) {
  for (const int status : {429, 502, 503, 504, 301, 400, 401, 404, 413, 500}) {
    const bool is_retried = status == 429 || status >= 502;
    const double sent_before = spans("sent");
    bodies.clear();
    answer_once(status);
    trace(1);
    loop.run_for(20s);
    ASSERT_EQ(bodies.size(), is_retried ? 2 : 1) << status;
    EXPECT_EQ(bodies.front(), bodies.back());
    EXPECT_EQ(spans("sent") - sent_before, is_retried ? 1 : 0) << status;
  }
  EXPECT_EQ(spans("dropped"), 6);
}

TEST_F(Exporting, LosesNothingToACollectorsRestart) {
  net.close("collector:4318");
  trace(500);
  loop.run_for(40s);
  EXPECT_LE(net.calls("collector:4318"), 11);
  net.listen("collector:4318", *this);
  loop.run_for(11s);
  EXPECT_EQ(spans("sent"), 500);
  EXPECT_EQ(bodies.size(), 2);
}

TEST_F(Exporting, BacksOffAndGivesABatchUpAfterAMinute) {
  usual_status = 503;
  trace(1);
  loop.run_for(1min);
  EXPECT_EQ(spans("dropped"), 0);
  loop.run_for(12s);
  EXPECT_EQ(spans("dropped"), 1);
  EXPECT_LE(arrivals.size(), 15);
}

TEST_F(Exporting, WaitsAsLongAsTheCollectorAsks) {
  const std::vector<std::pair<std::string, Duration>> rows{
      {"20", 20s}, {"Fri, 02 Jan 2026 03:05:35 GMT", 90s}, {"999999999999", 5min}, {"soon", 0s}};
  for (const auto& [header, wait] : rows) {
    arrivals.clear();
    answer_once(429, "", {{"Retry-After", header}, {"Date", "Fri, 02 Jan 2026 03:04:05 GMT"}});
    trace(1);
    loop.run_for(6min);
    ASSERT_EQ(arrivals.size(), 2) << header;
    EXPECT_GE(arrivals[1] - arrivals[0], std::max<Duration>(wait, 300ms)) << header;
    EXPECT_LE(arrivals[1] - arrivals[0], wait + 1s) << header;
  }
}

TEST_F(Exporting, CountsRejectedSpansAsDroppedAndDoesNotSendThemAgain) {
  for (const std::string count : {"3", "99"}) {
    answer_once(200,
                R"({"partialSuccess":{"errorMessage":"too old","rejectedSpans":)" + count + "}}");
    trace(10);
    loop.run_for(10s);
  }
  EXPECT_EQ(bodies.size(), 2);
  EXPECT_EQ(spans("sent"), 7);
  EXPECT_EQ(spans("dropped"), 13);
  EXPECT_THAT(lines, ::testing::ElementsAre(HasSubstr("too old")));
}

TEST_F(Exporting, StopsAfterTheRequestUnderWayAndTheRest) {
  delay = 300ms;
  trace(1);
  loop.run_for(600ms);
  trace(1);
  EXPECT_LT(time_to_stop(), 1s);
  EXPECT_EQ(arrivals.size(), 2);
  EXPECT_EQ(spans("sent"), 2);
}

TEST_F(Exporting, StopsWithALastAttemptForAWaitingBatch) {
  usual_status = 503;
  trace(1);
  loop.run_for(30s);
  usual_status = 200;
  trace(1);
  EXPECT_LT(time_to_stop(), 1s);
  EXPECT_EQ(spans("sent"), 2);
}

TEST_F(Exporting, StopsAtOnceWhileTheCollectorAsksToWait) {
  answer_once(503, "", {{"Retry-After", "100"}});
  trace(300);
  loop.run_for(10s);
  EXPECT_EQ(time_to_stop(), 0s);
  EXPECT_EQ(arrivals.size(), 1);
  EXPECT_EQ(spans("dropped"), 300);
}

class ExportingWithoutTimeout : public Exporting {
 protected:
  ExportingWithoutTimeout() : Exporting("0") {}
};

TEST_F(ExportingWithoutTimeout, WaitsForTheCollectorButStopsWithinASecond) {
  delay = 1h;
  trace(1);
  loop.run_for(61min);
  EXPECT_EQ(spans("sent"), 1);
  trace(1);
  loop.run_for(1min);
  EXPECT_EQ(time_to_stop(), 1s);
  EXPECT_EQ(spans("dropped"), 1);
}

}  // namespace
}  // namespace dynamod::telemetry
