// What a named tenant may use and learn, and its limits.
#include "base/document/json_fields.h"
#include "gateway/gateway_fixture.h"
#include "gateway/tenants/isolation.h"
#include "kinds/names.h"

namespace dynamod::gateway {
namespace {

class TenantsTest : public GatewayTest {
 protected:
  void SetUp() override {
    add_worker().state.models = placement::EngineModels{.served_names = {"base", "acme-alias"}};
    declare("acme-support");
    declare("labelled", parsed(R"({"metadata":{"labels":{"team":"acme"}}})"));
    declare("rival-secret");
    declare("rival-draft", parsed(R"({"status":{"accepted":null}})"));
    start();
    ASSERT_TRUE(gateway_->shared().keys.replace(R"(version: 1
keys: [plain]
tenants:
  - {name: acme, keys: [acme], models: [acme-*], selector: team=acme, weight: 2}
  - {name: rival, keys: [rival], models: [base, rival-*]}
  - {name: small, keys: [small], limits: {parallelRequests: 1, requestsPerMinute: 3}}
  - {name: metered, keys: [metered], limits: {tokensPerMinute: 60}}
  - {name: waived, keys: [waived], allowSharedCache: true})"));
  }

  static http::Request as(const char* key, http::Request request) {
    request.headers.add("x-api-key", key);
    return request;
  }

  void run_engine(ScriptedAgent& agent, const char* engine, const char* version) {
    agent.state.engine = engine;
    agent.state.engine_version = version;
    propagate();
    propagate();
  }

  ClientCall& ask(const char* key, const char* path) {
    return send(as(key, post(R"({"model":"acme-support"})", path)));
  }

  std::vector<std::string> listed_for(const char* key) {
    std::vector<std::string> names;
    const json::value list = parsed(send(as(key, {.target = "/v1/models"})).body);
    for (const json::value& model : array_in(list.get_object(), "data"))
      names.push_back(string_at(model, "id") + "<" + string_at(model, "parent"));
    return names;
  }
};

TEST_F(TenantsTest, AForbiddenModelLooksLikeOneThatDoesNotExist) {
  for (const char* name : {"acme-support", "labelled"})
    EXPECT_EQ(send(as("acme", chat(name))).status, 200);
  for (const std::string name :
       {"rival-secret", "rival-secrets", "rival-draft", "base", "bases", "acme-alias"}) {
    const std::string unknown =
        "The model `" + name + "` does not exist. GET /v1/models lists the models.";
    EXPECT_EQ(send(as("acme", chat(name))).error("message"), unknown);
    EXPECT_EQ(send(as("acme", {.target = "/v1/models/" + name})).error("message"), unknown);
  }
  EXPECT_EQ(send(as("acme", post("{}"))).error("code"), "model_required");
  EXPECT_EQ(send(as("acme", post(R"({"lora_path":"rival-secret"})", "/generate"))).status, 404);
  EXPECT_THAT(send(as("acme", chat("acme-suport"))).error("message"), HasSubstr("`acme-support`?"));
  EXPECT_EQ(agents_[0].seen.size(), 2);
  EXPECT_EQ(send(as("rival", chat("acme-alias"))).status, 200);
  EXPECT_EQ(send(as("rival", post("{}"))).status, 200);
}

TEST_F(TenantsTest, ListsOnlyTheModelsThatTheKeyMayUse) {
  using ::testing::ElementsAre;
  for (int count = 0; count < 900; ++count) declare(fmt::format("b{}", count));
  propagate();
  EXPECT_THAT(listed_for("acme"), ElementsAre("acme-support<", "labelled<"));
  EXPECT_THAT(listed_for("rival"), ElementsAre("base<", "acme-alias<", "rival-secret<base"));
  EXPECT_EQ(listed_for("plain").size(), 905);
}

TEST_F(TenantsTest, AHeldRequestLosesAModelThatIsRelabelled) {
  agents_[0].usual = refusal(503, "elsewhere");
  ClientCall& call = begin(as("acme", chat("labelled")));
  propagate();
  declare("labelled", parsed(R"({"metadata":{"labels":{"team":"rival"}}})"));
  EXPECT_EQ(finish(call).error("code"), "model_not_found");
}

TEST_F(TenantsTest, OnlyANamedTenantIsSaltedAndLosesItsPriority) {
  const std::string body = R"({"model":"acme-support","priority":-5,"cache_salt":"mine"})";
  for (const char* key : {"acme", "plain"}) {
    http::Request request = as(key, post(body));
    request.headers.add("X-Vllm-Priority", "-5");
    request.headers.add("x-dynamod-tenant", "rival");
    EXPECT_EQ(send(std::move(request)).status, 200);
  }
  const ScriptedAgent::Seen& named = agents_[0].seen.at(0);
  EXPECT_EQ(parsed(named.body),
            (json::value{{"model", "acme-support"}, {"cache_salt", tenant_salt("acme", "mine")}}));
  EXPECT_FALSE(named.headers.find("x-vllm-priority"));
  EXPECT_EQ(named.headers.get("x-dynamod-tenant"), "acme");
  EXPECT_EQ(named.headers.get("x-dynamod-weight"), "2");
  const ScriptedAgent::Seen& plain = agents_[0].seen.at(1);
  EXPECT_EQ(plain.body, body);
  EXPECT_EQ(plain.headers.get("x-vllm-priority"), "-5");
  EXPECT_THAT(plain.headers.get("x-dynamod-tenant"), ::testing::StartsWith("key:"));
  EXPECT_EQ(send(as("rival", post("{}", "/api/chat"))).error("code"), "path_not_allowed");
}

TEST_F(TenantsTest, TheEngineAndItsVersionDecideWhichPathsAreRefused) {
  struct Row {
    const char* engine;
    const char* version;
    const char* path;
    const char* refusal;  // "" if it is served
  };

  for (const Row& row : std::vector<Row>{
           {"sglang", "0.5", "/v1/messages",
            "sglang 0.5 does not keep the caches of tenants apart"},
           {"sglang", "1.0", "/v1/messages", ""},
           {"sglang", "1.0", "/v1/embeddings", "ask the operator to set `allowSharedCache: true`"},
           {"sglang", "0.5", "/tokenize", ""},
           {"vllm", "0.31", "/generative_scoring", "upgrade the engine"},
           {"vllm", "9.0", "/generative_scoring", ""},
           {"vllm", "0.36", "/generate", "vllm 0.36 is not known to serve it"},
           {"vllm", "", "/v1/messages", "--engine-version"},
           {"vllm", "", "/v1/responses", ""},
           {"", "", "/v1/messages", ""}}) {
    run_engine(agents_[0], row.engine, row.version);
    const ClientCall& call = ask("acme", row.path);
    EXPECT_EQ(call.status, *row.refusal == 0 ? 200 : 403) << row.engine << row.version << row.path;
    EXPECT_THAT(call.error("message"), HasSubstr(row.refusal));
    EXPECT_EQ(call.took, Duration::zero());
    for (const char* key : {"waived", "plain"}) EXPECT_EQ(ask(key, row.path).status, 200);
  }
}

TEST_F(TenantsTest, ABeamSearchIsRefusedWhereItWouldShareTheCache) {
  for (const auto& [engine, version, members, is_served] :
       {std::tuple("vllm", "0.16", R"("use_beam_search":true)", false),
        {"vllm", "0.16", R"("use_beam_search":"yes")", false},
        {"vllm", "0.16", R"("use_beam_s\u0065arch":1)", false},
        {"vllm", "", R"("use_beam_search":true)", false},
        {"vllm", "0.16", R"("use_beam_search":false,"n":4)", true},
        {"vllm", "0.16", R"("prompt":"use_beam_search","metadata":{"use_beam_search":true})", true},
        {"vllm", "0.17", R"("use_beam_search":true)", true},
        {"sglang", "0.5", R"("use_beam_search":true)", true}}) {
    run_engine(agents_[0], engine, version);
    const std::string body = std::string(R"({"model":"acme-support",)") + members + "}";
    const ClientCall& call = send(as("acme", post(body)));
    EXPECT_EQ(call.status, is_served ? 200 : 403) << engine << version << members;
    EXPECT_EQ(call.error("message").contains("before 0.17"), !is_served) << call.body;
    for (const char* key : {"waived", "plain"}) EXPECT_EQ(send(as(key, post(body))).status, 200);
  }
}

TEST_F(TenantsTest, EmbeddingsAreRefusedWhereTheirChunksWouldShareTheCache) {
  run_engine(agents_[0], "vllm", "0.31");
  EXPECT_EQ(ask("acme", "/v1/embeddings").status, 200);
  run_engine(agents_[0], "sglang", "0.5");
  ScriptedAgent& chunking = add_worker(parsed(R"({"spec":{"containers":[{"name":"a",
      "args":["--pooler-config.enable_chunked_processing","true"]}]}})"));
  run_engine(chunking, "vllm", "0.31");
  EXPECT_EQ(ask("acme", "/v1/embeddings").status, 403);
  api.remove("pods", "ns", "w0");
  propagate();
  for (const char* path : {"/v1/embeddings", "/pooling", "/invocations"})
    EXPECT_THAT(ask("acme", path).error("message"), HasSubstr("`enable_chunked_processing`"));
  EXPECT_EQ(ask("acme", "/v1/score").status, 200);
  EXPECT_EQ(ask("waived", "/v1/embeddings").status, 200);
  run_engine(chunking, "vllm", "0.32");
  EXPECT_EQ(ask("acme", "/v1/embeddings").status, 200);
}

TEST(ChunkedEmbeddings, AreOnUnlessTheSettingIsAbsentOrFalse) {
  for (const auto& [command, is_on] :
       {std::pair(R"(--pooler-config {"enable_chunked_processing": true})", true),
        {R"(--pooler-config "{\"enable_chunked_processing\":true}")", true},
        {"--pooler-config.enable-chunked-processing=True", true},
        {"--pooler-config.enable_chunked_processing $CHUNKS", true},
        {R"(--pooler-config {"enable_chunked_processing": false})", false},
        {"--pooler-config.enable_chunked_processing False", false},
        {R"(--enable-chunked-prefill --pooler-config {"pooling_type": "MEAN"})", false}})
    EXPECT_EQ(engines::enables_chunked_embeddings(command), is_on) << command;
}

TEST_F(TenantsTest, InAMixedFleetOnlyWorkersThatIsolateGetTheRequest) {
  agents_[0].state.copies = {copy_of("acme-support")};
  run_engine(agents_[0], "sglang", "0.5");
  run_engine(add_worker(), "sglang", "1.0");
  EXPECT_EQ(ask("acme", "/v1/chat/completions").worker(), "w0");
  EXPECT_EQ(ask("acme", "/v1/messages").worker(), "w1");
  agents_[1].state.is_ready = false;
  propagate();
  EXPECT_EQ(ask("acme", "/v1/messages").status, 503);
  EXPECT_EQ(agents_[0].seen.size(), 1);
}

TEST_F(TenantsTest, AnAgentThatNamesNoEngineIsJudgedByItsArguments) {
  run_engine(agents_[0], "sglang", "0.5");
  add_worker(parsed(R"({"spec":{"initContainers":[{"name":"a","args":["--engine=sglang"]}]}})"));
  propagate();
  EXPECT_EQ(ask("acme", "/v1/messages").status, 403);
  add_worker(parsed(R"({"spec":{"containers":[{"name":"a","args":["--engine","vllm"]}]}})"));
  propagate();
  EXPECT_EQ(ask("acme", "/v1/messages").worker(), "w2");
}

TEST_F(TenantsTest, AWaiverKeepsTheSaltAndReachesNoOtherTenantsCache) {
  run_engine(agents_[0], "sglang", "0.5");
  EXPECT_EQ(ask("waived", "/v1/messages").status, 200);
  EXPECT_THAT(agents_[0].seen.back().body, HasSubstr(tenant_salt("waived", "")));
  EXPECT_EQ(ask("waived", "/v1/decisions").status, 200);
  EXPECT_THAT(agents_[0].seen.back().body, Not(HasSubstr("cache_salt")));
  EXPECT_THAT(ask("waived", "/vertex_generate").error("message"),
              HasSubstr("cache entries of other tenants"));
}

TEST_F(TenantsTest, ARequestForTokensIsSaltedAndMayNameNoCacheEntries) {
  run_engine(agents_[0], "vllm", "0.31");
  const auto status_of = [&](const std::string& members) {
    return send(as("waived",
                   post(R"({"model":"acme-support",)" + members + "}", "/inference/v1/generate")))
        .status;
  };
  EXPECT_EQ(status_of(R"("features":null,"sampling_params":{"top_k":5},"cache_salt":"v1")"), 200);
  EXPECT_THAT(agents_[0].seen.back().body,
              AllOf(HasSubstr(tenant_salt("waived", "v1")), HasSubstr(R"({"top_k":5})")));
  for (const char* members :
       {R"("features":{})", R"("content_parts":[])", R"("sampling_params":{"extra_args":{}})"})
    EXPECT_EQ(status_of(members), 403) << members;
}

TEST_F(GatewayTest, InFrontOfDynamoANamedTenantUsesOnlyTheApisThatKeepItsSalt) {
  ScriptedAgent frontend(loop);
  net.listen("10.9.0.1:8000", frontend);
  options_.frontend = parse_url("http://10.9.0.1:8000").value();
  options_.frontend_version = {1, 3};
  options_.base_models = {"base"};
  start();
  ASSERT_TRUE(gateway_->shared().keys.replace("version: 1\ntenants: [{name: a, keys: [k]}]"));
  for (const auto& [path, status] :
       {std::pair("/v1/completions", 200), {"/v1/responses", 200}, {"/v1/messages", 403}}) {
    http::Request request = post("{}", path);
    request.headers.add("x-api-key", "k");
    EXPECT_EQ(send(std::move(request)).status, status);
  }
  EXPECT_EQ(string_at(parsed(frontend.seen.at(0).body), "cache_salt"), tenant_salt("a", ""));
  EXPECT_EQ(string_at(parsed(frontend.seen.at(1).body), "nvext.cache_salt"), tenant_salt("a", ""));
}

TEST_F(GatewayTest, ADynamoThatMayDropTheSaltServesOnlyTenantsThatMayShareItsCache) {
  ScriptedAgent frontend(loop);
  net.listen("10.9.0.1:8000", frontend);
  options_.frontend = parse_url("http://10.9.0.1:8000").value();
  options_.base_models = {"base"};
  start();
  ASSERT_TRUE(gateway_->shared().keys.replace(
      "version: 1\ntenants: [{name: a, keys: [k]}, {name: b, keys: [s], allowSharedCache: true}]"));
  const auto ask = [this](const char* key) -> ClientCall& {
    http::Request request = post("{}", "/v1/responses");
    request.headers.add("x-api-key", key);
    return send(std::move(request));
  };
  EXPECT_THAT(ask("k").error("message"), HasSubstr("state Dynamo's version"));
  EXPECT_EQ(ask("s").status, 200);
  EXPECT_EQ(string_at(parsed(frontend.seen.at(0).body), "cache_salt"), "");
}

TEST_F(TenantsTest, AStoredResponseBelongsToItsTenant) {
  ScriptedAgent& agent = agents_[0];
  const auto respond_to = [this](const char* key, const std::string& previous) -> ClientCall& {
    const std::string body = R"({"model":"base","previous_response_id":)" + previous + "}";
    return send(as(key, post(body, "/v1/responses")));
  };
  EXPECT_EQ(respond_to("rival", "null").status, 200);
  const std::string id = "resp_1_w" + agent.seen[0].headers.get("x-dynamod-response-tag");
  agent.usual.pieces = {R"({"id":")" + id.substr(0, 3), id.substr(3) + "\"}"};
  const std::string sealed = string_at(parsed(respond_to("rival", "null").body), "id");
  EXPECT_EQ(without_seal(sealed), id);

  EXPECT_EQ(respond_to("rival", '"' + sealed + '"').status, 200);
  EXPECT_EQ(string_at(parsed(agent.seen.back().body), "previous_response_id"), id);
  EXPECT_THAT(send(as("rival", {.target = "/v1/responses/" + sealed + "?a=1"})).body,
              HasSubstr(sealed));
  EXPECT_EQ(agent.seen.back().target, "/v1/responses/" + id + "?a=1");

  const std::size_t seen = agent.seen.size();
  for (const std::string& other : {sealed, id, std::string("resp_1")}) {
    EXPECT_EQ(send(as("metered", {.target = "/v1/responses/" + other})).status, 404);
    EXPECT_EQ(send(as("metered", post("", "/v1/responses/" + other + "/cancel"))).status, 404);
    EXPECT_EQ(respond_to("metered", '"' + other + '"').error("code"), "response_not_found");
  }
  EXPECT_EQ(respond_to("metered", "[1]").error("code"), "response_not_found");
  EXPECT_EQ(agent.seen.size(), seen);
}

TEST_F(TenantsTest, ATenantKeepsItsResponsesAndItsSaltWithItsIdAndNotWithItsKeys) {
  ScriptedAgent& agent = agents_[0];
  const auto respond_as = [this](const std::string& entry) -> ClientCall& {
    EXPECT_TRUE(gateway_->shared().keys.replace("version: 1\ntenants: [{name: a, " + entry + "}]"));
    const char* key = entry.contains("new") ? "new" : "old";
    return send(as(key, post(R"({"model":"base","cache_salt":"s"})", "/v1/responses")));
  };
  const auto salt = [&agent] { return string_at(parsed(agent.seen.back().body), "cache_salt"); };
  respond_as("keys: [old]");
  agent.usual.pieces = {R"({"id":"resp_1_w)" + agent.seen[0].headers.get("x-dynamod-response-tag") +
                        "\"}"};
  for (const auto& [before, after, is_same] :
       {std::tuple("keys: [old]", "keys: [new]", true),
        {"id: x, keys: [old]", "id: x, keys: [old, new]", true},
        {"id: x, keys: [old]", "id: x, keys: [new], weight: 2", true},
        {"id: x, keys: [old]", "id: y, keys: [new]", false},
        {"id: x, keys: [old]", "keys: [new]", false},
        {"keys: [old]", "id: y, keys: [new]", false}}) {
    const std::string sealed = string_at(parsed(respond_as(before).body), "id");
    const std::string first_salt = salt();
    respond_as(after);
    EXPECT_EQ(salt() == first_salt, is_same) << before << " " << after;
    EXPECT_EQ(send(as("new", {.target = "/v1/responses/" + sealed})).status, is_same ? 200 : 404)
        << before << " " << after;
    send(as("new", chat("base")));
    EXPECT_EQ(salt() == tenant_salt("a", ""), !std::string_view(after).contains("id:")) << after;
  }
}

TEST_F(TenantsTest, ANewTenantCannotUseWhatADeletedOneOfItsNameHasPublished) {
  json::object published;
  make_object(make_object(published, "metadata"), "annotations")[kinds::kPublisherAnnotation] =
      "a/x";
  declare("policy", published);
  propagate();
  for (const auto& [entry, status] : {std::pair("name: a, id: x", 200),
                                      {"name: a, id: y", 404},
                                      {"name: a", 404},
                                      {"name: ab, id: y", 200}}) {
    ASSERT_TRUE(gateway_->shared().keys.replace(
        fmt::format("version: 1\ntenants: [{{{}, keys: [k], models: [policy]}}]", entry)));
    EXPECT_EQ(send(as("k", chat("policy"))).status, status) << entry;
  }
}

TEST_F(TenantsTest, ANamedTenantCannotNameACachedImage) {
  const std::string body =
      R"({"model":"base","messages":[{"content":[{"uuid":"a","image_url":""}]}]})";
  EXPECT_EQ(send(as("rival", post(body))).error("param"), "uuid");
  EXPECT_EQ(send(as("plain", post(body))).status, 200);
  EXPECT_EQ(send(as("rival", post(R"({"metadata":{"uuid":"a"},"tools":[{"uuid":{}}]})"))).status,
            200);
}

TEST_F(TenantsTest, OneTenantsWaitingBodiesDoNotKeepAnothersFromBeingRead) {
  const std::string body = R"({"prompt":")" + std::string(std::size_t{1000} << 10, 'a') + "\"}";
  std::vector<http::Reservation> flood;
  while (auto reserved = gateway_->shared().memory.try_reserve(body.size(), "rival"))
    flood.push_back(*std::move(reserved));
  EXPECT_EQ(send(as("small", post(body))).status, 200);
  EXPECT_EQ(send(as("rival", post(body))).error("code"), "queue_full");
}

TEST_F(TenantsTest, ALimitAnswers429WithItsHeaders) {
  agents_[0].usual.delay = seconds(1);
  ClientCall& first = begin(as("small", chat("base")));
  loop.settle();
  EXPECT_THAT(send(as("small", chat("base"))).error("message"), HasSubstr("1 parallel requests"));
  EXPECT_EQ(finish(first).headers.get("x-ratelimit-remaining-requests"), "2");
  for (int count = 0; count < 2; ++count) EXPECT_EQ(send(as("small", chat("base"))).status, 200);
  const ClientCall& refused = send(as("small", chat("base")));
  EXPECT_EQ(refused.status, 429);
  EXPECT_EQ(refused.error("code"), "rate_limit_exceeded");
  EXPECT_EQ(refused.headers.get("retry-after"), "17");
  EXPECT_EQ(send(as("small", {.target = "/v1/models"})).status, 200);
  loop.run_for(seconds(17));
  EXPECT_EQ(send(as("small", chat("base"))).status, 200);
  EXPECT_THAT(scrape(), HasSubstr("tenant_limited_total{tenant=\"small\"} 2\n"));
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_requests_total{result=\"limited\"} 2\n"));
}

TEST_F(TenantsTest, SoundSpendsTheTokenLimit) {
  agents_[0].usual.pieces = {R"({"usage":{"type":"duration","seconds":300}})"};
  for (const int status : {200, 429}) {
    http::Request request = as("metered", post("--B--", "/v1/audio/transcriptions"));
    request.headers.add("content-type", "multipart/form-data; boundary=B");
    EXPECT_EQ(send(std::move(request)).status, status);
  }
  EXPECT_THAT(scrape(), HasSubstr("tenant_audio_seconds_total{tenant=\"metered\"} 300\n"));
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_audio_seconds_total 300\n"));
}

TEST_F(TenantsTest, TheEnginesCountsSpendTheTokenLimit) {
  agents_[0].usual.pieces = {R"({"usage":{"prompt_tokens":30,"completion_tokens":39}})"};
  EXPECT_EQ(send(as("metered", post(R"({"background":true})", "/v1/responses"))).error("param"),
            "background");
  EXPECT_EQ(send(as("metered", chat("base"))).status, 200);
  const ClientCall& refused = send(as("metered", chat("base")));
  EXPECT_EQ(refused.headers.get("retry-after"), "10");
  EXPECT_EQ(refused.headers.get("x-ratelimit-remaining-tokens"), "0");
}

}  // namespace
}  // namespace dynamod::gateway
