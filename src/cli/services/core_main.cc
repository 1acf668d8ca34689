// A program for development with only the operator, the agent and the gateway. It builds without
// src/local, the plugin and the dashboard.
#include <algorithm>

#include "base/system/env.h"
#include "cli/framework/command.h"
#include "cli/framework/command_line.h"
#include "cli/framework/command_list.h"
#include "cli/services/service_commands.h"

int main(int argc, char** argv) {
  namespace cli = dynamod::cli;
  const dynamod::Env env = cli::prepare_environment();
  cli::Command program{.name = "dynamod-core",
                       .help = "The operator, the agent and the gateway of dynamod."};
  cli::Commands commands(program);
  cli::add_service_commands(commands, env);
  return cli::run_program(program, {argv + std::min(argc, 1), argv + argc}, env);
}
