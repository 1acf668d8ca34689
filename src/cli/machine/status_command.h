// `dynamod status` and `dynamod down`: for the `dynamod up` of a data folder.
#pragma once

#include <string>

#include "base/result.h"
#include "base/system/env.h"

namespace dynamod::cli {

// Prints where the API is, and the workloads, pods and models as kubectl does, and why any is not
// ready. Error when nothing runs there; pods that a killed `dynamod up` left are listed first.
[[nodiscard]] Result<> run_status(const std::string& data_dir, const Env& env);

// Ends it and waits until its pods have ended too, also those that a killed one left. Nothing
// running is no error.
[[nodiscard]] Result<> run_down(const std::string& data_dir, const Env& env);

// Only the pods that a killed one left.
[[nodiscard]] bool has_leftover_pods(const std::string& data_dir);
[[nodiscard]] Result<> stop_leftover_pods(const std::string& data_dir);

}  // namespace dynamod::cli
