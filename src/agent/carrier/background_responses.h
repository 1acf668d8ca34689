// Keeps the lease of a response that the engine generates after its request has been answered.
// Until it ends, its adapter is not evicted, and a drain waits for it.
#pragma once

#include <cstddef>
#include <string>

#include "agent/carrier/engine_pages.h"
#include "agent/lease.h"
#include "base/context.h"
#include "base/task_group.h"

namespace dynamod::agent {

// Their number is limited because each one is polled at the engine every few seconds. The limit
// applies when a request arrives, so the requests that are already in flight can exceed it.
inline constexpr std::size_t kBackgroundResponsesMax = 1024;

class BackgroundResponses {
 public:
  // `pages` outlives the object.
  BackgroundResponses(const Context& context, EnginePages& pages)
      : clock_(context.clock), pages_(pages), tasks_(context.executor) {}

  [[nodiscard]] bool is_full() const { return count_ >= kBackgroundResponsesMax; }

  // Polls the engine with `headers` until the response has ended or is unknown, for at most
  // inference::kAnswerLimitMax.
  void follow(std::string response_id, http::Headers headers, Lease lease);

  // Ends all leases.
  Task<> stop() { return tasks_.stop(); }

 private:
  Async<> wait_for_end(std::string response_id, http::Headers headers, Lease lease);

  Clock& clock_;
  EnginePages& pages_;
  std::size_t count_ = 0;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
