// The periodic work of the fair queues in front of Dynamo: it follows the workers' batch sizes, and
// divides each window with the other gateways (protocol/placement/window_shares.h).
#pragma once

#include <string>

#include "base/context.h"
#include "gateway/shared_state.h"
#include "http/transport.h"

namespace dynamod::gateway {

class QueueKeeper {
 public:
  // All outlive it.
  QueueKeeper(const Context& context, SharedState& shared, http::Transport& agents);

  // Both run until they are cancelled.
  [[nodiscard]] Async<> review_queues();
  [[nodiscard]] Async<> share_windows();

  [[nodiscard]] std::string metrics_text() const;

 private:
  // Returns the body of the agent's answer.
  Async<std::string> post_demand(WorkerPtr board, std::uint32_t requests);

  const Context& context_;
  SharedState& shared_;
  http::Transport& agents_;
  std::string id_;
};

}  // namespace dynamod::gateway
