// Adds variables and defaults to the words, and finds the first problem.
#include "cli/framework/command_line.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/edit_distance.h"
#include "cli/framework/help.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kTyposMax = 2;
constexpr std::size_t kCommandBytesMax = 64;  // a longer word is not a mistyped command

// Words that other tools have taught, and the commands that do the same at some level of ours.
constexpr auto kFamiliarWords = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"chat", "ask"},
    {"describe", "why"},
    {"get", "list ls history"},
    {"list", "ls history"},
    {"ls", "list history"},
    {"ps", "status"},
    {"remove", "delete rm revoke abort gc"},
    {"restart", "down"},
    {"rm", "delete revoke abort gc"},
    {"run", "serve ask"},
    {"show", "why"},
    {"start", "demo serve"},
    {"stop", "down abort"},
});

std::string nearest_command(const Command& parent, std::string_view word) {
  if (word.empty() || word.size() > kCommandBytesMax) return "";
  std::string best;
  std::size_t best_distance = std::min(kTyposMax + 1, word.size());
  for (const Command& command : parent.commands) {
    const std::string& name = command.name;
    const std::size_t distance = name.starts_with(word) ? 0 : base::edit_distance(word, name);
    if (command.is_hidden || distance >= best_distance) continue;
    best = name;
    best_distance = distance;
  }
  return best;
}

// A familiar word is no typo, so it gets no command that merely looks like it.
std::vector<std::string> suggest_commands(const Command& parent, std::string_view word) {
  const auto* familiar =
      std::ranges::find(kFamiliarWords, word, [](const auto& row) { return row.first; });
  const std::string candidates(familiar == kFamiliarWords.end() ? nearest_command(parent, word)
                                                                : familiar->second);
  std::vector<std::string> names;
  for (const auto part : std::views::split(candidates, ' ')) {
    std::string name(part.begin(), part.end());
    if (std::ranges::count(parent.commands, name, &Command::name) > 0)
      names.push_back(std::move(name));
  }
  return names;
}

// The value of an unknown flag may be a secret.
std::string unknown_word_problem(const Command& command, const std::string& word) {
  const bool has_rest =
      std::ranges::count(command.arguments, Repeats::kAfterDashes, &Argument::repeats) > 0;
  if (word.starts_with('-'))
    return fmt::format("unknown flag {:?}{}", word.substr(0, word.find('=')),
                       has_rest ? ". The engine's flags go after --" : "");
  return command.commands.empty() ? "too many arguments" : unknown_command_text(command, word);
}

std::vector<std::string> given_values(const Argument& argument, const Arguments& given,
                                      const Env& env) {
  std::vector<std::string> values = given.list(argument.key());
  if (values.empty() && !argument.variable.empty() && !env.get(argument.variable).empty())
    values = {env.get(argument.variable)};
  if (argument.repeats == Repeats::kNo && values.size() > 1) return {values.back()};
  if (argument.repeats != Repeats::kWithCommas) return values;
  std::vector<std::string> items;
  for (const std::string& value : values) {
    for (const auto item : std::views::split(value, ',')) {
      if (!item.empty()) items.emplace_back(item.begin(), item.end());
    }
  }
  return items;
}

std::string presence_problem(const Argument& argument, const Arguments& given) {
  const std::string key = argument.key();
  if (!given.has(key)) return argument.required ? key + " is required" : "";
  if (!argument.needed.empty() && !given.has(argument.needed))
    return fmt::format("{} requires {}", key, argument.needed);
  if (!argument.refused.empty() && given.has(argument.refused))
    return fmt::format("{} excludes {}", key, argument.refused);
  return "";
}

Result<> store_values(const CommandLine& line) {
  for (const Argument* argument : accepted_arguments(line.path)) {
    if (!argument->store) continue;
    for (const std::string& value : line.arguments.list(argument->key())) {
      if (Result<> stored = argument->store(value); !stored)
        return std::unexpected(std::move(stored).error().within(argument->key()));
    }
  }
  return {};
}

}  // namespace

std::string path_text(const CommandPath& path) {
  std::string text;
  for (const Command* command : path) text += (text.empty() ? "" : " ") + command->name;
  return text;
}

std::string unknown_command_text(const Command& parent, const std::string& word) {
  const std::vector<std::string> meant = suggest_commands(parent, word);
  if (meant.empty()) return fmt::format("unknown command {:?}", word);
  return fmt::format(R"(unknown command {:?}. Did you mean "{}"?{})", word,
                     fmt::join(meant, R"(" or ")"),
                     word == "restart" ? " Then repeat the command that started it." : "");
}

CommandLine parse_command_line(const Command& program, std::vector<std::string> words,
                               const Env& env) {
  SplitWords split = split_words(program, std::move(words));
  CommandLine line{.path = split.path};
  const auto note = [&line](std::string problem) {
    if (line.problem.empty()) line.problem = std::move(problem);
  };
  if (line.command().ignores_unknown_flags) {
    line.ignored = std::move(split.unknown);
  } else if (!split.unknown.empty()) {
    note(unknown_word_problem(line.command(), split.unknown.front()));
  }
  note(split.problem);
  const std::vector<const Argument*> accepted = accepted_arguments(line.path);
  for (const Argument* argument : accepted) {
    for (const std::string& text : given_values(*argument, split.given, env)) {
      const Result<std::string> value = valid_value(*argument, text);
      if (!value) note(argument->key() + ": " + value.error().message);
      line.arguments.values[argument->key()].push_back(value.value_or(text));
    }
  }
  for (const Argument* argument : accepted) note(presence_problem(*argument, line.arguments));
  for (const Argument* argument : accepted) {
    if (!argument->store && !argument->fallback.empty())
      line.arguments.values.try_emplace(argument->key(), std::vector{argument->fallback});
  }
  return line;
}

Result<CommandLine> parse_and_store(const Command& program, std::vector<std::string> words,
                                    const Env& env) {
  CommandLine line = parse_command_line(program, std::move(words), env);
  if (!line.problem.empty()) return fail(Error::Kind::kInvalid, line.problem);
  CHECK_OK(store_values(line));
  return line;
}

int report_usage(const CommandPath& path, const std::string& problem) {
  print_note(fmt::format("error: {}\nSee `{} --help`.", problem, path_text(path)));
  return kExitWrongUsage;
}

int report_result(const Result<>& result) {
  if (result) return 0;
  print_note("dynamod: " + result.error().message);
  return kExitFailed;
}

int run_program(const Command& program, std::vector<std::string> words, const Env& env) {
  const CommandLine line = parse_command_line(program, std::move(words), env);
  if (line.arguments.is_on("--help-all"))
    return write_output(whole_help_text(line.path)) ? 0 : kExitFailed;
  if (line.arguments.is_on("--help")) return write_output(help_text(line.path)) ? 0 : kExitFailed;
  if (!line.problem.empty()) return report_usage(line.path, line.problem);
  if (const Result<> stored = store_values(line); !stored)
    return report_usage(line.path, stored.error().message);
  if (line.command().run) return line.command().run(line);
  (void)write_output(help_text(line.path));
  return kExitWrongUsage;
}

}  // namespace dynamod::cli
