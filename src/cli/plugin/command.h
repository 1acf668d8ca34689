// How a command that works on a cluster declares itself. plugin.h turns it into a cli::Command.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/async.h"
#include "cli/framework/command.h"

namespace dynamod::plugin {

class Session;

using cli::Argument;
using cli::Arguments;
using cli::Completes;
using cli::ValueType;

// The required positional NAME, for Session::find_model.
[[nodiscard]] inline Argument model_argument() {
  return {.name = "NAME",
          .help = "a DynamoModel's name or its modelName",
          .required = true,
          .completes = Completes::kModels};
}

enum class Scope : std::uint8_t { kOneNamespace, kAnyNamespaces };  // the latter accepts -A
enum class Connects : std::uint8_t { kBeforeRun, kItself };         // see Session::connect

struct SessionCommand {
  std::string name = {};  // "why", "rollout undo"
  std::string help = {};  // lower case, without a full stop
  std::vector<Argument> arguments = {};
  std::vector<std::string> outputs = {};   // the values of -o, among "json", "yaml" and "wide"
  std::vector<std::string> examples = {};  // each starts with `name`
  Scope scope = Scope::kOneNamespace;
  Connects connects = Connects::kBeforeRun;
  bool changes = false;  // It then says where.
  // Runs before signals are handled, so that they end a blocking read of standard input.
  std::function<Result<>(Arguments& arguments)> read_input = {};
  // An error is printed, unless its message is empty, and the exit status is 1. SIGINT cancels the
  // coroutine. Without `run`, the command is a group ("rollout"), listed before its members.
  std::function<Async<>(Session& session, Arguments arguments)> run = {};
};

}  // namespace dynamod::plugin
