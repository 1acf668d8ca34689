// The EngineStart that the steps of plan_engine_start() fill, with the facts that they share. Pure.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"
#include "local/up/gpus.h"
#include "protocol/engines/engine_options.h"

namespace dynamod::cli {

struct StartDraft {
  const EngineMachine& machine;
  const EngineCommand& command;
  const EngineModel& model;
  std::vector<Gpu> gpus = {};  // The engine will use these.
  EngineStart start = {};

  // Warns instead if the command takes no flags.
  void add_flag(const std::string& flag, const std::string& reason);
  // Leaves out the variables that the user has set.
  void add_variables(EngineVariables variables, const std::string& reason);
  void warn(const std::string& text);
  // Warns instead if the failure is not certain.
  [[nodiscard]] Result<> refuse_if(bool is_certain, const std::string& text);

  // Returns "" if the user has not written the option.
  [[nodiscard]] std::string option_text(engines::Option option) const;
};

}  // namespace dynamod::cli
