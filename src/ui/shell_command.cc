#include "ui/shell_command.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/format.h>

#include "ui/terminal_text.h"

namespace dynamod::ui {

namespace {

bool needs_no_quotes(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
         std::string_view("_-./:=@,+%").contains(c);
}

std::string ansi_c_quote(std::string_view word) {
  std::string quoted = "$'";
  for (const char c : word) {
    if (c >= ' ' && c <= '~' && c != '\'' && c != '\\' && c != '!') {
      quoted += c;
    } else {
      quoted += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
  }
  return quoted + "'";
}

std::string command_line(std::string program, std::vector<std::string> words,
                         const ShellCommands& commands) {
  std::vector<std::string> flags;
  if (!commands.ns.empty()) flags.insert(flags.end(), {"-n", commands.ns});
  if (!commands.context.empty()) flags.insert(flags.end(), {"--context", commands.context});
  if (!commands.kubeconfig.empty())
    flags.insert(flags.end(), {"--kubeconfig", commands.kubeconfig});
  flags.insert(flags.end(), commands.other_flags.begin(), commands.other_flags.end());
  words.insert(std::ranges::find(words, "--"), flags.begin(), flags.end());
  for (const std::string& word : words) program += " " + shell_quote(word);
  return program;
}

}  // namespace

std::string shell_quote(std::string_view word) {
  // zsh expands a leading "=".
  if (!word.empty() && !word.starts_with('=') && std::ranges::all_of(word, needs_no_quotes))
    return std::string(word);
  if (terminal_line(word) != word) return ansi_c_quote(word);
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string logs_command_for(const std::string& data_dir) {
  return "dynamod logs --data-dir " + shell_quote(data_dir);
}

ShellCommands ShellCommands::in(std::string other_ns) const {
  ShellCommands other = *this;
  other.ns = std::move(other_ns);
  return other;
}

std::string ShellCommands::kubectl(const std::vector<std::string>& words) const {
  return command_line("kubectl", words, *this);
}

std::string ShellCommands::plugin(const std::vector<std::string>& words) const {
  ShellCommands own = *this;
  if (data_dir) own.kubeconfig.clear();
  if (data_dir && !data_dir->empty())
    own.other_flags.insert(own.other_flags.end(), {"--data-dir", *data_dir});
  // `dynamod status` knows no cluster.
  const bool needs_plugin =
      !data_dir && !plugin_name.contains("kubectl") && !words.empty() && words.front() == "status";
  return command_line(plugin_name + (needs_plugin ? " kubectl" : ""), words, own);
}

}  // namespace dynamod::ui
