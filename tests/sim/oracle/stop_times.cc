// The worker is one with an agent's preStop hook, and its user has written no grace period.
#include "sim/oracle/stop_times.h"

#include "controllers/graph/gateway/gateway_args.h"
#include "controllers/graph/injection/worker_drain.h"

namespace dynamod::sim {

StopTimes rendered_stop_times() {
  json::object pod_spec;
  json::object container;
  controllers::graph::wait_for_agent_drain(pod_spec, container);
  const controllers::graph::GatewayArgs gateway;
  return {.worker_grace = std::chrono::seconds(
              pod_spec.at("terminationGracePeriodSeconds").to_number<std::int64_t>()),
          .gateway_drain_delay = gateway.drain_delay,
          .gateway_drain_limit = gateway.drain_limit};
}

}  // namespace dynamod::sim
