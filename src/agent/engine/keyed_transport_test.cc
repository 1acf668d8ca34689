// Keys against the rules of vLLM's and SGLang's authentication.
#include "agent/engine/keyed_transport.h"

#include "agent/engine/dynamo_engine.h"
#include "agent/engine/engine_fixture.h"
#include "agent/engine/sglang/sglang_engine.h"
#include "agent/engine/vllm_engine.h"

namespace dynamod::engine {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class EngineKeysTest : public DriverTest {
 protected:
  EngineKeysTest() { EXPECT_TRUE(folders->make(directory)); }

  http::Response answer(const http::Request& request, const json::value& /*body*/) override {
    const std::string header = request.headers.get("Authorization");
    sent.push_back(header);
    const bool is_admin =
        request.target == "/load_lora_adapter" || request.target == "/unload_lora_adapter";
    if (is_admin && requires_admin_key && admin_key.empty())
      return http::text_response(403, "no admin key");
    const std::string& wanted = is_admin && !admin_key.empty() ? admin_key : api_key;
    const bool is_open = wanted.empty() || (request.target == "/health" && !guards_health);
    if (!is_open && header != "Bearer " + wanted) return http::text_response(401, "not " + header);
    if (request.target == "/echo") return http::text_response(500, "<" + header + ">");
    if (request.target == "/v1/models") return models(std::vector<HeldAdapter>());
    return http::json_response(200, R"({"choices":[{"text":" Rex"}]})");
  }

  KeyedTransport transport() { return {net, *disk, keys}; }

  // The body, or the error's message.
  std::string get(KeyedTransport& through, const std::string& path) {
    const auto reply = loop.await(EngineHttp(through, url).get(path, std::chrono::seconds(1)));
    return reply ? reply->body : reply.error().message;
  }

  void write_key(const std::string& text) { ASSERT_TRUE(folders->fill(key_file, text)); }

  std::string api_key;
  std::string admin_key;
  bool requires_admin_key = false;
  bool guards_health = false;
  std::vector<std::string> sent;
  std::unique_ptr<Files> disk = make_real_files();
  std::string key_file = directory + "/key";
  EngineKeys keys{{.flag = "--engine-api-key", .variable = "API_KEY"},
                  {.flag = "--engine-admin-key", .variable = "ADMIN_KEY"},
                  {"/load_lora_adapter", "/unload_lora_adapter"}};
};

TEST_F(EngineKeysTest, EveryCallToVllmHasTheKey) {
  api_key = keys.api.inherited = "secret-one";
  KeyedTransport keyed = transport();
  VllmEngine engine(keyed, url);
  EXPECT_EQ(loop.await(engine.health()).state, EngineState::kReady);
  EXPECT_TRUE(loop.await(engine.load("a", "/c/a")));
  EXPECT_TRUE(loop.await(engine.list()));
  EXPECT_TRUE(loop.await(engine.next_token("a")));
  EXPECT_TRUE(loop.await(engine.unload("a")));
  EXPECT_THAT(sent, Each("Bearer secret-one"));
}

TEST_F(EngineKeysTest, SglangGetsTheKeyThatEachRouteWants) {
  struct Row {
    const char* engine_api;
    const char* engine_admin;
    const char* agent_api;
    const char* agent_admin;
  };

  // In the last row, a version before 1.0 ignores the admin key in its environment.
  for (const Row& row : {Row{"", "", "", ""}, Row{"api", "", "api", ""}, Row{"", "ad", "", "ad"},
                         Row{"api", "ad", "api", "ad"}, Row{"both", "both", "", "both"},
                         Row{"api", "", "api", "generated"}}) {
    SCOPED_TRACE(std::string(row.agent_api) + "/" + row.agent_admin);
    api_key = row.engine_api;
    admin_key = row.engine_admin;
    keys.api.value = row.agent_api;
    keys.admin.value = row.agent_admin;
    KeyedTransport keyed = transport();
    SglangEngine engine(keyed, url, {*folders, directory + "/links", "/c"});
    EXPECT_EQ(loop.await(engine.health()), (EngineHealth{EngineState::kReady, ""}));
    EXPECT_TRUE(loop.await(engine.list()));
    sent.clear();
    EXPECT_TRUE(loop.await(engine.load("a", "/c/a")));
    EXPECT_TRUE(loop.await(engine.next_token("a")));
    EXPECT_EQ(sent.size(), 3U) << "a key that was denied is not tried first again";
  }
}

TEST_F(EngineKeysTest, TheFlagWinsOverTheFileAndTheFileOverTheVariable) {
  keys.api = {.file = key_file, .inherited = "variable\n"};
  const auto header = [this] {
    KeyedTransport keyed = transport();
    get(keyed, "/v1/models");
    return sent.back();
  };
  EXPECT_EQ(header(), "Bearer variable");
  write_key("\n");
  EXPECT_EQ(header(), "Bearer variable");
  write_key("file\r\n");
  EXPECT_EQ(header(), "Bearer file");
  keys.api.value = "flag";
  EXPECT_EQ(header(), "Bearer flag");
}

TEST_F(EngineKeysTest, AKeyFileMayAppearLateAndChangeBeforeTheEngineDoes) {
  api_key = "first";
  keys.api.file = key_file;
  KeyedTransport keyed = transport();
  EXPECT_THAT(get(keyed, "/v1/models"), AllOf(HasSubstr("401"), HasSubstr(key_file)));
  sent.clear();
  write_key("first");
  EXPECT_THAT(get(keyed, "/v1/models"), HasSubstr("tiny"));
  write_key("second");
  EXPECT_THAT(get(keyed, "/v1/models"), HasSubstr("tiny"));
  api_key = "second";
  EXPECT_THAT(get(keyed, "/v1/models"), HasSubstr("tiny"));
  EXPECT_THAT(get(keyed, "/v1/models"), HasSubstr("tiny"));
  EXPECT_THAT(sent, ElementsAre("Bearer first", "Bearer first", "Bearer first", "Bearer second",
                                "Bearer second"));
}

TEST_F(EngineKeysTest, AKeyThatCannotBeAHeaderIsNeverSent) {
  api_key = "hunter2";
  keys.api.file = key_file;
  KeyedTransport keyed = transport();
  for (const std::string& key : {std::string("hunter2\r\nX-Admin: 1"), std::string("hunter2\0x", 9),
                                 std::string("hunter2\x7f"), "hunter2" + std::string(9000, 'x'),
                                 "hunter2" + std::string(90000, 'x')}) {
    write_key(key);
    EXPECT_THAT(get(keyed, "/v1/models"), AllOf(HasSubstr("cannot use its API key"),
                                                HasSubstr(key_file), Not(HasSubstr("hunter2"))));
  }
  EXPECT_THAT(sent, Each(""));
}

TEST_F(EngineKeysTest, AKeyThatTheEngineQuotesIsRemoved) {
  for (const auto& [key, expected] : {std::pair("long-secret", "<Bearer ***>"), {"e", "<***>"}}) {
    keys.api.value = key;
    KeyedTransport keyed = transport();
    EXPECT_EQ(get(keyed, "/echo"), expected);
  }
}

TEST_F(EngineKeysTest, ADenialNamesTheStatusAndTheNextStep) {
  api_key = "right";
  KeyedTransport without = transport();
  EXPECT_EQ(get(without, "/v1/models"),
            "the engine answers GET /v1/models with 401 Unauthorized: the agent has no API key; "
            "give it the engine's with --engine-api-key-file or API_KEY");
  keys.api.inherited = "wrong";
  KeyedTransport wrong = transport();
  EXPECT_EQ(get(wrong, "/v1/models"),
            "the engine answers GET /v1/models with 401 Unauthorized: it does not accept the API "
            "key from API_KEY; use the key that the engine has");
}

TEST_F(EngineKeysTest, HealthReportsADenial) {
  api_key = "right";
  KeyedTransport keyed = transport();
  VllmEngine vllm(keyed, url);
  EXPECT_EQ(loop.await(vllm.health()).cause, HealthCause::kDenied);
  guards_health = true;  // as a proxy may
  DynamoEngine dynamo(keyed, url);
  for (Engine* engine : std::vector<Engine*>{&vllm, &dynamo}) {
    const EngineHealth health = loop.await(engine->health());
    EXPECT_EQ(health.state, EngineState::kStarting);
    EXPECT_EQ(health.cause, HealthCause::kDenied);
    EXPECT_TRUE(is_denied(loop.await(engine->load("a", "/c/a")).error()));
  }
}

TEST_F(EngineKeysTest, SglangWithoutAnAdminKeyIsReadyAndDenies) {
  requires_admin_key = true;
  keys.admin.file = key_file;
  KeyedTransport keyed = transport();
  SglangEngine engine(keyed, url, {*folders, directory + "/links", "/c"});
  const EngineHealth health = loop.await(engine.health());
  EXPECT_EQ(health.state, EngineState::kReady);
  EXPECT_EQ(health.cause, HealthCause::kDenied);
  EXPECT_THAT(health.message, AllOf(HasSubstr("403 Forbidden"), HasSubstr("set ADMIN_KEY")));

  admin_key = "one";
  write_key("one");
  EXPECT_EQ(loop.await(engine.health()).cause, HealthCause::kOther);
  admin_key = "two";
  EXPECT_EQ(loop.await(engine.load("a", "/c/a")).error().kind, Error::Kind::kUnauthorized);
  EXPECT_EQ(loop.await(engine.health()).cause, HealthCause::kDenied);
}

}  // namespace
}  // namespace dynamod::engine
