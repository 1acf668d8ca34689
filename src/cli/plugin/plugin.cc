// Runs a command, and turns its result into a message and an exit status.
#include "cli/plugin/plugin.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "cli/framework/command_line.h"
#include "cli/plugin/cluster_names.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/session_flags.h"
#include "install/version.h"
#include "local/up/directories.h"
#include "ui/console.h"

namespace dynamod::plugin {

namespace {

constexpr Duration kCompletionLimit = std::chrono::seconds(5);  // the user's shell waits

Async<> connect_and_run(Session& session, const SessionCommand& command, Arguments arguments) {
  if (command.connects == Connects::kBeforeRun) CO_CHECK(co_await session.connect());
  co_return co_await command.run(session, std::move(arguments));
}

// The client's errors name the resource, but not the server.
std::string server_hint(const Session& session, const Error& error) {
  const Url& server = session.access().server;
  const bool is_unreachable =
      error.kind == Error::Kind::kUnavailable && session.is_cluster_unreachable();
  if (!is_unreachable || error.message.contains(server.origin())) return "";
  return fmt::format("\nThe kubeconfig names the API server {}. Check that it runs, and --context.",
                     server.origin());
}

int run_command(const SessionCommand& command, const cli::CommandLine& line, const Env& env) {
  if (const std::string problem = shared_flags_problem(command, line.arguments); !problem.empty())
    return cli::report_usage(line.path, problem);
  const std::string& program = line.path.front()->name;
  const bool is_top_level = program == "dynamod";
  const std::string prefix = is_top_level ? "dynamod: " : "error: ";
  Arguments arguments = line.arguments;
  if (const Result<> read = command.read_input ? command.read_input(arguments) : Result<>();
      !read) {
    Session::note(prefix + read.error().message);
    return cli::kExitFailed;
  }
  cli::ProcessDoors process(LogLevel::kError);
  SessionOptions options =
      session_options(arguments, is_top_level ? cli::program_word(env) : program);
  options.is_top_level = is_top_level;
  options.names_target = command.changes && (is_top_level || command.name == "apply");
  Session session(process, env, std::move(options));
  const Result<> ended = session.run(connect_and_run(session, command, std::move(arguments)));
  if (ended) return 0;
  if (session.usage_was_wrong()) return cli::report_usage(line.path, ended.error().message);
  if (!ended.error().message.empty())
    Session::note(prefix + ended.error().message + server_hint(session, ended.error()));
  return cli::kExitFailed;
}

cli::Command declared_command(const SessionCommand& command, const Env& env) {
  cli::Command declared{.name = command.name.substr(command.name.find(' ') + 1),
                        .help = command.help,
                        .arguments = command.arguments};
  std::ranges::move(output_flags(command), std::back_inserter(declared.arguments));
  for (const std::string& example : command.examples)
    declared.examples.push_back(example.substr(std::min(example.size(), command.name.size() + 1)));
  if (!command.run) return declared;
  declared.run = [command, &env](const cli::CommandLine& line) {
    return run_command(command, line, env);
  };
  return declared;
}

Async<> add_names(Session& session, cli::Completion& completion) {
  CO_TRY(const auto names, co_await with_timeout(session.clock(), kCompletionLimit, "complete",
                                                 names_to_complete(session, completion.source)));
  for (const std::string& name : names) completion.candidates.push_back({name});
  co_return Result<>();
}

}  // namespace

cli::Command plugin_program(std::string name, const std::vector<SessionCommand>& commands,
                            const Env& env) {
  cli::Command program{.name = std::move(name),
                       .help = "add, inspect and roll out DynamoModels",
                       .arguments = shared_flags()};
  program.footer = fmt::format("`{} COMMAND --help` describes a command.", program.name);
  for (const SessionCommand& command : commands) {
    cli::Command& parent = command.name.contains(' ') ? program.commands.back() : program;
    parent.commands.push_back(declared_command(command, env));
    parent.commands.back().footer =
        "-n, --context, --kubeconfig, --server, --token and --as work as in kubectl.";
  }
  return program;
}

std::vector<cli::Command> top_level_commands(const std::vector<SessionCommand>& commands,
                                             const Env& env) {
  cli::Command program = plugin_program("dynamod", commands, env);
  program.argument("--kubeconfig").from("DYNAMOD_KUBECONFIG");
  program.argument("--context").from("DYNAMOD_CONTEXT");
  std::erase_if(program.arguments, [](const Argument& flag) { return flag.help.empty(); });
  for (Argument& flag : program.arguments) {
    if (flag.variable.empty() && flag.completes != Completes::kNamespaces) flag.help.clear();
  }
  program.arguments.push_back(
      {.name = "--data-dir",
       .help = "directory of a running demo, serve or up; default: the only one",
       .completes = Completes::kFiles,
       .is_shared = true,
       .refused = "--server"});
  for (cli::Command& command : program.commands) {
    std::ranges::copy(program.arguments, std::back_inserter(command.arguments));
    command.footer = "--server, --token and --as work as in kubectl.";
  }
  return std::move(program.commands);
}

int run_plugin(const std::string& name, std::vector<std::string> words, const Env& env) {
  if (words.size() == 1 && (words.front() == "version" || words.front() == "--version"))
    return cli::write_output(cli::version_text() + "\n") ? 0 : cli::kExitFailed;
  if (!words.empty() && words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  return cli::run_program(plugin_program(name, all_commands(), env), std::move(words), env);
}

int run_completer(const cli::Command& program, std::vector<std::string> words,
                  cli::CompletionFormat format, const Env& env) {
  cli::Completion completion = cli::plan_completion(program, std::move(words));
  cli::ProcessDoors process(LogLevel::kError);
  Session session(process, env, session_options(completion.arguments, program.name));
  (void)session.run(add_names(session, completion));  // a shell has no place for an error
  return cli::write_output(cli::completion_text(completion, format)) ? 0 : cli::kExitFailed;
}

}  // namespace dynamod::plugin
