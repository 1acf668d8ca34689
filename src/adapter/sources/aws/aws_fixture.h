// A scripted credential_process, and AWS settings written as a table's row.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "adapter/sources/aws/aws_config.h"
#include "base/system/processes.h"

namespace dynamod::adapter {

class ScriptedProcesses final : public Processes {
 public:
  Async<Exited> run(Command command) override {
    commands.push_back(std::move(command));
    co_return result;
  }

  Result<Exited> result = Exited();
  std::vector<Command> commands;
};

// Settings, and what a test expects of them.
struct AwsRow {
  std::map<std::string, std::string> variables;
  std::string config;
  std::string expected;
  std::string credentials = {};
};

}  // namespace dynamod::adapter
