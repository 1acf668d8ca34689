// Walks the tree of commands.
#include "cli/framework/help.h"

#include <cctype>
#include <map>
#include <ranges>
#include <utility>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/framework/command_line.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

using ui::wrapped;

// "--engine vllm|mock", "--port VALUE", "--detach"
std::string usage_of(const Argument& argument) {
  if (argument.repeats == Repeats::kAfterDashes) return "-- " + argument.name;
  if (argument.choices.empty())
    return argument.takes_value() && argument.is_flag() ? argument.name + " VALUE" : argument.name;
  const std::string choices = fmt::format("{}", fmt::join(argument.choices, "|"));
  return argument.name + (argument.takes_value() ? " " + choices : "[=" + choices + "]");
}

// "port to listen on (default: 9090; $DYN_SYSTEM_PORT)"
std::string description_of(const Argument& argument) {
  std::vector<std::string> facts;
  if (argument.required) facts.emplace_back("required");
  if (!argument.fallback.empty()) facts.push_back("default: " + argument.fallback);
  if (!argument.variable.empty()) facts.push_back("$" + argument.variable);
  if (facts.empty()) return argument.help;
  return fmt::format("{} ({})", argument.help, fmt::join(facts, "; "));
}

// A long example continues before its last flag that fits.
std::string example_text(const std::string& line) {
  const std::size_t flag = line.rfind(" -", ui::kUsualColumns - 2);
  if (line.size() <= ui::kUsualColumns || flag == std::string::npos) return line + "\n";
  return line.substr(0, flag) + " \\\n     " + line.substr(flag) + "\n";
}

std::string synopsis(const CommandPath& path) {
  std::string text = "Usage: " + path_text(path) + " [OPTIONS]";
  for (const Argument& argument : path.back()->arguments) {
    if (argument.is_flag()) continue;
    const std::string word = (argument.repeats == Repeats::kAfterDashes ? "-- " : "") +
                             argument.name + (argument.repeats == Repeats::kNo ? "" : "...");
    text += argument.required ? " " + word : " [" + word + "]";
  }
  return text + (path.back()->commands.empty() ? "\n" : " COMMAND\n");
}

// Calls `visit` with the path of each visible command below `path`, parents first.
void visit_commands(CommandPath path, const std::function<void(const CommandPath&)>& visit) {
  for (const Command& command : path.back()->commands) {
    if (command.is_hidden) continue;
    path.push_back(&command);
    visit(path);
    if (!command.is_alias) visit_commands(path, visit);
    path.pop_back();
  }
}

// A command's arguments in Markdown. `first_commands` has the command that first had each row; a
// flag that is there already gets a link instead of a row.
std::string argument_table(const CommandPath& path,
                           std::map<std::string, std::string>& first_commands) {
  const auto cell = [](const std::string& text) {
    return boost::replace_all_copy(text, "|", "\\|");
  };
  std::string rows;
  // The key is the first command that has the flags.
  std::map<std::string, std::vector<std::string>> repeated_flags;
  for (const Argument& argument : path.back()->arguments) {
    if (argument.help.empty()) continue;
    const std::string row =
        fmt::format("| `{}` | {} |\n", cell(usage_of(argument)), cell(description_of(argument)));
    const auto [first, is_new] = first_commands.try_emplace(row, path_text(path));
    if (is_new || !argument.is_flag()) {
      rows += row;
    } else {
      repeated_flags[first->second].push_back(argument.key());
    }
  }
  std::string text = rows.empty() ? "" : "\n| argument | meaning |\n|---|---|\n" + rows;
  if (!repeated_flags.empty()) text += '\n';
  for (const auto& [command, flags] : repeated_flags) {
    text += fmt::format("As for [`{}`](#{}): `{}`.\n", command.substr(command.find(' ') + 1),
                        boost::replace_all_copy(command, " ", "-"), fmt::join(flags, "`, `"));
  }
  return text;
}

std::string roff(std::string_view text) {
  std::string escaped = "\\&";  // so that a leading dot or quote is not a request
  for (const char c : text) {
    if (c == '\\') {
      escaped += "\\e";
    } else if (c == '-') {
      escaped += "\\-";
    } else {
      escaped += c == '\n' ? ' ' : c;
    }
  }
  return escaped;
}

}  // namespace

std::string help_text(const CommandPath& path) {
  const Command& command = *path.back();
  std::string positionals;
  std::string flags;
  for (const Argument& argument : command.arguments) {
    if (argument.help.empty()) continue;
    (argument.is_flag() ? flags : positionals) +=
        "  " + usage_of(argument) + "\n" + wrapped("      ", description_of(argument));
  }
  std::string text = wrapped("", command.help) + synopsis(path);
  if (!positionals.empty()) text += "\nArguments:\n" + positionals;
  if (!flags.empty()) text += "\nOptions:\n" + flags;
  std::string heading;
  for (const Command& child : command.commands) {
    if (child.is_hidden) continue;
    if (std::exchange(heading, child.heading) != child.heading) text += "\n" + heading + ":\n";
    text += wrapped(fmt::format("  {:<11} ", child.name), child.help);
  }
  if (!command.examples.empty()) text += "\nExamples:\n";
  for (const std::string& example : command.examples)
    text += example_text(fmt::format("  {} {}", path_text(path), example));
  return command.footer.empty() ? text : text + "\n" + wrapped("", command.footer);
}

std::string whole_help_text(const CommandPath& path) {
  std::string text = help_text(path);
  visit_commands(path, [&text](const CommandPath& below) { text += "\n" + help_text(below); });
  return text;
}

std::string reference_page(const Command& program) {
  std::string page =
      "# Command line\n\n<!-- Generated by `dynamod help --markdown`. -->\n\n"
      "The exit status is 0 for success, 1 for failure and 2 for wrong usage. A flag overrides its "
      "environment variable.\nDurations are written like `90s`, `5m` or `1h30m`.\n";
  std::map<std::string, std::string> first_commands;
  visit_commands({&program}, [&](const CommandPath& path) {
    std::string summary = path.back()->help;
    summary.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(summary.front())));
    page += fmt::format("\n## `{}`\n\n{}.\n", path_text(path), summary);
    page += argument_table(path, first_commands);
  });
  return page;
}

std::string manual_page(const Command& program, std::string_view version) {
  std::string page = fmt::format(
      ".TH DYNAMOD 1 \"\" \"{}\" \"User Commands\"\n.nh\n.ad l\n"
      ".SH NAME\ndynamod \\- serve many LoRA adapters from shared workers\n"
      ".SH SYNOPSIS\n.B dynamod\n.I command\n.RI [ options ]\n"
      ".SH DESCRIPTION\n{}\nStart with\n.BR \"dynamod demo\" .\n.SH COMMANDS\n",
      version, roff(program.help));
  visit_commands({&program}, [&page](const CommandPath& path) {
    page += fmt::format(".SS {}\n{}\n", roff(path_text(path)), roff(path.back()->help));
    for (const Argument& argument : path.back()->arguments) {
      if (argument.help.empty()) continue;
      page +=
          fmt::format(".TP\n.B {}\n{}\n", roff(usage_of(argument)), roff(description_of(argument)));
    }
  });
  return page +
         ".SH EXIT STATUS\n0 for success, 1 for failure, 2 for wrong usage.\n"
         ".SH SEE ALSO\n.BR kubectl (1)\n";
}

}  // namespace dynamod::cli
