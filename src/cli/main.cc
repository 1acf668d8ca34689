// The one binary: its sub-commands, and what its exit status says (0 done, 1 failed, 2 wrong
// usage).
#include <algorithm>
#include <cstdio>
#include <exception>
#include <string>
#include <string_view>
#include <vector>

#include "cli/adapters/cache_command.h"
#include "cli/adapters/check_command.h"
#include "cli/adapters/push_command.h"
#include "cli/framework/command_line.h"
#include "cli/framework/command_list.h"
#include "cli/framework/flags.h"
#include "cli/framework/help.h"
#include "cli/help_groups.h"
#include "cli/inject_command.h"
#include "cli/machine/apiserver_command.h"
#include "cli/machine/demo_command.h"
#include "cli/machine/envtest_command.h"
#include "cli/machine/instance_commands.h"
#include "cli/machine/logs_command.h"
#include "cli/machine/mock_frontend_command.h"
#include "cli/machine/node_command.h"
#include "cli/machine/runtime_command.h"
#include "cli/machine/up_options.h"
#include "cli/machine/up_steps.h"
#include "cli/manifests_command.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/plugin.h"
#include "cli/serve/serve_command.h"
#include "cli/services/service_commands.h"
#include "cli/uninstall_command.h"
#include "install/version.h"
#include "local/shim/pod_shim.h"
#include "local/up/directories.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

Result<> run_machine_cache(CacheCommandFlags flags, const Env& env) {
  for (const std::string& data_dir : known_directories(env))
    flags.instance_caches.push_back(machine_cache_dir(data_dir));
  return run_cache(flags, env);
}

void add_commands(Commands& commands, const Env& env) {
  const auto with_env = [&env](auto act) {
    return [&env, act](auto&... arguments) { return act(arguments..., env); };
  };
  commands.add<DemoFlags>("demo", "start here: run a small language model with two adapters",
                          with_env(add_demo_flags), with_env(run_demo));
  commands.add(serve_command(env));
  for (Command& command : plugin::top_level_commands(plugin::all_commands(), env)) {
    if (command.name == "status") command = machine_status_command(command, env);
    if (command.name == "ask") {
      // The plugin does not read these: its flags, such as --context, choose the server.
      for (const std::string flag : {"url", "max-tokens", "temperature", "timeout"})
        command.argument("--" + flag).from(environment_name(flag));
    }
    commands.add(std::move(command));
  }
  commands.add<UpOptions>("up", "run a Kubernetes API, a node and the operator on this machine",
                          with_env(add_up_flags), with_env(run_up));
  commands.add(down_command(env));
  commands.add<LogsFlags>("logs", "show the logs of the engine and the other parts on this machine",
                          add_logs_flags, with_env(run_logs));
  commands.add<RuntimeFlags>("runtime", "manage the engines that `dynamod up` runs",
                             add_runtime_flags, with_env(run_runtime));
  add_service_commands(commands, env);
  commands.add<ApiServerFlags>("apiserver", "run the embedded Kubernetes API server alone",
                               add_apiserver_flags, run_apiserver);
  commands.add<ManifestOptions>("manifests", "print the manifests that install the operator",
                                add_manifests_flags, print_manifests);
  commands.add<UninstallFlags>("uninstall", "remove models, graphs and the operator from a cluster",
                               add_uninstall_flags, with_env(run_uninstall));
  commands.add<InjectFlags>("inject", "print a vLLM or SGLang workload with the agent added",
                            add_inject_flags, run_inject);
  commands.add<CheckFlags>("check",
                           "fetch an adapter, describe it, and check that an engine can serve it",
                           add_check_flags, with_env(run_check));
  commands.add<PushFlags>("push", "upload an adapter to an OCI registry and print its DynamoModel",
                          add_push_flags, with_env(run_push));
  commands
      .add<CacheCommandFlags>("cache", "manage the cache of fetched adapters",
                              add_cache_command_flags, with_env(run_machine_cache))
      .run = {};
  // For trying a node alone: `dynamod up` has one.
  commands
      .add<NodeCommandFlags>("node", "run a node that joins an API server", add_node_flags,
                             with_env(run_node))
      .is_hidden = true;
  commands
      .add<MockFrontendFlags>("mock-frontend", "stand in for Dynamo's frontend on one machine",
                              add_mock_frontend_flags, with_env(run_mock_frontend))
      .is_hidden = true;
}

struct HelpFlags {
  std::vector<std::string> command;
  bool manual = false;
  bool markdown = false;
};

Result<> print_help(const Command& app, const HelpFlags& flags) {
  if (flags.manual) return write_output(manual_page(app, version_text()));
  if (flags.markdown) return write_output(reference_page(app));
  CommandPath path{&app};
  for (const std::string& word : flags.command) {
    const Command& parent = *path.back();
    const auto found = std::ranges::find(parent.commands, word, &Command::name);
    if (found == parent.commands.end())
      return fail(Error::Kind::kInvalid, unknown_command_text(parent, word));
    path.push_back(&*found);
  }
  return write_output(help_text(path));
}

void add_help_commands(Commands& commands, const Command& app) {
  commands.add({.name = "version", .help = "print the version", .run = [](const CommandLine&) {
                  return report_result(write_output(version_text() + "\n"));
                }});
  commands.add<std::string>(
      "completion", "print the completion script for a shell",
      [](Command& command, std::string& shell) {
        add_option(command, "shell", shell, "for example: source <(dynamod completion bash)")
            .require()
            .one_of({"bash", "zsh", "fish"});
      },
      [](const std::string& shell) { return write_output(completion_script(shell)); });
  commands.add<HelpFlags>(
      "help", "list the commands, or the flags of one",
      [](Command& command, HelpFlags& flags) {
        add_option(command, "command", flags.command, "the command to describe");
        add_option(command, "--man", flags.manual, "print the manual page, in roff");
        add_option(command, "--markdown", flags.markdown, "print the same in Markdown");
      },
      [&app](const HelpFlags& flags) { return print_help(app, flags); });
}

int run(int argc, const char* const* argv) {
  const Env env = prepare_environment();
  std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  const std::string first = words.empty() ? "" : words.front();
  if (first == "kubectl")
    return plugin::run_plugin("dynamod kubectl", {argv + 2, argv + argc}, env);
  Command app{
      .name = "dynamod",
      .help = 
          "dynamod serves many LoRA adapters from shared vLLM, SGLang or NVIDIA Dynamo workers, on "
          "Kubernetes or on one machine.",
      .footer =
          "`dynamod help COMMAND` describes a command, and --help-all all of them. --version "
          "prints the version."};
  Commands commands(app);
  add_commands(commands, env);
  Command& kubectl =
      commands.add(plugin::plugin_program("dynamod kubectl", plugin::all_commands(), env));
  kubectl.name = "kubectl";
  kubectl.help = "run the commands for models as `kubectl dynamo` does";
  kubectl.is_alias = true;
  add_help_commands(commands, app);
  group_commands(app);
  if (first == kCompleteCommand)
    return plugin::run_completer(app, {argv + 2, argv + argc}, CompletionFormat::kWords, env);
  if (first == "--version") words = {"version"};
  return run_program(app, std::move(words), env);
}

}  // namespace

}  // namespace dynamod::cli

int main(int argc, char** argv) {
  // Before anything else: the supervisor of a pod stays small.
  if (dynamod::shim::is_pod_shim(argc, argv)) return dynamod::shim::run_pod_shim(argc, argv);
  try {
    const std::string_view path = argc > 0 ? argv[0] : "";
    const std::string_view name = path.substr(path.rfind('/') + 1);
    if (dynamod::cli::is_envtest_name(name)) return dynamod::cli::run_as_envtest(name, argc, argv);
    if (name == dynamod::plugin::kProgramName) {
      return dynamod::plugin::run_plugin("kubectl dynamo", {argv + 1, argv + argc},
                                         dynamod::Env::of_process());
    }
    if (name == dynamod::plugin::kCompleterName) {
      const dynamod::Env env = dynamod::Env::of_process();
      return dynamod::plugin::run_completer(
          dynamod::plugin::plugin_program("kubectl dynamo", dynamod::plugin::all_commands(), env),
          {argv + 1, argv + argc}, dynamod::cli::CompletionFormat::kKubectl, env);
    }
    return dynamod::cli::run(argc, argv);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "dynamod: this is a bug: %s\n", error.what());
    return 1;
  }
}
