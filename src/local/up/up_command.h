// `dynamod up`: a control plane, a node and the operator in one process, on this machine.
#pragma once

#include "base/result.h"
#include "base/system/env.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

class UpGuide;

// Until it is told to stop (its pods end with it), or until all is ready if the options say so.
// `guide` may be null.
[[nodiscard]] Result<> run_up(UpOptions options, const Env& env, UpGuide* guide = nullptr);

// Whether `dynamod demo` has run on the directory.
[[nodiscard]] bool is_demo_directory(const std::string& data_dir);

// The file that marks a directory of `dynamod serve`.
inline constexpr std::string_view kServeMarker = "serve-1";
[[nodiscard]] bool is_serve_directory(const std::string& data_dir);

// Error kAlreadyExists if a `dynamod up` runs on the directory.
[[nodiscard]] Result<> check_not_running(const std::string& data_dir);

}  // namespace dynamod::cli
