#include "agent/agent.h"

#include <utility>

namespace dynamod::agent {

Agent::Agent(const Adapters::Services& services, AdaptersOptions options)
    : adapters_(services, std::move(options)),
      drain_(services.clock, adapters_),
      leases_({services.context(), services.storage, adapters_, drain_}),
      feed_(services, adapters_, drain_),
      loras_(services.clock, services.metrics, adapters_, leases_.loader()),
      placement_({services.clock, services.storage, adapters_, leases_, drain_, feed_, loras_}) {
  adapters_.on_readiness_change([this] { leases_.wake_requests(); });
}

Task<> Agent::shut_down() {
  leases_.wake_requests();  // they run after the next line has marked the shutdown
  co_await drain_.shut_down();
  feed_.close();
}

Task<> Agent::stop() {
  feed_.close();
  co_await leases_.stop();
  co_await adapters_.stop();
}

}  // namespace dynamod::agent
