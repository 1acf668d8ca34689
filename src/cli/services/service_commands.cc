// The three commands, and what Kubernetes and an engine add to their environment.
#include "cli/services/service_commands.h"

#include <stdlib.h>

#include "base/system/env.h"
#include "cli/adapters/agent_command.h"
#include "cli/adapters/agent_options.h"
#include "cli/framework/command_list.h"
#include "cli/services/gateway_command.h"
#include "cli/services/gateway_options.h"
#include "cli/services/operator_command.h"
#include "cli/services/operator_options.h"
#include "protocol/engines/engine_environment.h"

namespace dynamod::cli {

namespace {

// Kubernetes gives each pod NAME_PORT=tcp://... for every Service of its namespace. A Service named
// dynamod-worker would set --worker-port.
void drop_service_links(const Env& env) {
  for (const auto& [name, value] : env.all()) {
    if (name.starts_with("DYNAMOD_") && name.ends_with("_PORT") && value.contains("://"))
      ::unsetenv(name.c_str());
  }
}

// An injected agent takes some of its engine's settings. The flags are parsed afterwards.
void adopt_engine_variables() {
  for (const auto& [name, value] : engines::adopted_engine_variables(Env::of_process().all()))
    ::setenv(name.c_str(), value.c_str(), 0);
}

}  // namespace

Env prepare_environment() {
  adopt_engine_variables();
  drop_service_links(Env::of_process());
  return Env::of_process();
}

void add_service_commands(Commands& commands, const Env& env) {
  const auto with_env = [&env](auto run) {
    return [&env, run](const auto& flags) { return run(flags, env); };
  };
  commands.add<OperatorOptions>("operator", "run the controllers against a cluster",
                                add_operator_flags, with_env(run_operator));
  commands.add<AgentFlags>(
      "agent", "serve /v1/loras beside an inference engine: fetch, verify and load adapters",
      add_agent_flags, with_env(run_agent));
  commands.add<GatewayFlags>("gateway",
                             "serve all adapters at one endpoint, and load them on demand",
                             add_gateway_flags, with_env(run_gateway));
}

}  // namespace dynamod::cli
