// What the users of the table rely on in every row.
#include "protocol/engines/engine_traits.h"

#include <gmock/gmock.h>

#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::engines {
namespace {

TEST(EngineTraits, EveryRowIsFoundByKindAndByName) {
  for (const EngineTraits& engine : all_engines()) {
    EXPECT_EQ(&traits_of(engine.kind), &engine);
    EXPECT_EQ(find_engine(engine.name), &engine);
    EXPECT_LE(engine.dynamo_flag_count, engine.lora_flags.size());
  }
  EXPECT_EQ(find_engine("trtllm"), nullptr);
}

TEST(EngineTraits, AStandaloneEngineHasAllThatTheAgentNeeds) {
  ASSERT_THAT(standalone_engine_names(), ::testing::ElementsAre("vllm", "sglang"));
  for (const std::string& name : standalone_engine_names()) {
    const EngineTraits& engine = *find_engine(name);
    EXPECT_NE(engine.port, kSystemPort);
    EXPECT_FALSE(engine.lora_flags.empty());
    EXPECT_FALSE(engine.adapter_field.empty());
    EXPECT_THAT(engine.routes.load, ::testing::StartsWith("/"));
    EXPECT_THAT(engine.routes.unload, ::testing::StartsWith("/"));
  }
}

TEST(EngineTraits, ABehaviorStartsWithItsVersionAndBelongsToOneEngine) {
  const auto skips = [](std::string_view version, EngineKind kind = EngineKind::kVllm) {
    return has_behavior(kind, parse_engine_version(version), Behavior::kSkipsEmbeddings);
  };
  for (const char* version : {"0.35", "v0.36.0", "0.100.1rc1.dev5+cpu", "1.0"})
    EXPECT_TRUE(skips(version)) << version;
  for (const char* version : {"0.34.9", "0.4", "", "v", "1", "1.", "latest", "99999999999.1"})
    EXPECT_FALSE(skips(version)) << version;
  EXPECT_FALSE(skips("1.0", EngineKind::kSglang));
  EXPECT_FALSE(is_newer_than_known(EngineKind::kVllm, parse_engine_version("0.36.9")));
  EXPECT_TRUE(is_newer_than_known(EngineKind::kVllm, parse_engine_version("0.37.0")));
  EXPECT_FALSE(is_newer_than_known(EngineKind::kVllm, std::nullopt));
}

json::object dynamo_container(std::string_view text) {
  return decode_json(text).value().as_object();
}

TEST(DynamoVersion, ComesFromTheVariableOrFromTheTagOfDynamosOwnImage) {
  const struct {
    std::string_view container;
    std::string_view version;
  } cases[] = {
      {R"({"image":"nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"})", "1.6"},
      {R"({"image":"nvcr.io/nvidia/ai-dynamo/mocker:0.9.1-cuda13@sha256:0"})", "0.9"},
      {R"({"image":"mirror:5000/sglang-runtime:1.7.0.dev20261026"})", "1.7"},
      {R"({"image":"nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest"})", ""},
      {R"({"image":"mirror:5000/vllm-runtime"})", ""},
      {R"({"image":"acme/worker:1.2.1"})", ""},
      {R"({"image":"acme/vllm-runtime:0.11.0"})", ""},
      {R"({"image":"acme/worker:7.0","env":[{"name":"DYNAMOD_RUNTIME_VERSION","value":"1.2.1"}]})",
       "1.2"},
      {"{}", ""}};

  for (const auto& one : cases) {
    const std::optional<EngineVersion> version = dynamo_version(dynamo_container(one.container));
    EXPECT_EQ(version ? version->text() : "", one.version) << one.container;
  }
}

TEST(DynamoVersion, AnUnknownOneRoutesToHoldersAndGetsNoHealthCheck) {
  EXPECT_TRUE(dynamo_has({}, Behavior::kRoutesToHolders));
  EXPECT_FALSE(dynamo_has({}, Behavior::kChecksHealth));
}

TEST(RouterSettings, AreReadFromFlagsVariablesAndShellText) {
  const struct {
    std::string_view container;
    bool refuses_lora;
  } cases[] = {
      {"{}", false},
      {R"({"args":["--router-mode","kv"]})", false},
      {R"({"args":["--router-mode=random"]})", false},
      {R"({"args":["--router-mode","least-loaded"]})", true},
      {R"({"args":["--router-mode=power-of-two"]})", true},
      {R"({"args":["--router-mode=direct","--router-mode=kv"]})", false},
      {R"({"args":["--router-session-affinity-ttl-secs","60"]})", true},
      {R"({"args":["--router-mode=kv","--router-session-affinity-ttl-secs=60"]})", false},
      {R"({"env":[{"name":"DYN_ROUTER_MODE","value":"direct"}]})", true},
      {R"({"env":[{"name":"DYN_ROUTER_MODE","value":"direct"}],"args":["--router-mode=kv"]})",
       false},
      {R"({"env":[{"name":"DYN_ROUTER_SESSION_AFFINITY_TTL_SECS","value":"9"}]})", true},
      {R"x({"env":[{"name":"M","value":"direct"}],"args":["--router-mode=$(M)"]})x", true},
      {R"({"command":["sh","-c","python3 -m dynamo.frontend --router-mode 'direct'"]})", true},
      {R"({"command":["sh","-c","export DYN_ROUTER_MODE=direct; exec frontend"]})", true},
      {R"({"command":["sh","-c","DYN_ROUTER_MODE=direct frontend"]})", true},
      {R"({"command":["sh","-c","frontend # --router-mode direct"]})", false},
      {R"({"env":[{"name":"DYN_ROUTER_MODE","valueFrom":{"configMapKeyRef":{}}}]})", false}};

  for (const auto& one : cases) {
    EXPECT_EQ(read_router_settings(dynamo_container(one.container)).refuses_lora(),
              one.refuses_lora)
        << one.container;
  }
}

}  // namespace
}  // namespace dynamod::engines
