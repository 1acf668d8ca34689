// Flags of `dynamod up`, `down` and `status`, and their twins in the environment: --data-dir is
// DYNAMOD_DATA_DIR, and so on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/system/env.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

struct Command;

// $XDG_STATE_HOME/dynamod, or .local/state/dynamod in the home folder.
[[nodiscard]] std::string default_data_dir(const Env& env);

// Each declares its flags on `command`; `options` outlives it.
void add_up_flags(Command& command, UpOptions& options, const Env& env);
void add_data_dir_flag(Command& command, std::string& data_dir, const Env& env);

}  // namespace dynamod::cli
