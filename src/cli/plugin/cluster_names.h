// The names that completion takes from the kubeconfig and the cluster.
#pragma once

#include <string>
#include <vector>

#include "cli/plugin/command.h"
#include "cli/plugin/session.h"

namespace dynamod::plugin {

[[nodiscard]] Async<std::vector<std::string>> names_to_complete(Session& session, Completes source);

}  // namespace dynamod::plugin
