// The key variables and admin routes of each engine.
#include "cli/adapters/agent_keys.h"

#include <utility>

#include "protocol/engines/engine_traits.h"

namespace dynamod::cli {

Result<engine::EngineKeys> engine_keys(const AgentFlags& flags, const Env& env) {
  engine::EngineKeys keys{{"--engine-api-key", flags.api_key.value, flags.api_key.file},
                          {"--engine-admin-key", flags.admin_key.value, flags.admin_key.file}};
  const engines::EngineTraits& traits = *engines::find_engine(flags.engine);
  switch (traits.kind) {
    case engines::EngineKind::kVllm:
      keys.api.variable = "VLLM_API_KEY";
      break;
    case engines::EngineKind::kSglang:
      keys.api.variable = "SGLANG_API_KEY";
      keys.admin.variable = "SGLANG_ADMIN_API_KEY";
      keys.admin_paths = {traits.routes.load, traits.routes.unload};
      break;
    case engines::EngineKind::kDynamo:
    case engines::EngineKind::kMock:
      break;
  }
  for (engine::KeySource* source : {&keys.api, &keys.admin}) {
    if (auto key = engine::parse_key(source->value); !key)
      return std::unexpected(std::move(key).error().within(source->flag));
    source->inherited = env.get(source->variable);
  }
  return keys;
}

}  // namespace dynamod::cli
