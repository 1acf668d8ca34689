// What clients of an engine expect of the gateway too: its names, stored responses, CORS, headers
// and limits.
#include "gateway/gateway_fixture.h"
#include "gateway/requests/cors.h"
#include "gateway/requests/headers.h"
#include "protocol/inference/response_id.h"

namespace dynamod::gateway {
namespace {

class EngineClientsTest : public GatewayTest {
 protected:
  EngineClientsTest() : first_(add_worker()), second_(add_worker()) { declare("a"); }

  ClientCall& preflight(const std::string& origin) {
    return send({.method = "OPTIONS",
                 .target = "/v1/chat/completions",
                 .headers = {{"Origin", origin},
                             {"Access-Control-Request-Method", "POST"},
                             {"Access-Control-Request-Headers", "authorization,x-stainless-os"}}});
  }

  ScriptedAgent& first_;
  ScriptedAgent& second_;
};

TEST_F(EngineClientsTest, TheBaseModelHasItsEnginesNamesAndTheirShortestContext) {
  declare("pending", parsed(R"({"status":{"accepted":null}})"));
  first_.state.models = {{"chat", "a", "pending"}, 8192};
  second_.state.models = {{"chat", "base"}, 4096, {"sql"}};
  start();
  const json::value list = parsed(send({.target = "/v1/models"}).body);
  std::vector<std::string> names;
  for (const json::value& model : list.at("data").as_array()) {
    names.push_back(string_at(model, "id"));
    EXPECT_EQ(model.at("max_model_len"), 4096);
  }
  EXPECT_THAT(names, ::testing::ElementsAre("base", "chat", "a"));
  EXPECT_EQ(send(chat("chat")).status, 200);
  EXPECT_EQ(first_.seen.at(0).headers.get("x-dynamod-model"), "chat");
  EXPECT_EQ(send(chat("a")).headers.get("x-dynamod-version"), "stable");
  EXPECT_EQ(send(chat("pending")).status, 404) << "an adapter's name never means the base model";
  EXPECT_THAT(logged(), HasSubstr("pod=w1 adapters=sql"));

  first_.state.models = second_.state.models = placement::EngineModels{{"renamed"}};
  propagate();
  EXPECT_EQ(send(chat("chat")).status, 404);
  api.remove("pods", "ns", "w0");
  api.remove("pods", "ns", "w1");
  propagate();
  EXPECT_EQ(send(chat("renamed")).status, 503) << "it is held for the next worker";
}

TEST_F(EngineClientsTest, AStoredResponseIsFoundByItsIdAlone) {
  second_.state.requests = 50;
  start();
  const std::string uid = string_at(api.find("pods", "ns", "w1").value(), "metadata.uid");
  const std::string tag = sha256_hex(uid).substr(0, inference::kResponseTagDigits);
  const std::string id = inference::with_response_tag("resp_1", tag);
  const auto follow_up = [&id](const char* model) {
    return post(encode_json(json::object{{"model", model}, {"previous_response_id", id}}),
                "/v1/responses");
  };
  EXPECT_EQ(send(follow_up("base")).worker(), "w1");
  EXPECT_EQ(send(follow_up("a")).worker(), "w1");
  EXPECT_EQ(send({.target = "/v1/responses/" + id}).worker(), "w1");
  EXPECT_EQ(send(post("", "/v1/responses/" + id + "/cancel")).worker(), "w1");
  for (const auto& seen : second_.seen) EXPECT_EQ(seen.headers.get("x-dynamod-response-tag"), tag);
  second_.replies = {{.status = 503}};
  EXPECT_EQ(send(follow_up("base")).status, 503);
  EXPECT_TRUE(first_.seen.empty());

  api.remove("pods", "ns", "w1");
  propagate();
  EXPECT_EQ(send({.target = "/v1/responses/" + id}).error("code"), "response_not_found");
  EXPECT_EQ(send(follow_up("base")).worker(), "w0");
}

TEST_F(EngineClientsTest, DynamosFrontendGetsNoAdaptersRequestOnAPathThatIgnoresModel) {
  options_.frontend = parse_url("http://" + address_of(0)).value();
  start();
  EXPECT_EQ(send(post(R"({"model":"a"})", "/generate")).status, 404);
  EXPECT_TRUE(first_.seen.empty());
}

TEST_F(EngineClientsTest, NoOriginIsAllowedByDefault) {
  start();
  const ClientCall& call = preflight("https://chat.example");
  EXPECT_THAT(call.error("message"), HasSubstr("--cors-origin"));
  EXPECT_FALSE(call.headers.find("access-control-allow-origin"));
}

TEST_F(EngineClientsTest, AGatewayOnAUsersMachineRefusesWebPagesButNoLocalTool) {
  options_.open_to = OpenTo::kLocalPrograms;
  options_.cors_origins = {"https://chat.example"};
  start();
  const auto code_for = [this](const char* header, const char* value) {
    http::Request request = chat("base");
    request.headers = {{header, value}};
    const ClientCall& call = send(std::move(request));
    return call.status == 200 ? "" : call.error("code");
  };
  for (const char* origin : {"https://page.example", "null", "http://localhost.example", "",
                             "http://127.0.0.1.example:8000", "http://192.0.2.1"})
    EXPECT_EQ(code_for("Origin", origin), "origin_not_allowed") << origin;
  for (const char* origin :
       {"http://localhost:3000", "http://127.0.0.1", "http://[::1]:8", "https://tauri.localhost",
        "file://", "vscode-webview://1", "chrome-extension://a", "https://chat.example"})
    EXPECT_EQ(code_for("Origin", origin), "") << origin;
  for (const char* host : {"page.example:8000", "localhost.example", "page.example.", "a b"})
    EXPECT_EQ(code_for("Host", host), "host_not_allowed") << host;
  for (const char* host :
       {"localhost:8000", "LOCALHOST.", "127.0.0.1:8000", "[::1]:8000", "10.0.2.2",
        "host.docker.internal:8000", "laptop", "fleet-gateway.team.svc"})
    EXPECT_EQ(code_for("Host", host), "") << host;
}

TEST_F(EngineClientsTest, AGatewayForOtherMachinesAcceptsAnyHostName) {
  options_.open_to = OpenTo::kPrograms;
  start();
  EXPECT_EQ(send({.target = "/v1/models", .headers = {{"Host", "gpu.example"}}}).status, 200);
  EXPECT_EQ(preflight("https://page.example").status, 403);
}

TEST_F(EngineClientsTest, AListedOriginNeedsNoKeyForItsPreflightAndCanReadErrors) {
  options_.cors_origins = {"https://chat.example"};
  start();
  ASSERT_TRUE(gateway_->shared().keys.replace("key"));
  const ClientCall& allowed = preflight("https://chat.example");
  EXPECT_EQ(allowed.status, 200);
  EXPECT_EQ(allowed.headers.get("access-control-allow-headers"), "authorization,x-stainless-os");
  EXPECT_FALSE(preflight("https://chat.example.org").headers.find("access-control-allow-origin"));
  for (const auto& [key, status] : {std::pair("key", 200), {"wrong", 401}}) {
    http::Request request = chat("a");
    request.headers = {{"Origin", "https://chat.example"}, {"x-api-key", key}};
    const ClientCall& call = send(std::move(request));
    EXPECT_EQ(call.status, status);
    EXPECT_EQ(call.headers.get("access-control-allow-origin"), "https://chat.example");
    EXPECT_EQ(call.headers.get("vary"), "Origin");
  }
}

TEST_F(EngineClientsTest, OnlyAGatewayWithoutKeysLeavesTheClientsKeysToTheAgent) {
  start();
  const auto passed_on = [this](http::Headers headers) {
    first_.seen.clear();
    second_.seen.clear();
    http::Request request = chat("base");
    request.headers = std::move(headers);
    EXPECT_EQ(send(std::move(request)).status, 200);
    return (first_.seen.empty() ? second_ : first_)
        .seen.back()
        .headers.get(placement::kClientKeysHeader);
  };
  EXPECT_EQ(passed_on({{"x-dynamod-client-keys", "forged"}}), "-");
  EXPECT_EQ(passed_on({{"Authorization", "Bearer a"}, {"x-api-key", "b"}}),
            sha256_hex("a") + "," + sha256_hex("b"));
  ASSERT_TRUE(gateway_->shared().keys.replace("key"));
  EXPECT_EQ(passed_on({{"x-api-key", "key"}}), "");
}

TEST_F(EngineClientsTest, FlagsSetTheHeadersAndTheLimits) {
  options_.forward_headers = {"x-team", "x-trace"};
  options_.answer_limit = seconds(20);
  options_.body_bytes_max = std::size_t{1} << 20;
  start();
  first_.usual.delay = second_.usual.delay = seconds(21);
  http::Request request = chat("base");
  request.headers = {{"x-dynamod-forward", "forged"}};
  const ClientCall& late = send(std::move(request));
  EXPECT_EQ(late.status, 504);
  EXPECT_THAT(late.error("message"), HasSubstr("--answer-limit"));
  EXPECT_EQ(first_.seen.at(0).headers.get("x-dynamod-forward"), "x-team,x-trace");
  EXPECT_EQ(send(post(std::string(options_.body_bytes_max + 1, ' '))).status, 413);
}

TEST(GatewayFlags, OriginsAreSpelledAsBrowsersSendThem) {
  EXPECT_EQ(parse_origin(" HTTPS://Chat.Example:443/"), "https://chat.example");
  for (const char* good : {"*", "http://localhost:3000", "http://[::1]:443", "app://obsidian.md"}) {
    EXPECT_EQ(parse_origin(good), good);
  }
  for (const char* bad : {"", "null", "chat.example", "localhost:3000", "https://a/b",
                          "https://*.a", "https://u@a", "https://a?b"}) {
    EXPECT_FALSE(parse_origin(bad)) << bad;
  }
}

TEST(GatewayFlags, CredentialsAndOwnHeadersCannotBeForwarded) {
  EXPECT_EQ(parse_forward_header(" X-Team"), "x-team");
  for (const char* bad : {"", "a: b", "a,b", "Authorization", "Connection", "X-Dynamod-Uri"}) {
    EXPECT_FALSE(parse_forward_header(bad)) << bad;
  }
}

}  // namespace
}  // namespace dynamod::gateway
