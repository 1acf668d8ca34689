// The two background loops of a gateway in front of Dynamo's frontend. Both run until they are
// cancelled.
#pragma once

#include <string>

#include "base/context.h"
#include "gateway/shared_state.h"
#include "http/transport.h"

namespace dynamod::gateway {

class FrontendUpkeep {
 public:
  // The arguments must outlive the object.
  FrontendUpkeep(const Context& context, SharedState& shared, http::Transport& agents);

  // Exchanges request counts with the other gateways through one agent, so that each takes only its
  // share of a base model's window. See protocol/placement/window_shares.h.
  [[nodiscard]] Async<> share_windows();
  // Tells agents that replaced copies of the accepted version are still in use, because they would
  // unload them as idle. If one role finishes an update before the other, these may be its only
  // copies of the version that is being served.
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
