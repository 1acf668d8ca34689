// The Deployment by which people find the operator of `dynamod up` where a cluster has it: its pod
// prints the operator's log, so that `kubectl logs -n dynamo-system
// deployment/dynamo-operator-controller-manager` works as on a cluster. The operator itself is in
// the process of `dynamod up`, whatever happens to this object.
#pragma once

#include <string>

#include "base/document/json.h"
#include "base/system/env.h"

namespace dynamod::cli {

[[nodiscard]] std::string log_file(const std::string& data_dir);

// `path` is the operator's log.
[[nodiscard]] json::value operator_mirror(const Env& env, const std::string& path);

}  // namespace dynamod::cli
