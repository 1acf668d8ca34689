// `dynamod status` and `dynamod down`: for the `dynamod up` of a data folder.
#pragma once

#include <string>

#include "base/result.h"
#include "base/system/env.h"

namespace dynamod::cli {

// Prints where the API is, and the workloads, pods and models as kubectl does. Error when nothing
// runs there.
[[nodiscard]] Result<> run_status(const std::string& data_dir, const Env& env);

// Ends it and waits until its pods have ended too. Nothing running is no error.
[[nodiscard]] Result<> run_down(const std::string& data_dir);

}  // namespace dynamod::cli
