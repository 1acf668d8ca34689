// Flags of `dynamod apiserver` and their twins in the environment. Where kube-apiserver has the
// same flag, it has the same name.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/system/env.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

struct Command;

// Declares the flags on `command`; `flags` outlives it.
void add_apiserver_flags(Command& command, ApiServerFlags& flags);

}  // namespace dynamod::cli
