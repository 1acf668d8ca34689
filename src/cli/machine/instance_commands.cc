#include "cli/machine/instance_commands.h"

#include <algorithm>

#include "cli/framework/command_line.h"
#include "cli/machine/status_command.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/plugin.h"
#include "cli/plugin/session.h"
#include "local/up/directories.h"

namespace dynamod::cli {
namespace {

Argument instance_argument() {
  return {.name = "--data-dir",
          .help = "directory of a demo, serve or up; default: the one that runs",
          .completes = Completes::kFiles,
          .variable = "DYNAMOD_DATA_DIR"};
}

// An instance that was killed counts as running while its pods do.
Result<std::string> meant_directory(const Arguments& arguments, const Env& env) {
  if (arguments.has("--data-dir")) return arguments.text("--data-dir");
  ui::Targets targets = find_targets(env);
  for (const std::string& directory : known_directories(env)) {
    if (std::ranges::count(targets.running, directory) == 0 && has_leftover_pods(directory))
      targets.running.push_back(directory);
  }
  TRY(const std::string directory, ui::choose_target(targets, ui::Spelling::kMachine));
  return directory.empty() ? default_data_dir(env) : directory;
}

}  // namespace

Command down_command(const Env& env) {
  const auto run = [&env](const CommandLine& line) {
    const Result<std::string> directory = meant_directory(line.arguments, env);
    return report_result(directory ? run_down(*directory, env)
                                   : std::unexpected(directory.error()));
  };
  return {.name = "down",
          .help = "stop the demo, serve or up that runs on this machine",
          .arguments = {instance_argument()},
          .run = run};
}

Command machine_status_command(Command overview, const Env& env) {
  std::erase_if(overview.arguments,
                [](const Argument& flag) { return flag.is_shared && flag.key() != "--namespace"; });
  overview.arguments.push_back(instance_argument());
  overview.footer =
      "It describes this machine. `dynamod kubectl status` prints the same for a cluster.";
  overview.run = [tables = overview.run, &env](CommandLine line) {
    const Result<std::string> directory = meant_directory(line.arguments, env);
    if (!directory) return report_result(std::unexpected(directory.error()));
    line.arguments.values["--data-dir"] = {*directory};
    if (line.arguments.values.size() > 1) return tables(line);
    if (const Result<> running = check_running(*directory, env); !running)
      return report_result(running);
    return plugin::top_level_commands({plugin::instance_status_command()}, env).front().run(line);
  };
  return overview;
}

}  // namespace dynamod::cli
