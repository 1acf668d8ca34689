// `dynamod node`: a node alone, for an API server that runs elsewhere on this machine.
#pragma once

#include <string>

#include "base/system/env.h"
#include "local/up/node_host.h"

namespace dynamod::cli {

struct Command;

struct NodeCommandFlags {
  NodeFlags node = {};
  std::string kubeconfig = {};
  LogLevel log_level = LogLevel::kInfo;
};

void add_node_flags(Command& command, NodeCommandFlags& flags);

// Until it is told to stop; its pods go on.
[[nodiscard]] Result<> run_node(const NodeCommandFlags& flags, const Env& env);

}  // namespace dynamod::cli
