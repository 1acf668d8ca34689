// `dynamod up`: a control plane, a node and the operator in one process, with the user's manifests.
#pragma once

#include "base/system/env.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

// Runs until a stop signal, or with --exit-when-ready until everything is ready.
[[nodiscard]] Result<> run_up(const UpOptions& options, const Env& env);

}  // namespace dynamod::cli
