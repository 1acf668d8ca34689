// The only file that includes CLI11, which is slow to compile.
#include "cli/framework/split_words.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>

namespace dynamod::cli {

namespace {

const std::vector<Argument>& help_flags() {
  static const std::vector<Argument> kFlags{
      {.name = "-h,--help", .help = "describe the command", .type = ValueType::kSwitch},
      {.name = "--help-all", .type = ValueType::kSwitch}};
  return kFlags;
}

void declare_argument(CLI::App& app, const Argument& argument) {
  if (argument.repeats == Repeats::kAfterDashes) return;
  if (!argument.takes_value()) {
    app.add_flag(argument.name)->take_all();
    return;
  }
  CLI::Option* option = app.add_option(argument.name);
  if (argument.type == ValueType::kBoolean) option->expected(0, 1)->default_str("true");
  if (argument.repeats > Repeats::kEachFlag) option->expected(1, -1)->allow_extra_args();
  if (argument.is_flag()) option->take_all();
}

// Only the commands that `words` name are declared.
void declare_command(CLI::App& app, CommandPath& path, const std::vector<std::string>& words) {
  app.set_help_flag();
  app.allow_extras();
  app.require_subcommand(0, 1);  // so that a model may have the name of a command
  for (const Argument* argument : accepted_arguments(path)) declare_argument(app, *argument);
  for (const Command& command : path.back()->commands) {
    if (std::ranges::find(words, command.name) == words.end()) continue;
    path.push_back(&command);
    declare_command(*app.add_subcommand(command.name), path, words);
    path.pop_back();
  }
}

void collect_values(const CLI::App& app, SplitWords& split) {
  for (const Argument* argument : accepted_arguments(split.path)) {
    if (argument->repeats == Repeats::kAfterDashes) continue;
    for (const std::string& value : app.get_option(argument->key())->results()) {
      const bool is_bare = value == "true" && !argument->implied.empty();
      split.given.values[argument->key()].push_back(is_bare ? argument->implied : value);
    }
  }
  for (std::string& word : app.remaining()) {
    if (word != "--") split.unknown.push_back(std::move(word));
  }
  if (app.get_subcommands().empty()) return;
  const CLI::App& child = *app.get_subcommands().front();
  const std::vector<Command>& commands = split.path.back()->commands;
  split.path.push_back(&*std::ranges::find(commands, child.get_name(), &Command::name));
  collect_values(child, split);
}

SplitWords split_all(const Command& program, std::vector<std::string> words) {
  SplitWords split{.path = {&program}};
  CLI::App app;
  declare_command(app, split.path, words);
  // kubectl accepts -o=yaml and -n=team; CLI11 would keep the "=".
  for (std::string& word : words) {
    if (word == "--") break;
    if (word.size() > 3 && (word.starts_with("-o=") || word.starts_with("-n="))) word.erase(2, 1);
  }
  std::ranges::reverse(words);
  try {
    app.parse(words);
  } catch (const CLI::ParseError& error) {
    const std::string text = error.what();
    split.problem =
        text.ends_with("missing") ? text.substr(0, text.find(':')) + " needs a value" : text;
  }
  collect_values(app, split);
  return split;
}

}  // namespace

std::vector<const Argument*> accepted_arguments(const CommandPath& path) {
  std::vector<const Argument*> accepted;
  for (const Argument& argument : path.back()->arguments) accepted.push_back(&argument);
  for (const Argument& argument : help_flags()) accepted.push_back(&argument);
  for (const Command* command : path) {
    for (const Argument& argument : command->arguments) {
      if (argument.is_shared && std::ranges::count(accepted, argument.key(), &Argument::key) == 0)
        accepted.push_back(&argument);
    }
  }
  return accepted;
}

SplitWords split_words(const Command& program, std::vector<std::string> words) {
  const auto dashes = std::ranges::find(words, "--");
  SplitWords split = split_all(program, {words.begin(), dashes});
  if (dashes == words.end()) return split;
  const std::vector<Argument>& arguments = split.path.back()->arguments;
  const auto rest = std::ranges::find(arguments, Repeats::kAfterDashes, &Argument::repeats);
  if (rest == arguments.end()) return split_all(program, std::move(words));
  split.given.values[rest->key()].assign(dashes + 1, words.end());
  return split;
}

}  // namespace dynamod::cli
