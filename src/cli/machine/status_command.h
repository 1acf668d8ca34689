// `dynamod status` and `dynamod down`: for the `dynamod up` of a data folder.
#pragma once

#include <string>

#include "base/result.h"
#include "base/system/env.h"

namespace dynamod::cli {

// Fails if nothing runs there, and then first lists the pods that a killed `dynamod up` left.
[[nodiscard]] Result<> check_running(const std::string& data_dir, const Env& env);

// Ends it and waits until its pods have ended too, also those that a killed one left. Nothing
// running is no error.
[[nodiscard]] Result<> run_down(const std::string& data_dir, const Env& env);

// Only the pods that a killed one left.
[[nodiscard]] bool has_leftover_pods(const std::string& data_dir);
[[nodiscard]] Result<> stop_leftover_pods(const std::string& data_dir);

}  // namespace dynamod::cli
