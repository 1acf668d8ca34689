// The contexts of a kubeconfig, for completion. Defined in kube_config.cc.
#pragma once

#include <string>
#include <vector>

#include "base/system/env.h"
#include "base/system/files.h"

namespace dynamod::client {

// Returns the sorted names of the contexts. `path` works like KubeConfigChoice::path, and the
// errors are those of load_kube_config.
[[nodiscard]] Result<std::vector<std::string>> context_names(const Files& files, const Env& env,
                                                             const std::string& path);

}  // namespace dynamod::client
