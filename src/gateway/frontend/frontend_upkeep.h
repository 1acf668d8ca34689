// The periodic work of a gateway in front of Dynamo.
#pragma once

#include <string>

#include "base/context.h"
#include "gateway/shared_state.h"
#include "http/transport.h"

namespace dynamod::gateway {

class FrontendUpkeep {
 public:
  // All outlive it.
  FrontendUpkeep(const Context& context, SharedState& shared, http::Transport& agents);

  // Both run until they are cancelled. For this one, see protocol/placement/window_shares.h.
  [[nodiscard]] Async<> share_windows();
  // An agent unloads a replaced copy when it is idle. During an update that one role has not
  // completed, the other may have no other copy of the accepted version, so its use is reported.
  [[nodiscard]] Async<> keep_accepted_copies();

 private:
  // Returns the body of the agent's answer.
  Async<std::string> call(WorkerPtr worker, http::Request request);

  const Context& context_;
  SharedState& shared_;
  http::Transport& agents_;
  std::string id_;
};

}  // namespace dynamod::gateway
