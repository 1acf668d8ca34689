// Adds the commands of a program from their flags and the functions that run them.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "cli/framework/command.h"
#include "cli/framework/command_line.h"

namespace dynamod::cli {

// The sub-commands: what each is called, its flags, and what it does with them.
class Commands {
 public:
  explicit Commands(Command& app) : app_(app) {}

  // Commands below the added one share its flags, whose `action` gets their name.
  template <class Flags, class AddFlags, class Run>
  Command& add(const std::string& name, const std::string& help, AddFlags add_flags, Run run) {
    Command command{.name = name, .help = help};
    const auto flags = std::make_shared<Flags>();
    add_flags(command, *flags);
    command.run = [flags, run](const CommandLine& line) {
      if constexpr (requires { flags->action; }) {
        if (line.command().commands.empty()) flags->action = line.command().name;
      }
      return report_result(run(*flags));
    };
    for (Command& child : command.commands) child.run = command.run;
    return add(std::move(command));
  }

  Command& add(Command command) { return app_.commands.emplace_back(std::move(command)); }

 private:
  Command& app_;
};

}  // namespace dynamod::cli
