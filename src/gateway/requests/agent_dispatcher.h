// Sends each request to an agent, which loads the adapter if needed and carries the request to its
// engine. A request that fails or is refused before its first byte is tried on another worker.
#pragma once

#include "gateway/requests/attempts.h"

namespace dynamod::gateway {

class AgentDispatcher final : public Dispatcher {
 public:
  explicit AgentDispatcher(DispatchServices services) : services_(std::move(services)) {}

  [[nodiscard]] Task<Answer> dispatch(const Inference* request, Target target) override;

  Task<> stop() override { co_return; }

 private:
  DispatchServices services_;
};

}  // namespace dynamod::gateway
