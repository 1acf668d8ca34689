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

}  // namespace
}  // namespace dynamod::engines
