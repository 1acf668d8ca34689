// Which keys each engine's agent takes from its environment.
#include "cli/adapters/agent_keys.h"

#include <gtest/gtest.h>

namespace dynamod::cli {
namespace {

TEST(AgentKeys, AnEngineGetsOnlyItsOwnVariables) {
  const Env env({{"VLLM_API_KEY", "v"}, {"SGLANG_API_KEY", "s"}, {"SGLANG_ADMIN_API_KEY", "a"}});
  for (const auto& [engine, expected] :
       {std::pair("vllm", "v/"), {"sglang", "s/a"}, {"dynamo", "/"}, {"mock", "/"}}) {
    AgentFlags flags;
    flags.engine = engine;
    const engine::EngineKeys keys = engine_keys(flags, env).value();
    EXPECT_EQ(keys.api.inherited + "/" + keys.admin.inherited, expected) << engine;
  }
}

TEST(AgentKeys, AFlagThatCannotBeAHeaderIsRefusedWithoutItsValue) {
  AgentFlags flags;
  flags.engine = "sglang";
  flags.admin_key.value = "hunter2\nHost: other";
  EXPECT_EQ(engine_keys(flags, Env()).error().message,
            "--engine-admin-key: the key contains a line break or a control character");
}

}  // namespace
}  // namespace dynamod::cli
