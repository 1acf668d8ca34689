// A request's ID and times, in its response, in the log and in its spans.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;
using telemetry::Span;

class ExplainedRequest : public GatewayTest {
 protected:
  ExplainedRequest() {
    add_worker();
    declare("a");
  }

  static http::Request stream(http::Headers headers = {}) {
    http::Request request = post(R"({"model":"a","stream":true,"prompt":"a secret prompt"})");
    request.headers = std::move(headers);
    return request;
  }

  // It took 3 s, and then 10 ms for each of two events.
  static Reply cold_answer() {
    Reply reply = events({"data: {}\n\n", "data: [DONE]\n\n"}, ScriptedBody::End::kClean);
    reply.headers.add("x-dynamod-waits", R"({"download":2000000,"load":300000,"queue":500000})");
    reply.delay = 3s;
    return reply;
  }

  void trace(double share) {
    options_.traces = {.endpoint = parse_url("http://collector").value(), .sampled_share = share};
  }

  std::vector<Span> spans() { return gateway_->shared().tracer.take(100).spans; }
};

TEST_F(ExplainedRequest, HasTheClientsIdOnlyIfItIsValid) {
  options_.access_log = true;
  start();
  EXPECT_EQ(send(stream({{"X-Request-Id", "ticket-4711"}})).headers.get("x-request-id"),
            "ticket-4711");
  EXPECT_THAT(logged(), HasSubstr(" request_id=ticket-4711 "));
  std::set<std::string> own;
  for (const std::string& id : {std::string(), std::string("a b"), std::string(129, 'x')})
    own.insert(send(stream({{"x-request-id", id}})).headers.get("x-request-id"));
  own.insert(send(chat("unknown")).headers.get("x-request-id"));
  EXPECT_THAT(own, ::testing::AllOf(::testing::SizeIs(4),
                                    ::testing::Each(::testing::MatchesRegex("[0-9a-f]{32}"))));
}

TEST_F(ExplainedRequest, SplitsItsTimeIntoPhasesThatAddUp) {
  options_.access_log = true;
  add_worker();
  agents_[0].usual = agents_[1].usual = {.status = 500, .delay = 1s};
  start();
  ClientCall& call = begin(stream());
  loop.run_for(500ms);
  agents_[0].usual = agents_[1].usual = cold_answer();
  finish(call);
  EXPECT_EQ(call.headers.get("server-timing"),
            "attempts;dur=1000.0, download;dur=2000.0, load;dur=300.0, queue;dur=500.0, "
            "first_token;dur=210.0, total;dur=4010.0");
  EXPECT_FALSE(call.headers.find("x-dynamod-waits"));
  EXPECT_THAT(logged(), HasSubstr("duration_ms=4030.0"));
  EXPECT_THAT(logged(), HasSubstr("attempts_ms=1000.0 download_ms=2000.0 load_ms=300.0 "
                                  "queue_ms=500.0 first_token_ms=210.0 generation_ms=20.0"));
}

TEST_F(ExplainedRequest, IsLoggedWithoutTheAccessLogIfItHasWaitedLong) {
  start();
  agents_[0].usual.delay = 1min;  // of an answer that is generated whole
  EXPECT_EQ(send(chat("a")).headers.get("server-timing"),
            "generation;dur=60000.0, total;dur=60000.0");
  EXPECT_THAT(logged(), Not(HasSubstr("request_id")));
  lines.clear();
  agents_[0].usual.delay = 6s;
  for (int count = 0; count < 30; ++count) begin(stream());
  loop.run_for(7s);
  EXPECT_EQ(
      std::ranges::count_if(lines, [](const auto& line) { return line.contains("Slow request"); }),
      10);
}

TEST_F(ExplainedRequest, HasASpanForEachAttemptBelowTheClients) {
  trace(1);
  add_worker();
  agents_[0].usual = agents_[1].usual = {.status = 500, .delay = 1s};
  start();
  const telemetry::TraceContext client{{1, 2}, 3, true};
  ClientCall& call = begin(stream({{"traceparent", client.header()}}));
  loop.run_for(500ms);
  agents_[0].usual = agents_[1].usual = cold_answer();
  finish(call);
  const std::vector<Span> all = spans();
  ASSERT_EQ(all.size(), 3);
  const Span& request = all[2];
  EXPECT_EQ(request.name, "POST /v1/chat/completions");
  EXPECT_EQ(request.parent, client.span);
  EXPECT_EQ(request.end - request.start, 4030ms);
  EXPECT_THAT(request.attributes,
              ::testing::IsSupersetOf(telemetry::Attributes{{"gen_ai.request.model", "a"},
                                                            {"dynamod.download_ms", 2000.0}}));
  EXPECT_TRUE(all[0].has_failed && !all[1].has_failed && !request.has_failed);
  std::set<std::string> parents;
  for (const ScriptedAgent& agent : agents_)
    parents.insert(agent.seen.at(0).headers.get("traceparent"));
  EXPECT_EQ(parents, (std::set{all[0].context.header(), all[1].context.header()}));
  for (const Span& attempt : {all[0], all[1]}) {
    EXPECT_EQ(attempt.parent, request.context.span);
    EXPECT_EQ(attempt.context.trace, client.trace);
  }
}

TEST_F(ExplainedRequest, KeepsAClientsTraceStateOnlyInTheClientsTrace) {
  trace(1);
  start();
  const std::string parent = telemetry::TraceContext{{1, 2}, 3, true}.header();
  for (const auto& [header, state] : {std::pair(parent, "a=1"), std::pair(parent + "x", "")}) {
    EXPECT_EQ(send(stream({{"traceparent", header}, {"tracestate", "a=1"}})).status, 200);
    EXPECT_EQ(agents_[0].seen.back().headers.get("tracestate"), state);
    const std::vector<Span> all = spans();
    ASSERT_EQ(all.size(), 2);
    for (const Span& span : all) EXPECT_EQ(span.context.state, state);
  }
}

TEST_F(ExplainedRequest, TellsTheAgentThatItIsNotSampled) {
  trace(0);
  start();
  EXPECT_EQ(send(stream()).status, 200);
  EXPECT_THAT(agents_[0].seen.at(0).headers.get("traceparent"), ::testing::EndsWith("-00"));
  EXPECT_TRUE(spans().empty());
}

TEST_F(ExplainedRequest, PassesAClientsTraceThroughWhileTracesAreOff) {
  start();
  EXPECT_EQ(send(stream({{"traceparent", "any"}})).status, 200);
  EXPECT_EQ(agents_[0].seen.at(0).headers.get("traceparent"), "any");
  EXPECT_TRUE(spans().empty());
}

}  // namespace
}  // namespace dynamod::gateway
