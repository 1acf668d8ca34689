// Lets a workload give the simulated agents other storage than SimStorage. One object serves one
// run of one agent.
#pragma once

#include "agent/storage.h"
#include "base/async.h"
#include "http/handler.h"

namespace dynamod::sim {

class AgentDisk {
 public:
  virtual ~AgentDisk() = default;

  [[nodiscard]] virtual agent::Storage& storage() = 0;
  // Returns a handler that gives files to peers, and passes other requests to `next`. Call it once.
  [[nodiscard]] virtual http::Handler& serve_files(http::Handler& next) = 0;
  // Releases the disk for the agent's next run. Call it after the agent has stopped.
  virtual Task<> close() = 0;
};

}  // namespace dynamod::sim
