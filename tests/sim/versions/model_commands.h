// The commands that change a model. The command line cannot run in virtual time, so this composes
// the parts of ui/rollout as it does.
#pragma once

#include <string>

#include "base/async.h"
#include "base/system/clock.h"
#include "kube/client/kube_client.h"

namespace dynamod::sim {

struct ModelCommand {
  // "set", "canary", "promote", "abort", "undo" and "delete" work as the commands do. "status" only
  // waits, and "plan" returns the digest to which an undo would go.
  std::string verb;
  std::string object;
  std::string uri;
  Duration limit;
};

// Returns the command's last words, or fails with them. Both services outlive the call.
[[nodiscard]] Async<std::string> run_model_command(client::KubeClient& api, Clock& clock,
                                                   ModelCommand command);

}  // namespace dynamod::sim
