// The dashboard's guard and routes against a scripted cluster, in virtual time.
#include "ui/dashboard/dashboard.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "kinds/model/source_history.h"
#include "ui/dashboard/guard.h"
#include "ui/view/cluster_fixture.h"
#include "ui/web/assets.h"

namespace dynamod::dashboard {

namespace {

using namespace std::chrono_literals;

constexpr const char* kChatPath = "g/v1/chat/completions";
constexpr const char* kFirstPiece = "data: {\"choices\":[{\"delta\":{\"content\":\"<b>\"}}]}\n\n";

// Sends one piece of an answer, and then nothing.
class EndlessAnswer final : public http::Body {
 public:
  EndlessAnswer(Clock& clock, int& open) : clock_(clock), open_(open) { ++open_; }

  ~EndlessAnswer() override { --open_; }

  Async<std::optional<std::string>> next() override {
    if (std::exchange(has_begun_, true)) co_await clock_.sleep_for(1h);
    co_return kFirstPiece;
  }

 private:
  Clock& clock_;
  int& open_;
  bool has_begun_ = false;
};

class DashboardRoutes : public view::ObservedCluster {
 protected:
  DashboardRoutes() {
    api.serve({"apps", "v1", "controllerrevisions", "ControllerRevision"});
    put_worker("w0");
    put_gateway("g");
    put_model("a", decode_json(R"({"canary":{"weight":10},"readyEndpoints":1,
        "endpoints":[{"podName":"w0","ready":true,"digest":"sha256:1"}],
        "conditions":[{"type":"Ready","status":"True","reason":"EndpointsDiscovered"}]})")
                       .value());
    loop.run_for(1s);
  }

  ~DashboardRoutes() override { loop.await(dashboard.stop()); }

  http::Response call(const std::string& method, const std::string& target,
                      const std::string& body = "") {
    http::Request request{method, target, headers, http::text_body(body)};
    return loop.await(dashboard.handle(std::move(request))).value();
  }

  http::Response ask(const std::string& target, const std::string& more = R"("prompt":"Hi")") {
    return call("POST", "/api/ask",
                fmt::format(R"({{"namespace":"ns","name":"a","target":"{}",{}}})", target, more));
  }

  std::string text_of(http::Response response) {
    return loop.await(http::read_all(std::move(response.body), SIZE_MAX)).value();
  }

  json::value next_line(const http::Response& response) {
    return decode_json(loop.await(response.body->next()).value().value()).value();
  }

  static std::string at(const json::value& document, std::string_view path) {
    const json::value* found = find_json(document, path);
    return found == nullptr ? "absent" : encode_json(*found);
  }

  http::Headers headers{{"Host", "127.0.0.1:7000"}, {"Authorization", "Bearer right"}};
  int open_answers = 0;
  Dashboard dashboard{services, observer, {7000, "right", "key", "https://api", "ns", "1.0"}};
};

TEST(DashboardGuard, AcceptsOnlyItsOwnHostAndOrigin) {
  const auto accepts = [](const http::Headers& headers, std::uint16_t port = 7000) {
    return check_origin(headers, port).has_value();
  };
  EXPECT_TRUE(accepts({{"Host", "127.0.0.1:7000"}}));
  EXPECT_TRUE(accepts({{"host", "LOCALHOST:7000"}, {"Origin", "http://localhost:7000"}}));
  EXPECT_TRUE(accepts({{"Host", "localhost"}}, 80));
  EXPECT_FALSE(accepts({}));
  EXPECT_FALSE(accepts({{"Host", "localhost:7000"}, {"Host", "site.example"}}));
  for (const char* host : {"", "localhost", "127.0.0.1:70000", "site.example:7000",
                           "localhost.site.example:7000", "127.0.0.1:7000.site.example"})
    EXPECT_FALSE(accepts({{"Host", host}})) << host;
  for (const char* origin : {"", "null", "http://site.example", "http://localhost:7001",
                             "https://localhost:7000", "http://127.0.0.1:7000"})
    EXPECT_FALSE(accepts({{"Host", "localhost:7000"}, {"Origin", origin}})) << origin;
}

TEST(DashboardGuard, MakesLongFreshTokens) {
  EXPECT_EQ(make_token().value().size(), 64);
  EXPECT_NE(make_token(), make_token());
  EXPECT_FALSE(check_token({{"Authorization", "Bearer "}}, ""));
}

TEST_F(DashboardRoutes, NeedTheTokenInItsHeader) {
  headers.set("Cookie", "token=right");
  for (const char* given : {"", "right", "Bearer ", "Bearer righ", "Bearer right1"}) {
    headers.set("Authorization", given);
    for (const std::string path :
         {"/api/stream", "/api/models/ns/a", "/api/ask", "/api/urls", "/api/other"})
      EXPECT_EQ(call("GET", path + "?token=right").status, 401) << given << path;
    EXPECT_EQ(ask("base").status, 401);
  }
  EXPECT_EQ(call("GET", "/").status, ui::web_assets().empty() ? 404 : 200);
  loop.run_for(1s);
  EXPECT_EQ(pods.calls, 0);
}

TEST_F(DashboardRoutes, RefuseOtherSitesAndWritesWithSecurityHeaders) {
  EXPECT_EQ(call("DELETE", "/api/models/ns/a").status, 405);
  EXPECT_EQ(call("OPTIONS", "/api/ask").status, 405);
  EXPECT_EQ(call("GET", "/../api/stream").status, 404);
  EXPECT_EQ(call("GET", "/api/models/ns/b").status, 404);
  EXPECT_EQ(call("GET", "/api/models/ns/%zz").status, 400);
  headers.set("Origin", "http://site.example");
  for (const char* path : {"/", "/api/stream"}) {
    const http::Response response = call("GET", path);
    EXPECT_EQ(response.status, 403);
    EXPECT_TRUE(response.headers.get("Content-Security-Policy").contains("frame-ancestors 'none'"));
    EXPECT_EQ(response.headers.get("X-Content-Type-Options"), "nosniff");
  }
}

TEST_F(DashboardRoutes, StreamASnapshotAndThenOnlyChanges) {
  const http::Response stream = call("GET", "/api/stream");
  const json::value first = next_line(stream);
  EXPECT_EQ(at(first, "scope.server"), R"("https://api")");
  EXPECT_EQ(at(first, "connection.state"), R"("Connected")");
  EXPECT_EQ(at(first, "workers[0].id"), "1");
  EXPECT_EQ(at(first, "models[0].copies"), "[1]");
  EXPECT_EQ(at(first, "traffic"), "null");

  put_worker("v0");
  put_model("b", decode_json(R"({"endpoints":[{"podName":"v0","reason":"NoEffect"}]})").value());
  const json::value added = next_line(stream);
  EXPECT_EQ(at(added, "models[0].copies"),
            R"([{"state":"Failed","role":"Kept","reason":"NoEffect","worker":2}])");
  for (const char* unchanged : {"scope", "connection", "gateways", "workers[1]", "models[1]"})
    EXPECT_EQ(at(added, unchanged), "absent") << unchanged;

  api.remove("pods", "ns", "w0");
  api.remove("dynamomodels", "ns", "b");
  const json::value removed = next_line(stream);
  EXPECT_EQ(at(removed, "removedWorkers"), "[1]");
  EXPECT_EQ(at(removed, "removedModels"), R"([["ns","b"]])");
  EXPECT_EQ(at(removed, "models[0].copies"), "[]");
}

TEST_F(DashboardRoutes, GiveASlowReaderOnlyTheLatestState) {
  const http::Response stream = call("GET", "/api/stream");
  (void)next_line(stream);
  for (int i = 1; i <= 20; ++i) {
    put_model("a", {{"totalEndpoints", i}});
    loop.run_for(1s);
  }
  EXPECT_EQ(at(next_line(stream), "models[0].totalEndpoints"), "20");
  EXPECT_EQ(at(next_line(stream), "models"), "absent");
}

TEST_F(DashboardRoutes, StreamAnAdaptersRankWarningsAndSourceWithoutItsSecret) {
  put_model("a", decode_json(R"({"adapter":{"rank":8,
      "warnings":[{"reason":"IgnoredSetting","message":"it ignores x"}]}})")
                     .value());
  loop.run_for(1s);
  const json::value first = next_line(call("GET", "/api/stream"));
  EXPECT_EQ(at(first, "models[0].rank"), "8");
  EXPECT_EQ(at(first, "models[0].warnings"), R"(["it ignores x"])");
  EXPECT_TRUE(string_at(first, "models[0].source").starts_with("https://host/a"));
  EXPECT_FALSE(encode_json(first).contains("secret"));
}

TEST_F(DashboardRoutes, GiveTheClientsUrlOrWhyThereIsNone) {
  const auto urls = [this] { return decode_json(text_of(call("GET", "/api/urls"))).value(); };
  const json::value served = urls().as_array().at(0);
  EXPECT_EQ(string_at(served, "base"), "base");
  EXPECT_TRUE(string_at(served, "url").ends_with(":8000/v1")) << encode_json(served);

  api.remove("pods", "ns", "g");
  const json::value unserved = urls().as_array().at(0);
  EXPECT_EQ(at(unserved, "url"), "absent");
  EXPECT_TRUE(string_at(unserved, "problem").contains("no frontend")) << encode_json(unserved);

  api.remove("pods", "ns", "w0");
  loop.run_for(1s);
  EXPECT_EQ(encode_json(urls()), "[]");
}

TEST_F(DashboardRoutes, LimitStreams) {
  std::vector<http::Response> streams;
  for (std::size_t i = 0; i < kStreamsMax; ++i) streams.push_back(call("GET", "/api/stream"));
  EXPECT_EQ(call("GET", "/api/stream").status, 429);
  streams.pop_back();
  EXPECT_EQ(call("GET", "/api/stream").status, 200);
}

TEST_F(DashboardRoutes, DescribeAModelWithoutItsSecrets) {
  const std::string uid = observer.find_model({"ns", "a"})->metadata.uid;
  const char* uri = "https://me:secret@host/old";
  for (const int number : {1, 2}) {
    const std::string name = std::to_string(number);
    api.put({{"apiVersion", "apps/v1"},
             {"kind", "ControllerRevision"},
             {"metadata",
              {{"namespace", "ns"}, {"name", name}, {"labels", {{kinds::kModelUidLabel, uid}}}}},
             {"revision", number},
             {"data", {{"source", {{"uri", uri + name}}}, {"served", true}}}});
    api.put({{"apiVersion", "events.k8s.io/v1"},
             {"kind", "Event"},
             {"metadata", {{"namespace", "ns"}, {"name", name}}},
             {"eventTime", "2026-01-01T00:00:0" + name + ".000000Z"},
             {"regarding", {{"uid", uid}}},
             {"note", name + " " + uri}});
  }
  const std::string text = text_of(call("GET", "/api/models/ns/a"));
  EXPECT_FALSE(text.contains("secret")) << text;
  const json::value details = decode_json(text).value();
  EXPECT_EQ(string_at(details, "digest"), "sha256:1");
  EXPECT_EQ(string_at(details, "conditions[0].summary"), "The model is ready.");
  EXPECT_EQ(string_at(details, "copies[0].worker"), "w0");
  EXPECT_EQ(string_at(details, "events[0].message"), "2 https://***@host/old");
  EXPECT_EQ(at(details, "history[0].revision"), "2");

  EXPECT_EQ(text_of(call("GET", "/api/models/ns/a")), text);
  EXPECT_EQ(api.count("list events"), 1);

  loop.run_for(10s);
  api.add_fault({.resource = "events", .status = 403});
  const json::value partial = decode_json(text_of(call("GET", "/api/models/ns/a"))).value();
  EXPECT_EQ(string_at(partial, "eventsProblem"),
            "The permission to list events.events.k8s.io is needed.");
  EXPECT_EQ(at(partial, "history[1].revision"), "1");
}

TEST_F(DashboardRoutes, AskTheBaseTheAdapterOrItsCanary) {
  std::vector<std::string> seen;
  pods.answers[kChatPath] = [&seen](http::Request& request) {
    const std::string version = request.headers.get("x-dynamod-version");
    seen.push_back(version + " " + request.headers.get("Authorization"));
    http::Response response = http::text_response(
        200, std::string(kFirstPiece) + "data: [DONE]\n\n", "text/event-stream");
    response.headers.set("x-dynamod-version", version);
    response.headers.set("x-dynamod-load", "hit");
    return response;
  };
  for (const char* target : {"base", "stable", "canary"})
    EXPECT_EQ(text_of(ask(target)), "{\"text\":\"<b>\"}\n{\"done\":{\"load\":\"hit\"}}\n");
  EXPECT_EQ(seen,
            (std::vector<std::string>{" Bearer key", "stable Bearer key", "canary Bearer key"}));

  pods.answers[kChatPath] = [](http::Request& /*request*/) { return http::text_response(401, ""); };
  EXPECT_TRUE(string_at(next_line(ask("stable")), "error").contains("DYNAMOD_API_KEY"));
}

TEST_F(DashboardRoutes, RefuseBadQuestions) {
  const std::string too_long(kPromptBytesMax + 1, 'x');
  EXPECT_EQ(ask("base", fmt::format(R"("prompt":"{}")", too_long)).status, 413);
  EXPECT_EQ(call("POST", "/api/ask", std::string(kRequestBytesMax + 1, ' ')).status, 413);
  EXPECT_EQ(call("POST", "/api/ask", "[").status, 400);
  EXPECT_EQ(ask("other").status, 400);
  for (const char* more : {R"("prompt":"")", R"("prompt":1)", R"("prompt":"x","maxTokens":0)",
                           R"("prompt":"x","maxTokens":1e99)", R"("prompt":"x","temperature":"1")"})
    EXPECT_EQ(ask("base", more).status, 400) << more;
  put_model("a", {{"canary", nullptr}});
  loop.run_for(1s);
  EXPECT_EQ(text_of(ask("canary")), R"({"error":"a has no canary."})");
  EXPECT_EQ(pods.calls, 0);
}

TEST_F(DashboardRoutes, LimitAnswersAndCancelThoseOfAClosedPage) {
  pods.answers[kChatPath] = [this](http::Request& /*request*/) {
    return http::Response{.headers = {{"Content-Type", "text/event-stream"}},
                          .body = std::make_unique<EndlessAnswer>(loop, open_answers)};
  };
  std::vector<http::Response> answers;
  for (std::size_t i = 0; i < kAnswersMax; ++i) {
    answers.push_back(ask("base"));
    EXPECT_EQ(string_at(next_line(answers.back()), "text"), "<b>");
  }
  EXPECT_EQ(ask("base").status, 429);
  EXPECT_EQ(open_answers, kAnswersMax);
  answers.clear();
  loop.run_for(1s);
  EXPECT_EQ(open_answers, 0);
  EXPECT_EQ(ask("base").status, 200);
}

}  // namespace

}  // namespace dynamod::dashboard
