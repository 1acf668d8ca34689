// The header, the variables, sampling and the export. tests/e2e/traces has a real collector.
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
  EXPECT_EQ(settings.timeout, 250ms);
}

TEST(TraceSettings, NameTheVariableThatIsWrongAndNoSecret) {
  for (const auto& [name, value] :
       {std::pair("OTEL_EXPORTER_OTLP_ENDPOINT", "http://user:secret@c"),
        std::pair("OTEL_EXPORTER_OTLP_ENDPOINT", "http://c:4317"),
        std::pair("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"),
        std::pair("OTEL_EXPORTER_OTLP_HEADERS", "secret"),
        std::pair("OTEL_EXPORTER_OTLP_HEADERS", "a=secret%0d%0aHost: x"),
        std::pair("OTEL_TRACES_SAMPLER", "xray"), std::pair("OTEL_BSP_SCHEDULE_DELAY", "nan"),
        std::pair("OTEL_BSP_MAX_QUEUE_SIZE", "0")}) {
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
  Exporting() { net.listen("collector:4318", *this); }

  ~Exporting() override { loop.await(exporter.stop()); }

  Async<http::Response> handle(http::Request request) override {
    CO_TRY(std::string body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    co_await loop.sleep_for(delay);
    bodies.push_back(std::move(body));
    co_return http::text_response(200, "{}");
  }

  void trace(int count) {
    for (int index = 0; index < count; ++index) {
      OpenSpan span({tracer, loop, loop.rng()}, {{1, 2}}, "bad \xff", Span::Kind::kServer);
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
  Tracer tracer{settings_with({{"OTEL_EXPORTER_OTLP_PROTOCOL", "http/json"},
                               {"OTEL_BSP_MAX_QUEUE_SIZE", "600"}})
                    .value()};
  SpanExporter exporter{{loop.executor(), loop, loop.rng(), log, metrics}, net, tracer};
};

TEST_F(Exporting, SendsAllInBatchesAndTheRestAtTheEnd) {
  trace(600);
  loop.run_for(600ms);
  EXPECT_EQ(bodies.size(), 3);
  const json::value first = decode_json(bodies.at(0)).value();
  const std::string span = "resourceSpans[0].scopeSpans[0].spans[0].";
  EXPECT_EQ(string_at(first, span + "traceId"), "00000000000000010000000000000002");
  EXPECT_EQ(string_at(first, span + "attributes[0].value.stringValue"), "busy");
  trace(1);
  loop.await(exporter.stop());
  EXPECT_EQ(spans("sent"), 601);
  EXPECT_EQ(spans("dropped"), 0);
}

TEST_F(Exporting, DropsWhatAHungCollectorDoesNotTakeAndSaysSoOnce) {
  delay = 1h;
  trace(1000);
  loop.run_for(1min);
  EXPECT_EQ(spans("dropped"), 1000);
  EXPECT_EQ(lines.size(), 1);
  delay = 1ms;
  trace(1);
  loop.run_for(1s);
  EXPECT_EQ(spans("sent"), 1);
  EXPECT_THAT(lines.back(), HasSubstr("takes spans again"));
}

}  // namespace
}  // namespace dynamod::telemetry
