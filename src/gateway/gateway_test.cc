// Discovery, readiness, metrics and the access log, as an administrator sees them.
#include "base/document/json_fields.h"
#include "gateway/gateway_fixture.h"
#include "gateway/reloaded_files.h"
#include "kube/client/client_fakes.h"

namespace dynamod::gateway {
namespace {

TEST_F(GatewayTest, IsReadyAfterItsFirstListsAndUntilItDrains) {
  add_worker();
  api.set_stopped(true);
  start();
  EXPECT_THAT(gateway_->readiness().error().message,
              HasSubstr("DynamoModels have not been listed"));
  EXPECT_EQ(send(chat("base")).status, 503) << "a 404 would not be retried";
  EXPECT_EQ(send({.target = "/health"}).status, 503);
  api.set_stopped(false);
  loop.run_for(seconds(10));
  EXPECT_TRUE(gateway_->readiness());
  EXPECT_EQ(send({.target = "/health"}).status, 200);

  gateway_->begin_drain();
  EXPECT_FALSE(gateway_->readiness());
  const ClientCall& call = send(chat("base"));
  EXPECT_EQ(call.status, 200);
  EXPECT_EQ(call.headers.get("connection"), "close");
}

TEST_F(GatewayTest, ASilentAgentDelaysReadinessOnlyForItsFirstAttempt) {
  add_worker().is_silent = true;
  start();
  EXPECT_THAT(gateway_->readiness().error().message, HasSubstr("connecting to 1 worker"));
  loop.run_for(kAgentSilenceLimit);
  EXPECT_TRUE(gateway_->readiness());
}

TEST_F(GatewayTest, ServesMissesWhileTheApiServerIsDown) {
  const ScriptedAgent& agent = add_worker();
  declare("a");
  start();
  ASSERT_TRUE(gateway_->readiness());
  api.set_stopped(true);
  loop.run_for(seconds(120));
  EXPECT_TRUE(gateway_->readiness());
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_api_server_connected 0"));
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_EQ(agent.seen.at(0).headers.get("x-dynamod-uri"), percent_encode(uri_of("a")));
}

TEST_F(GatewayTest, DoesNotUseAWorkerOfAnotherBaseThatTookOverAnAddress) {
  ScriptedAgent& agent = add_worker();
  agent.state.base_model = "/models/base";
  declare("a");
  start();
  api.set_stopped(true);
  const auto restart_with = [&](const std::string& base) {
    agent.state.epoch += '1';
    agent.state.base_model = base;
    loop.run_for(seconds(2));
  };
  restart_with("/models/base");
  EXPECT_EQ(send(chat("a")).status, 200);
  for (const char* base : {"other", ""}) {
    restart_with(base);
    EXPECT_EQ(send(chat("a")).status, 503);
  }
  EXPECT_EQ(agent.seen.size(), 1);
  EXPECT_EQ(lines_with("has another base model"), 1);
}

TEST_F(GatewayTest, WarnsOfALostWorkerUnlessItsPodIsTerminating) {
  ScriptedAgent& stopped = add_worker(parsed(R"({"metadata":{"finalizers":["grace"]}})"));
  ScriptedAgent& crashed = add_worker();
  start();
  api.remove("pods", "ns", "w0");
  propagate();
  stopped.is_silent = true;
  loop.run_for(3 * kAgentSilenceLimit);
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_holdings_breaks_total 1"));
  EXPECT_EQ(lines_with("Lost contact with a worker"), 0);
  crashed.is_silent = true;
  loop.run_for(3 * kAgentSilenceLimit);
  EXPECT_EQ(lines_with("Lost contact with a worker"), 1);
}

TEST_F(GatewayTest, OnlyListsAndWatches) {
  add_worker();
  declare("a");
  start();
  send(chat("a"));
  using ::testing::Key;
  EXPECT_THAT(api.counts(), ::testing::ElementsAre(Key("list dynamomodels"), Key("list pods"),
                                                   Key("watch dynamomodels"), Key("watch pods")));
}

TEST_F(GatewayTest, ServesOnlyWhatTheOperatorAccepted) {
  const ScriptedAgent& agent = add_worker();
  declare("new", parsed(R"({"status":{"accepted":null}})"));
  declare("bad", parsed(R"({"status":{"accepted":null,"conditions":
      [{"type":"Ready","status":"False","reason":"SourceNotFound"}]}})"));
  declare("a", parsed(R"({"metadata":{"finalizers":["keep"]}})"));
  start();
  EXPECT_THAT(send(chat("new")).error("message"), HasSubstr("has not accepted it yet"));
  const ClientCall& bad = send(chat("bad"));
  EXPECT_THAT(bad.error("message"), HasSubstr("cannot be loaded: SourceNotFound"));
  EXPECT_EQ(bad.error("code"), "SourceNotFound");
  EXPECT_EQ(bad.headers.get("x-should-retry"), "false");
  api.remove("dynamomodels", "ns", "a");
  propagate();
  EXPECT_EQ(send(chat("a")).status, 404) << "it is being deleted";
  EXPECT_TRUE(agent.seen.empty());
}

TEST_F(GatewayTest, NeverSendsAUriThatIsNotAccepted) {
  ScriptedAgent& agent = add_worker();
  const json::value moved = parsed(R"({"spec":{"source":{"uri":"s3://b/unchecked"}}})");
  declare("seen-before");
  declare("seen-after", moved);
  agent.state.copies = {copy_of("seen-after")};
  start();
  api.patch("dynamomodels", "ns", "seen-before", moved);
  propagate();
  EXPECT_EQ(send(chat("seen-before")).status, 200);
  EXPECT_EQ(agent.seen.at(0).headers.get("x-dynamod-uri"), percent_encode(uri_of("seen-before")));
  EXPECT_EQ(send(chat("seen-after")).status, 200);
  EXPECT_FALSE(agent.seen.at(1).headers.find("x-dynamod-uri"));
}

TEST_F(GatewayTest, SendsTheAcceptedTerms) {
  const ScriptedAgent& agent = add_worker();
  start();
  declare("a", parsed(R"({"spec":{"source":{"secretRef":{"name":"unchecked"}}},"status":)"
                      R"({"accepted":{"secretName":"s","allowedPrefixes":["s3://b/a%20b"]}}})"));
  propagate();
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_EQ(percent_decode(agent.seen.at(0).headers.get("x-dynamod-terms")),
            R"({"secret":"s","allowed":["s3://b/a%20b"]})");
}

TEST_F(GatewayTest, AnotherAcceptedDigestIsAnotherVersion) {
  const auto accepting = [](const std::string& digest) {
    return parsed(R"({"status":{"accepted":{"revision":null,"digest":")" + digest + "\"}}}");
  };
  declare("a", accepting("sha256:1"));
  for (const char* digest : {"sha256:1", "sha256:2"}) {
    ScriptedAgent& agent = add_worker();
    agent.state.copies = {copy_of("a")};
    agent.state.copies[0].version.digest = digest;
  }
  start();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(send(chat("a")).worker(), "w0");
  api.patch("dynamomodels", "ns", "a", accepting("sha256:2"));
  propagate();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(send(chat("a")).worker(), "w1");
  EXPECT_EQ(agents_[1].seen.at(0).headers.get("x-dynamod-terms"), R"({"digest":"sha256:2"})");
}

TEST_F(GatewayTest, TakesThePlacementFromTheStatusBeforeTheSpec) {
  ScriptedAgent& agent = add_worker();
  declare("was-on-demand",
          parsed(R"({"spec":{"placement":{"policy":"All"}},)"
                 R"("status":{"accepted":{"policy":"OnDemand","maxReplicas":2}}})"));
  declare("was-kept", parsed(R"({"status":{"accepted":{"policy":"All"}}})"));
  agent.state.copies = {copy_of("was-kept")};
  start();
  EXPECT_EQ(send(chat("was-on-demand")).status, 200);
  EXPECT_TRUE(agent.seen.at(0).headers.find("x-dynamod-uri"));
  EXPECT_EQ(gateway_->shared().router.find("was-on-demand")->model->copies_max, 2U);
  EXPECT_EQ(send(chat("was-kept")).status, 200);
  EXPECT_FALSE(agent.seen.at(1).headers.find("x-dynamod-uri"));
}

TEST_F(GatewayTest, AModelThatIsScaledToZeroIsRefusedAtOnce) {
  add_worker();
  declare("a", parsed(R"({"spec":{"placement":{"policy":"Replicas","replicas":0}}})"));
  start();
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 503);
  EXPECT_THAT(call.error("message"), HasSubstr("kubectl scale dynamomodel a"));
  EXPECT_LT(call.took, seconds(1));
}

TEST_F(GatewayTest, ALeftoverCopyDoesNotServeAModelThatIsScaledToZero) {
  declare("a");
  ScriptedAgent& agent = add_worker();
  agent.state.copies = {copy_of("a")};
  start();
  EXPECT_EQ(send(chat("a")).status, 200);
  declare("a", parsed(R"({"spec":{"placement":{"policy":"Replicas","replicas":0}}})"));
  propagate();
  EXPECT_EQ(send(chat("a")).error("code"), "model_scaled_to_zero");
  EXPECT_EQ(agent.seen.size(), 1);
  declare("a", parsed(R"({"spec":{"placement":{"policy":"Replicas","replicas":1}}})"));
  propagate();
  EXPECT_EQ(send(chat("a")).status, 200);
}

TEST_F(GatewayTest, NamesTheHoldersAndTheirContentToAWorkerThatLoads) {
  declare("a");
  ScriptedAgent& holder = add_worker();
  const ScriptedAgent& loader = add_worker();
  holder.state.copies = {copy_of("a")};
  holder.state.copies[0].content = "sha256:" + sha256_hex("a");
  start();
  EXPECT_EQ(send(chat("a")).worker(), "w0");
  EXPECT_FALSE(holder.seen.at(0).headers.find("x-dynamod-known-digest"));
  holder.state.is_draining = true;
  propagate();
  EXPECT_EQ(send(chat("a")).worker(), "w1");
  EXPECT_EQ(loader.seen.at(0).headers.get("x-dynamod-peers"), "http://10.0.0.0:9090");
  EXPECT_EQ(loader.seen.at(0).headers.get("x-dynamod-known-digest"), "sha256:" + sha256_hex("a"));
}

// After a change of policy, the status still has what was accepted for All or Replicas.
TEST_F(GatewayTest, LoadsNothingOnDemandUntilARevisionIsAccepted) {
  ScriptedAgent& agent = add_worker();
  const json::value unpinned = parsed(R"({"status":{"accepted":{"revision":null}}})");
  declare("kept", unpinned);
  declare("absent", unpinned);
  agent.state.copies = {copy_of("kept")};
  start();
  EXPECT_EQ(send(chat("kept")).status, 200);
  EXPECT_FALSE(agent.seen.at(0).headers.find("x-dynamod-uri"));
  ClientCall& held = begin(chat("absent"));
  propagate();
  EXPECT_EQ(agent.seen.size(), 1);
  declare("absent");
  EXPECT_EQ(finish(held).status, 200);
  EXPECT_EQ(agent.seen.back().headers.get("x-dynamod-revision"), "r1");
}

TEST_F(GatewayTest, StartedAfterAFailedEditItServesOnlyLoadedCopies) {
  ScriptedAgent& agent = add_worker();
  const json::value failed = parsed(R"({"spec":{"source":{"uri":"s3://b/missing"}},"status":{
      "conditions":[{"type":"Ready","status":"False","reason":"SourceNotFound"}]}})");
  declare("loaded", failed);
  declare("evicted", failed);
  agent.state.copies = {copy_of("loaded")};
  start();
  EXPECT_EQ(send(chat("loaded")).status, 200);
  const ClientCall& call = send(chat("evicted"));
  EXPECT_EQ(call.status, 502);
  EXPECT_EQ(call.error("code"), "SourceNotFound");
}

TEST_F(GatewayTest, StartedAfterAFailedEditItFindsTheAcceptedUriInTheHistory) {
  const ScriptedAgent& agent = add_worker();
  const auto declare_failed = [this](const std::string& name, const std::string& history,
                                     bool is_denied = false) {
    json::value patch = parsed(R"({"spec":{"source":{"uri":"s3://b/missing"}},"status":{
        "conditions":[{"type":"Ready","status":"False","reason":"SourceNotFound"}]}})");
    json::object& metadata = make_object(patch.as_object(), "metadata");
    make_object(metadata, "annotations")["dynamod.dev/history"] = history;
    make_object(patch.at("status").as_object(), "accepted")["loadsDenied"] = is_denied;
    declare(name, patch);
  };
  const auto history = [](std::string_view field, const std::string& name) {
    return fmt::format(R"({{"format":1,"{}":{{"uri":"{}"}}}})", field, uri_of(name));
  };
  declare_failed("recorded", history("lastGood", "recorded"));
  declare_failed("unseen", history("source", "unseen"));
  declare_failed("edited", history("lastGood", "other"));
  declare_failed("denied", history("lastGood", "denied"), true);
  declare_failed("malformed", "[");
  start();
  for (const char* name : {"recorded", "unseen"}) {
    ASSERT_EQ(send(chat(name)).status, 200) << name;
    EXPECT_EQ(agent.seen.back().headers.get("x-dynamod-uri"), percent_encode(uri_of(name)));
  }
  for (const char* name : {"edited", "denied", "malformed"}) {
    EXPECT_EQ(send(chat(name)).status, 502) << name;
  }
  EXPECT_EQ(agent.seen.size(), 2);
}

TEST_F(GatewayTest, ServesEachBaseOnItsOwnWorkers) {
  add_worker();
  add_worker(json::object(), "other");
  declare("older", parsed(R"({"spec":{"baseModelName":"other"},
                              "status":{"accepted":{"modelName":"a"}}})"));
  loop.run_for(seconds(2));
  start();
  declare("a");
  propagate();
  EXPECT_EQ(send(chat("base")).worker(), "w0");
  EXPECT_EQ(send(chat("other")).worker(), "w1");
  EXPECT_EQ(send(post("{}")).error("code"), "model_required");
  EXPECT_EQ(send(chat("a")).worker(), "w1");
  EXPECT_EQ(lines_with("Two DynamoModels have one name"), 1);
  api.remove("dynamomodels", "ns", "older");
  propagate();
  EXPECT_EQ(send(chat("a")).worker(), "w0");
}

TEST_F(GatewayTest, BaseModelFlagsHideTheOtherBases) {
  options_.base_models = {"base"};
  add_worker();
  const ScriptedAgent& other = add_worker(json::object(), "other");
  declare("a", parsed(R"({"spec":{"baseModelName":"other"}})"));
  start();
  EXPECT_EQ(send(chat("a")).status, 404);
  EXPECT_EQ(send(chat("other")).status, 404);
  EXPECT_EQ(send(post("{}")).worker(), "w0");
  EXPECT_EQ(other.streams, 0);
}

TEST_F(GatewayTest, APodWithoutTheAnnotationGetsItsBaseFromAModel) {
  add_worker(parsed(R"({"metadata":{"annotations":null}})"));
  start();
  declare("a");
  propagate();
  EXPECT_EQ(send(chat("a")).worker(), "w0");
}

TEST_F(GatewayTest, ListsTheCatalogue) {
  add_worker();
  for (int index = 1000; index < 1401; ++index) declare(fmt::format("a{}", index));
  declare("slash", parsed(R"({"status":{"accepted":{"modelName":"org/\"x\""}}})"));
  declare("new", parsed(R"({"status":{"accepted":null}})"));
  start();
  const json::value list = parsed(send({.target = "/v1/models"}).body);
  ASSERT_EQ(list.at("data").as_array().size(), 403);
  EXPECT_EQ(string_at(list, "data[0].id"), "base");
  EXPECT_EQ(string_at(list, "data[401].id"), "a1400");
  EXPECT_EQ(string_at(list, "data[402].parent"), "base");
  for (const char* path : {"/v1/models/org/%22x%22", "/v1/models/org%2F%22x%22"}) {
    EXPECT_EQ(string_at(parsed(send({.target = path}).body), "id"), "org/\"x\"");
  }
  EXPECT_EQ(send({.target = "/v1/models/new"}).status, 404);
  EXPECT_EQ(send({.target = "/v1/models/%zz"}).status, 404);
}

TEST_F(GatewayTest, ReconnectsAfterAGapOrALineThatIsNoUpdate) {
  ScriptedAgent& agent = add_worker();
  start();
  for (const char* line : {"{\"epoch\":\"1\",\"sequence\":999}\n", "<html>\n"}) {
    const int before = agent.streams;
    agent.next_line = line;
    propagate();
    EXPECT_EQ(agent.streams, before + 1);
    EXPECT_EQ(send(chat("base")).status, 200);
  }
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_holdings_breaks_total 2"));
}

TEST_F(GatewayTest, WarnsOnceOfAWorkerWithoutAnAgentAndForgetsRemovedPods) {
  ScriptedAgent& stock = add_worker();
  stock.has_holdings = false;
  add_worker();
  start();
  loop.run_for(seconds(60));
  EXPECT_EQ(lines_with("has no agent"), 1);
  EXPECT_LE(stock.streams, 3);
  api.remove("pods", "ns", "w1");
  propagate();
  EXPECT_EQ(net.open(address_of(1)), 0);
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_usable_workers 0"));
}

TEST_F(GatewayTest, CountsRequestsByResultAndAdapter) {
  ScriptedAgent& agent = add_worker();
  agent.replies = {
      {.headers = {{"x-dynamod-load", "fetch"}}}, refusal(502, "failed"), {.delay = kNever}};
  declare("a");
  start();
  send(chat("a"));
  send(chat("a"));
  send(chat("unknown"));
  begin(chat("a"));
  propagate();
  const std::string text = scrape();
  for (const char* line :
       {R"(requests_total{result="ok"} 1)", R"(requests_total{result="load_failed"} 1)",
        R"(requests_total{result="not_found"} 1)", R"(lookups_total{load="fetch"} 1)",
        "in_flight 1", "first_byte_seconds_count 1", "models 1",
        R"(adapter_requests_total{model="a"} 3)", R"(adapter_errors_total{model="a"} 1)",
        R"(adapter_misses_total{model="a"} 1)", R"(adapter_in_flight{model="a"} 1)"}) {
    EXPECT_THAT(text, HasSubstr(fmt::format("\ndynamod_gateway_{}\n", line)));
  }
  EXPECT_THAT(text, Not(HasSubstr("unknown")));
}

TEST_F(GatewayTest, TheAccessLogHasNoSecretsAndEscapesNames) {
  options_.access_log = true;
  add_worker();
  declare("a");
  start();
  http::Request request = chat("a");
  request.target += "?key=secret";
  request.headers.add("Authorization", "Bearer secret");
  send(std::move(request));
  send(chat(R"(x\nlevel=error\u001b)"));
  EXPECT_EQ(lines_with("path=/v1/chat/completions model=a status=200 result=ok worker=w0 load=hit"),
            1);
  EXPECT_EQ(lines_with(R"(model="x\nlevel=error\u001b" status=404)"), 1);
  EXPECT_EQ(lines_with("secret") + lines_with("prompt"), 0);
}

TEST_F(GatewayTest, ClientKeysAreRequiredAndReloaded) {
  add_worker();
  start();
  client::MapFiles files;
  ReloadedFiles reloaded(
      context(), files, loop, {"keys"},
      [this](const auto& contents) -> Result<> {
        CHECK_OK(gateway_->shared().keys.replace(contents[0]));
        return {};
      },
      [this] { gateway_->shared().keys.keep_those_in(""); });
  EXPECT_THAT(reloaded.load().error().message, HasSubstr("keys: no such file"));
  files.contents["keys"] = "one\n";
  ASSERT_TRUE(reloaded.load());
  TaskGroup tasks(loop.executor());
  tasks.spawn("reload", reloaded.run());
  const auto status_with = [this](const char* key) {
    return send({.target = "/v1/models", .headers = {{"x-api-key", key}}}).status;
  };
  EXPECT_EQ(send(chat("base")).error("code"), "invalid_api_key");
  EXPECT_EQ(send({.target = "/health"}).status, 200);
  EXPECT_EQ(status_with("one"), 200);

  files.contents["keys"] = "secret with spaces\none\n";
  loop.run_for(3 * ReloadedFiles::kInterval);
  EXPECT_EQ(status_with("one"), 200);
  EXPECT_EQ(lines_with("keys: line 1"), 1);
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_file_valid{file=\"keys\"} 0"));
  EXPECT_EQ(lines_with("secret"), 0);

  files.contents["keys"] = "two\n";
  loop.run_for(2 * ReloadedFiles::kInterval);
  EXPECT_EQ(status_with("one"), 401);
  EXPECT_EQ(status_with("two"), 200);

  files.contents.erase("keys");
  loop.run_for(2 * ReloadedFiles::kInterval);
  EXPECT_EQ(status_with("two"), 401);
  files.contents["keys"] = "two\n";
  loop.run_for(2 * ReloadedFiles::kInterval);
  EXPECT_EQ(status_with("two"), 200);
  loop.await(tasks.stop());
}

}  // namespace
}  // namespace dynamod::gateway
