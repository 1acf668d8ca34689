// Prometheus' text format, and rates and quantiles between samples.
#include "ui/view/gateway_sample.h"

#include <cmath>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "ui/view/metrics_text.h"

namespace dynamod::view {

namespace {

SteadyTime second(int count) {
  return SteadyTime(std::chrono::seconds(count));
}

// One sample for each text, 2 s apart. "@" stands for the metrics' prefix.
std::deque<GatewaySample> sampled(const std::vector<std::string>& texts) {
  std::deque<GatewaySample> samples;
  int time = 0;
  for (const std::string& text : texts) {
    std::string metrics;
    for (const char c : text) metrics += c == '@' ? "\ndynamod_gateway_" : std::string(1, c);
    add_sample(samples, read_gateway_sample(metrics, second(time += 2)).value());
  }
  return samples;
}

Traffic traffic_between(const std::vector<std::string>& texts) {
  const auto samples = sampled(texts);
  return traffic_of({{"ns", &samples}}, samples.back().time).value();
}

TEST(ReadMetrics, ReadsLabelsEscapesAndSpecialValues) {
  std::vector<std::string> seen;
  const auto take = [&seen](const MetricLine& line) {
    seen.push_back(fmt::format("{}|{}|{}", line.name, line.label("a"), line.value));
  };
  const char* text = "# HELP x y\n\nx 1\r\ny{b=\"\",a=\"q\\\"},\\\\\\n\",} 2e3 17\n z { } +Inf";
  ASSERT_TRUE(read_metrics(text, take));
  EXPECT_EQ(seen, (std::vector<std::string>{"x||1", "y|q\"},\\\n|2000", "z||inf"}));
}

TEST(ReadMetrics, NamesTheFirstBadLine) {
  for (const std::string bad : {"x", "x one", "x{a=1} 1", "x{a=\"1} 1", "x{a=\"1\" b=\"2\"} 1",
                                "{a=\"1\"} 1", "x{", "<html>"}) {
    const Result<> read = read_metrics("ok 1\n" + bad, [](const MetricLine& /*line*/) {});
    ASSERT_FALSE(read) << bad;
    EXPECT_EQ(read.error().message, "line 2 is not in Prometheus' text format");
  }
}

TEST(TrafficOf, SumsANameOnlyOverGatewaysThatServeItOnOneBaseModel) {
  const auto samples = sampled({"", R"(@adapter_requests_total{model="a"} 2
      @tenant_requests_total{tenant="a"} 2 @tenant_tokens_total{tenant="a",kind="output"} 20)"});
  const telemetry::Activity llama{.bases = {{"llama", {{"a"}}}}};
  const telemetry::Activity qwen{.bases = {{"llama"}, {"qwen", {{"a"}}}}};
  const telemetry::Activity deleted{.bases = {{"mistral"}}};
  const std::vector<std::pair<std::vector<const telemetry::Activity*>, std::string>> cases = {
      {{&llama, &llama}, "[llama] 2 20; "},
      {{&llama, &qwen, &qwen}, "[qwen] 2 20; [llama] 1 10; "},
      {{&llama, &deleted}, "[llama] 1 10; [mistral] 1 10; "},
      {{&llama, nullptr}, "[llama] 2 20; "},
      {{&llama, &qwen, nullptr}, "[] 1 10; [llama] 1 10; [qwen] 1 10; "},
      {{nullptr, nullptr}, "[] 2 20; "}};
  for (const auto& [reports, expected] : cases) {
    std::vector<SampledGateway> gateways;
    for (const auto* report : reports) gateways.push_back({"ns", &samples, false, report});
    const Traffic traffic = traffic_of(gateways, samples.back().time).value();
    std::string rows;
    for (const ModelTraffic& model : traffic.models) {
      rows += fmt::format("[{}] {} {}; ", model.base, model.all.requests_per_second,
                          model.tokens.value().output);
    }
    EXPECT_EQ(rows, expected);
  }
}

TEST(TrafficOf, NeedsTwoRecentSamples) {
  const auto one = sampled({"@in_flight 1"});
  const auto two = sampled({"@in_flight 1", "@in_flight 3"});
  EXPECT_FALSE(traffic_of({{"ns", &one}}, second(2)));
  EXPECT_EQ(traffic_of({{"ns", &two}}, second(14)).value().in_flight, 3);
  EXPECT_FALSE(traffic_of({{"ns", &two}}, second(15)));
}

TEST(TrafficOf, CountsErrorsAndHits) {
  const Traffic traffic =
      traffic_between({R"(@requests_total{result="ok"} 10)",
                       R"(@requests_total{result="ok"} 22 @requests_total{result="cancelled"} 2
          @requests_total{result="busy"} 6 @lookups_total{load="hit"} 9
          @lookups_total{load="disk"} 2 @lookups_total{load="fetch"} 1 @in_flight NaN)"});
  EXPECT_EQ(traffic.all, (Rates{.requests_per_second = 10, .errors_per_second = 3}));
  EXPECT_EQ(traffic.hit_rate, 0.75);
  EXPECT_EQ(traffic.in_flight, 0);
}

TEST(TrafficOf, CountsTokensIfAGatewayDoes) {
  EXPECT_FALSE(traffic_between({"@in_flight 1", "@in_flight 1"}).tokens);
  const Traffic traffic =
      traffic_between({R"(@tokens_total{kind="input"} 100 @held_requests{base_model="a"} 9)",
                       R"(@tokens_total{kind="input"} 300 @tokens_total{kind="cached"} 50
          @tokens_total{kind="output"} 8 @held_requests{base_model="a"} 1
          @held_requests{base_model="b"} 2)"});
  EXPECT_EQ(traffic.tokens, (TokenRates{100, 25, 4}));
  EXPECT_EQ(traffic.tokens.value().cached_share(), 0.25);
  EXPECT_EQ(traffic.held, 3);
}

TEST(TrafficOf, ATenantJoinsTheModelOfItsNameOnlyWithoutKeys) {
  const auto samples = sampled(
      {R"(@tenant_requests_total{tenant="idle"} 7 @tenant_requests_total{tenant="reset"} 9)",
       R"(@tenant_requests_total{tenant="idle"} 7 @tenant_requests_total{tenant="reset"} 2
          @adapter_requests_total{model="a"} 8 @tenant_requests_total{tenant="a"} 8
          @tenant_limited_total{tenant="a"} 4 @tenant_errors_total{tenant="a"} 2
          @tenant_in_flight{tenant="a"} 3 @tenant_tokens_total{kind="input",tenant="a"} 20
          @tenant_first_byte_seconds_sum{tenant="a"} 1
          @tenant_first_byte_seconds_count{tenant="a"} 2)"});
  const Traffic keyed =
      traffic_of({{"ns", &samples, true}, {"ns", &samples, true}}, second(4)).value();
  EXPECT_EQ(keyed.tenants, (std::vector<TenantTraffic>{{"ns", "a", false, {8, 2}, 4, 6, 0.5, {20}},
                                                       {"ns", "reset", false, {2}}}));
  EXPECT_FALSE(keyed.models.at(0).tokens);
  const Traffic open = traffic_of({{"ns", &samples}}, second(4)).value();
  EXPECT_EQ(open.tenants, (std::vector<TenantTraffic>{{"ns", "reset", true, {1}}}));
  EXPECT_EQ(open.models.at(0).tokens, TokenRates{10});
}

TEST(TrafficOf, KeepsTheBusiestOfManyTenants) {
  std::string text;
  for (int i = 1; i <= 10'000; ++i)
    text += fmt::format(R"(@tenant_requests_total{{tenant="t{0}"}} {0})", i);
  const Traffic traffic = traffic_between({"", text});
  EXPECT_EQ(traffic.active_tenants, 10'000);
  ASSERT_EQ(traffic.tenants.size(), kShownTenantsMax);
  EXPECT_EQ(traffic.tenants.front().name, "t10000");
}

TEST(TrafficOf, AveragesOverTheWindowOnly) {
  std::vector<std::string> texts(2, R"(@requests_total{result="ok"} 0)");
  texts.resize(7, R"(@requests_total{result="ok"} 50)");
  EXPECT_EQ(traffic_between(texts).all.requests_per_second, 5);
  texts.push_back(texts.back());
  EXPECT_EQ(traffic_between(texts).all.requests_per_second, 0);
}

TEST(TrafficOf, RestartsCountersWithTheirGateway) {
  const Traffic traffic =
      traffic_between({R"(@requests_total{result="ok"} 900 @adapter_requests_total{model="a"} 4)",
                       R"(@requests_total{result="ok"} 8 @adapter_requests_total{model="a"} 6)"});
  EXPECT_EQ(traffic.all.requests_per_second, 4);
  EXPECT_EQ(traffic.models.at(0).all.requests_per_second, 3);
}

TEST(TrafficOf, RestartsTheCounterOfAForgottenModel) {
  const Traffic traffic = traffic_between(
      {R"(@adapter_requests_total{model="a"} 70)", R"(@adapter_requests_total{model="a"} 2)"});
  EXPECT_EQ(traffic.models.at(0).all.requests_per_second, 1);
}

TEST(TrafficOf, DoesNotTakeThePastOfAModelThatBecameBusyForARate) {
  std::string hundred;
  for (int i = 0; i < 100; ++i)
    hundred += fmt::format("@adapter_requests_total{{model=\"{}\"}} 1", i);
  const std::string first = R"(@adapter_requests_total{model="new"} 5000)";
  const std::string later = R"(@adapter_requests_total{model="new"} 5004)";
  EXPECT_TRUE(traffic_between({hundred, first}).models.empty());
  EXPECT_EQ(traffic_between({hundred, first, later}).models.at(0).all.requests_per_second, 2);
  EXPECT_EQ(traffic_between({"", first}).models.at(0).all.requests_per_second, 2500);
}

TEST(TrafficOf, SumsBucketsOverGatewaysBeforeTakingQuantiles) {
  const auto buckets = [](int fast, int slow, int all) {
    return fmt::format(
        R"(@first_byte_seconds_bucket{{le="0.1"}} {} @first_byte_seconds_bucket{{le="1"}} {}
           @first_byte_seconds_bucket{{le="+Inf"}} {} @requests_total 1)",
        fast, slow, all);
  };
  const auto quick = sampled({buckets(5, 5, 5), buckets(85, 85, 85)});
  const auto slow = sampled({buckets(0, 0, 0), buckets(0, 18, 20)});
  const Traffic traffic = traffic_of({{"a", &quick}, {"b", &slow}}, second(4)).value();
  const Quantiles quantiles = traffic.all.first_token.value();
  EXPECT_DOUBLE_EQ(quantiles.p50, 0.0625);
  EXPECT_DOUBLE_EQ(quantiles.p95, 0.85);
  EXPECT_DOUBLE_EQ(quantiles.p99, 1);
  EXPECT_FALSE(traffic.duration);
}

TEST(TrafficOf, CountsNoFailedRequestAsAHit) {
  const auto samples = sampled({"", R"(
      @adapter_requests_total{model="x"} 8 @adapter_errors_total{model="x"} 8
      @adapter_misses_total{model="x"} 0)"});
  EXPECT_FALSE(traffic_of({{"ns", &samples}}, second(4)).value().models.at(0).hit_rate);
}

TEST(TrafficOf, SplitsAModelByVersionAndListsTheBusiestFirst) {
  const auto samples = sampled({"", R"(
      @adapter_requests_total{model="plain"} 2
      @version_requests_total{model="plain",version="stable"} 2
      @adapter_requests_total{model="x"} 20 @adapter_misses_total{model="x"} 4
      @version_requests_total{model="x",version="stable"} 16
      @version_first_token_seconds_bucket{model="x",version="stable",le="2"} 14
      @version_first_token_seconds_bucket{model="x",version="stable",le="+Inf"} 14
      @version_requests_total{model="x",version="canary"} 4
      @version_errors_total{model="x",version="canary"} 2
      @version_first_token_seconds_bucket{model="x",version="canary",le="2"} 2
      @version_first_token_seconds_bucket{model="x",version="canary",le="+Inf"} 2)"});
  const Traffic traffic = traffic_of({{"ns", &samples}, {"ns", &samples}}, second(4)).value();
  ASSERT_EQ(traffic.models.size(), 2);
  const ModelTraffic& x = traffic.models[0];
  EXPECT_EQ(x.all.requests_per_second, 20);
  EXPECT_EQ(x.hit_rate, 0.75);  // Of 16 answers: two requests failed and two still wait.
  EXPECT_EQ(x.stable.requests_per_second, 16);
  EXPECT_EQ(x.stable.errors_per_second, 0);
  EXPECT_EQ(x.canary.value().errors_per_second, 2);
  EXPECT_EQ(x.canary->first_token.value().p50, 1);
  EXPECT_EQ(traffic.models[1].stable.requests_per_second, 2);
  EXPECT_FALSE(traffic.models[1].canary);
}

}  // namespace

}  // namespace dynamod::view
