// What clients see of a model with a canary: the choice, the fallback, and the metrics by version.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

// The model "a" is kept on the only worker, which also has its canary.
class GatewayCanaryTest : public GatewayTest {
 protected:
  GatewayCanaryTest() : worker_(add_worker()) {
    set_canary(100);
    worker_.state.copies = {copy_of("a"), canary_copy()};
  }

  static json::value accepted(const std::string& source) {
    return {{"modelName", "a"}, {"sourceHash", sha256_hex(uri_of(source))}, {"revision", "r2"}};
  }

  static json::object source(const std::string& name) { return {{"uri", uri_of(name)}}; }

  static json::value canary_patch(int weight) {
    json::object spec;
    spec["placement"] = nullptr;
    spec["canary"] = json::object{{"source", source("v2")}, {"weight", 7}};
    json::object status;
    status["canary"] = json::object{{"accepted", accepted("v2")}, {"weight", weight}};
    return json::object{{"spec", spec}, {"status", status}};
  }

  // A null in `patch` removes the member.
  void change(json::value patch) {
    declare("a", patch);
    const json::value identity = parsed(R"({"apiVersion":"nvidia.com/v1alpha1",
        "kind":"DynamoModel","metadata":{"namespace":"ns","name":"a"}})");
    for (const auto& [key, value] : identity.get_object()) patch.as_object()[key] = value;
    api.put(std::move(patch));
    propagate();
  }

  void set_canary(int weight) { change(canary_patch(weight)); }

  [[nodiscard]] placement::Copy canary_copy() const {
    return {.version = {copy_of("a").version.uid, sha256_hex(uri_of("v2")), "r2"},
            .name = "a",
            .is_canary = true};
  }

  static http::Request with_header(std::string name, std::string value,
                                   const std::string& model = "a") {
    http::Request request = chat(model);
    request.headers.add(std::move(name), std::move(value));
    return request;
  }

  static http::Request forcing(std::string version, const std::string& model = "a") {
    return with_header("x-dynamod-version", std::move(version), model);
  }

  // The status and the version of the answer.
  std::string outcome(http::Request request) {
    const ClientCall& call = send(std::move(request));
    return fmt::format("{} {}", call.status, call.headers.get("x-dynamod-version"));
  }

  [[nodiscard]] std::string last_sent(std::string_view header) const {
    return percent_decode(worker_.seen.back().headers.get(header)).value();
  }

  // Requests, errors, and observed times to the first token.
  std::string counts(std::string_view version) {
    const std::string text = scrape();
    std::string values;
    for (const char* name : {"requests_total", "errors_total", "first_token_seconds_count"}) {
      const std::string series =
          fmt::format(R"(dynamod_gateway_version_{}{{model="a",version="{}"}})", name, version);
      const std::size_t found = text.find(series);
      if (found == std::string::npos) return "none";
      const std::size_t start = found + series.size();
      values += text.substr(start, text.find('\n', start) - start);
    }
    return values.substr(1);
  }

  ScriptedAgent& worker_;
};

TEST_F(GatewayCanaryTest, ACanaryMayBeLoadedOnDemandUnderAnyPolicy) {
  worker_.state.copies.pop_back();
  start();
  EXPECT_EQ(outcome(chat("a")), "200 canary");
  EXPECT_EQ(last_sent("x-dynamod-uri"), uri_of("v2"));
  EXPECT_EQ(last_sent("x-dynamod-revision"), "r2");
  EXPECT_EQ(last_sent("x-dynamod-version"), "canary");
  EXPECT_EQ(last_sent("x-dynamod-hold-ms"), "15000");
  EXPECT_EQ(outcome(forcing("stable")), "200 stable");
  EXPECT_EQ(last_sent("x-dynamod-source"), sha256_hex(uri_of("a")));
  EXPECT_EQ(last_sent("x-dynamod-uri"), "");
  EXPECT_EQ(outcome(chat("base")), "200 ");
}

TEST_F(GatewayCanaryTest, EachVersionHasItsOwnTerms) {
  json::value patch = canary_patch(100);
  patch.at("status").as_object()["accepted"] = json::object{{"secretName", "old"}};
  change(patch);
  start();
  EXPECT_EQ(outcome(chat("a")), "200 canary");
  EXPECT_EQ(last_sent("x-dynamod-terms"), "");
  json::object& version = patch.at("status").at("canary").at("accepted").as_object();
  version["secretName"] = "new";
  version["loadsDenied"] = true;
  change(patch);
  EXPECT_EQ(outcome(chat("a")), "200 canary");
  EXPECT_THAT(last_sent("x-dynamod-terms"), HasSubstr("new"));
  EXPECT_EQ(last_sent("x-dynamod-uri"), "");
}

TEST_F(GatewayCanaryTest, TheSessionHeaderComesBeforeTheUserAndBothAreSticky) {
  set_canary(50);
  start();
  int canaries = 0;
  for (int index = 0; index < 40; ++index) {
    const std::string id = std::to_string(index);
    const bool is_canary =
        choose_version(copy_of("a").version.uid, 50, id, 0) == VersionChoice::kCanary;
    const std::string expected = is_canary ? "200 canary" : "200 stable";
    if (is_canary) ++canaries;
    EXPECT_EQ(outcome(post(R"({"model":"a","user":")" + id + "\"}")), expected);
    http::Request both = post(R"({"model":"a","user":"ignored"})");
    both.headers.add("X-Session-Id", id);
    EXPECT_EQ(outcome(std::move(both)), expected);
  }
  EXPECT_EQ(counts("canary"), fmt::format("{0} 0 {0}", 2 * canaries));
  EXPECT_EQ(counts("stable"), fmt::format("{0} 0 {0}", 80 - 2 * canaries));
}

TEST_F(GatewayCanaryTest, ACodingAgentsSessionKeepsItsVersionInEveryForm) {
  set_canary(50);
  start();
  for (int index = 0; index < 10; ++index) {
    const std::string id = std::to_string(index);
    const bool is_canary =
        choose_version(copy_of("a").version.uid, 50, id, 0) == VersionChoice::kCanary;
    const std::string expected = is_canary ? "200 canary" : "200 stable";
    http::Request with_header = chat("a");
    with_header.headers.add("x-claude-code-session-id", id);
    EXPECT_EQ(outcome(std::move(with_header)), expected);
    for (const char* members : {R"("metadata":{"user_id":"u_session_{}"})",
                                R"("prompt_cache_key":"other","user":"{}")"}) {
      std::string body = std::string(R"({"model":"a",)") + members + "}";
      EXPECT_EQ(outcome(post(body.replace(body.find("{}"), 2, id))), expected);
    }
  }
}

TEST_F(GatewayCanaryTest, RequestsWithoutASessionAreSharedByTheWeightInTheStatus) {
  set_canary(25);
  start();
  int canaries = 0;
  for (int count = 0; count < 400; ++count) {
    if (outcome(chat("a")) == "200 canary") ++canaries;
  }
  EXPECT_NEAR(canaries, 100, 40);
  set_canary(0);
  EXPECT_EQ(outcome(chat("a")), "200 stable");
  EXPECT_EQ(outcome(forcing("canary")), "200 canary");
}

TEST_F(GatewayCanaryTest, AVersionThatDoesNotExistIsAnError) {
  json::value unaccepted = canary_patch(0);
  unaccepted.at("status").at("canary").as_object()["accepted"] = nullptr;
  change(unaccepted);
  start();
  const ClientCall& bad = send(forcing("v2"));
  EXPECT_EQ(bad.status, 400);
  EXPECT_THAT(bad.error("message"), HasSubstr("is `v2`. Send `stable` or `canary`"));
  EXPECT_EQ(send(forcing("\xff")).error("code"), "invalid_version");
  const ClientCall& missing = send(forcing("canary"));
  EXPECT_EQ(missing.status, 404);
  EXPECT_EQ(missing.error("code"), "canary_not_found");
  EXPECT_THAT(missing.error("message"), HasSubstr("kubectl describe dynamomodel a"));
  EXPECT_THAT(send(forcing("canary", "base")).error("message"), HasSubstr("is a base model"));
  EXPECT_TRUE(worker_.seen.empty());
  EXPECT_EQ(counts("stable"), "0 0 0");
  EXPECT_EQ(counts("canary"), "none");
}

TEST_F(GatewayCanaryTest, TheAgentIsNotToldOfACanaryThatARequiredDigestOverrules) {
  start();
  http::Request request = forcing("canary");
  request.headers.add("x-dynamod-require-digest", "sha256:" + std::string(64, '1'));
  (void)send(std::move(request));
  ASSERT_FALSE(worker_.seen.empty());
  EXPECT_EQ(last_sent("x-dynamod-source"), sha256_hex(uri_of("a")));
  EXPECT_EQ(last_sent("x-dynamod-version"), "");
}

TEST_F(GatewayCanaryTest, TheStableVersionAnswersIfTheCanaryCannot) {
  start();
  for (const Reply& reply : {refusal(502, "failed"), refusal(503, "loading"), refusal(429, "busy"),
                             refusal(503, "elsewhere"), Reply{.end = ScriptedBody::End::kBreak}}) {
    worker_.replies = {reply};
    const ClientCall& call = send(chat("a"));
    EXPECT_EQ(call.status, 200);
    EXPECT_EQ(call.took, Duration::zero());
    EXPECT_EQ(call.headers.get("x-dynamod-version"), "stable");
    EXPECT_EQ(last_sent("x-dynamod-source"), sha256_hex(uri_of("a")));
    EXPECT_EQ(last_sent("x-dynamod-version"), "");
  }
  EXPECT_EQ(counts("canary"), "5 5 0");
  EXPECT_EQ(counts("stable"), "5 0 5");
  EXPECT_THAT(scrape(), HasSubstr(R"(adapter_errors_total{model="a"} 0)"));
}

TEST_F(GatewayCanaryTest, TheTimeLostOnTheCanaryIsNotTheStableVersions) {
  start();
  Reply slow = refusal(503, "loading");
  slow.delay = seconds(15);
  worker_.replies = {slow, events({"data: 1\n\n", "data: 2\n\n"}, ScriptedBody::End::kClean)};
  EXPECT_EQ(outcome(chat("a")), "200 stable");
  EXPECT_EQ(last_sent("x-dynamod-hold-ms"), "15000");
  EXPECT_THAT(scrape(), HasSubstr("seconds_sum{model=\"a\",version=\"stable\"} 0.01\n"));
}

TEST_F(GatewayCanaryTest, ACanaryThatOnlyKeepsItsVersionIsNotFound) {
  json::value patch = canary_patch(0);
  patch.at("status").as_object()["conditions"] =
      parsed(R"([{"type":"CanaryReady","status":"False","reason":"SourceChanged"}])");
  change(std::move(patch));
  start();
  EXPECT_EQ(send(forcing("canary")).error("code"), "canary_not_found");
  EXPECT_EQ(send(chat("a")).status, 200);
}

TEST_F(GatewayCanaryTest, ForcedRequestsAndTheEnginesErrorsDoNotFallBack) {
  start();
  worker_.replies = {
      refusal(502, "failed"), {.status = 500}, events({"data: 1\n\n"}, ScriptedBody::End::kBreak)};
  EXPECT_EQ(outcome(forcing("canary")), "502 canary");
  EXPECT_EQ(outcome(chat("a")), "500 canary");
  EXPECT_TRUE(send(chat("a")).is_cut);
  EXPECT_EQ(counts("canary"), "3 3 1");
  EXPECT_EQ(counts("stable"), "0 0 0");
}

TEST_F(GatewayCanaryTest, AnEnginesErrorFallsBackIfNoOtherWorkerCanLoadTheCanary) {
  ScriptedAgent& other = add_worker();
  other.state.copies = {copy_of("a")};
  start();
  worker_.usual = {.status = 500};
  other.replies = {refusal(502, "failed")};
  EXPECT_EQ(outcome(chat("a")), "200 stable");
  EXPECT_EQ(counts("canary"), "1 1 0");
}

TEST_F(GatewayCanaryTest, AnOverloadRefusesTheCanaryLikeTheStableVersion) {
  start();
  Reply overloaded = refusal(429, "busy");
  overloaded.headers.add("x-dynamod-cause", "overloaded");
  worker_.replies = {overloaded, overloaded};
  EXPECT_EQ(outcome(chat("a")), "429 canary");
  EXPECT_EQ(outcome(forcing("stable")), "429 stable");
  EXPECT_EQ(counts("canary"), counts("stable"));
}

TEST_F(GatewayCanaryTest, AnAbortTakesEffectWithoutTheOperator) {
  start();
  Reply late = refusal(503, "elsewhere");
  late.delay = seconds(1);
  worker_.replies = {late};
  ClientCall& forced = begin(forcing("canary"));
  json::value aborted = canary_patch(100);
  aborted.at("spec").as_object()["canary"] = nullptr;
  change(aborted);
  EXPECT_EQ(outcome(chat("a")), "200 stable");
  EXPECT_EQ(finish(forced).error("code"), "canary_not_found");
}

TEST_F(GatewayCanaryTest, TheSpecNamesAPinnedCanaryByItsDigestToo) {
  worker_.state.copies[1].version.source = sha256_hex(uri_of("a"));
  worker_.state.copies[1].version.digest = "sha256:2";
  start();
  const auto outcome_with = [this](const char* stable, const char* canary) {
    json::value patch = canary_patch(100);
    json::value& version = patch.at("status").at("canary").at("accepted") = accepted("a");
    version.as_object()["digest"] = "sha256:2";
    json::object& spec = patch.at("spec").as_object();
    spec["source"] = json::object{{"uri", uri_of("a")}, {"digest", stable}};
    spec["canary"].at("source") = json::object{{"uri", uri_of("a")}, {"digest", canary}};
    if (std::string_view(canary).empty()) spec["canary"] = nullptr;
    change(patch);
    return outcome(chat("a"));
  };
  EXPECT_EQ(outcome_with("sha256:1", "sha256:2"), "200 canary");
  EXPECT_EQ(outcome_with("sha256:1", ""), "200 stable") << "aborted";
  EXPECT_EQ(outcome_with("sha256:1", "sha256:3"), "200 stable") << "replaced";
  EXPECT_EQ(outcome_with("sha256:2", ""), "200 canary") << "promoted";
}

TEST_F(GatewayCanaryTest, AnOnDemandModelKeepsItsUrisThroughPromotionAndAFailedUpdate) {
  json::value patch = canary_patch(50);
  json::object& spec = patch.at("spec").as_object();
  spec.erase("placement");
  change(patch);
  start();
  spec["canary"] = nullptr;
  spec["source"] = source("v2");
  change(patch);
  EXPECT_EQ(outcome(forcing("canary")), "200 canary");
  EXPECT_EQ(last_sent("x-dynamod-uri"), uri_of("v2"));
  EXPECT_EQ(outcome(forcing("stable")), "200 stable");
  EXPECT_EQ(last_sent("x-dynamod-uri"), uri_of("a"));

  json::object& status = patch.at("status").as_object();
  status["accepted"] = accepted("v2");
  status["canary"] = nullptr;
  change(patch);
  spec["source"] = source("broken");
  status["conditions"] = parsed(R"([{"type":"Ready","status":"False","reason":"SourceNotFound"}])");
  change(patch);
  worker_.state.copies[1].state = placement::CopyState::kGone;
  propagate();
  EXPECT_EQ(outcome(chat("a")), "200 stable");
  EXPECT_EQ(last_sent("x-dynamod-uri"), uri_of("v2"));
}

TEST_F(GatewayCanaryTest, AStableVersionWithoutARevisionAvoidsCanaryCopiesOfItsUri) {
  change(parsed(R"({"spec":{"placement":null,"canary":null},
                    "status":{"accepted":{"revision":null}}})"));
  worker_.state.requests = 5;
  placement::Copy aborted = copy_of("a");
  aborted.is_canary = true;
  ScriptedAgent& idle = add_worker();
  idle.state.copies = {aborted};
  start();
  EXPECT_EQ(send(chat("a")).worker(), "w0");
  EXPECT_TRUE(idle.seen.empty());
}

TEST_F(GatewayCanaryTest, InFrontOfDynamoItIsNeverUsed) {
  ScriptedAgent& frontend = agents_.emplace_back(loop);
  net.listen("frontend:8000", frontend);
  options_.frontend = parse_url("http://frontend:8000").value();
  worker_.state.copies.pop_back();
  start();
  EXPECT_EQ(outcome(chat("a")), "200 stable");
  EXPECT_THAT(send(forcing("canary")).error("message"), HasSubstr("Dynamo's frontend"));
  EXPECT_EQ(frontend.seen.size(), 1U);
  EXPECT_TRUE(worker_.seen.empty());
}

}  // namespace
}  // namespace dynamod::gateway
