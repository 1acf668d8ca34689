// `dynamod push DIR oci://...`: checks an adapter, uploads it, and prints its DynamoModel.
#pragma once

#include <string>

#include "cli/adapters/check_command.h"

namespace dynamod::cli {

struct PushFlags {
  std::string directory;
  std::string target;
  // These describe the DynamoModel. "" selects the default.
  std::string name;
  std::string namespace_name;
  std::string model_name;
  std::string base_model;
  std::string secret;
  CheckFlags check;  // Only the flags of add_engine_flags() are set.
};

void add_push_flags(Command& command, PushFlags& flags);

// Nothing is uploaded if the adapter cannot be served or the DynamoModel would not be valid.
// Standard output gets the DynamoModel and nothing else.
[[nodiscard]] Result<> run_push(const PushFlags& flags, const Env& env);

}  // namespace dynamod::cli
