// Declares the flags of `dynamod up` and their environment variables, such as DYNAMOD_DATA_DIR for
// --data-dir.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/system/env.h"
#include "local/up/directories.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

struct Command;

// Declares the flags on `command`; `options` outlives it.
void add_up_flags(Command& command, UpOptions& options, const Env& env);

}  // namespace dynamod::cli
