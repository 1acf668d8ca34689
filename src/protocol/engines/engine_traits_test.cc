// What the users of the table rely on in every row.
#include "protocol/engines/engine_traits.h"

#include <gmock/gmock.h>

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

}  // namespace
}  // namespace dynamod::engines
