// The fixture of the comparison: a workload's clients and events on real gateways and agents, and
// the real operator, with default limits. A Service sends each request to the next ready gateway.
// Clients never retry.
#pragma once

#include <map>

#include "sim/gateway/cluster.h"
#include "sim/oracle/job.h"

namespace dynamod::sim {

class OracleTest : public ClusterTest, private JobFleet {
 protected:
  explicit OracleTest(Workload workload);

  // Runs the workload on the bare engines and here, and fails for each breach of checks.h.
  void compare();

 private:
  struct Endpoint {
    std::size_t open_requests = 0;
    std::size_t open_bytes = 0;
    std::optional<SteadyTime> deleted_at;
  };

  Task<> ask(std::size_t number, Verdict* verdict) override;

  void add_worker() override { kubelets.add_pod(); }

  void delete_worker() override { kubelets.delete_pod(*kubelets.running().front()); }

  void roll_gateways() override { rolls_.spawn("roll", replace_gateways()); }

  void create_models();
  Async<> replace_gateways();
  Async<> exchange(GatewayProcess* gateway, std::size_t number, Verdict* verdict);
  [[nodiscard]] GatewayProcess& next_gateway();

  Workload workload_;
  http::PooledTransport transport_;
  std::map<const GatewayProcess*, Endpoint> endpoints_;
  std::size_t turn_ = 0;
  TaskGroup rolls_;
};

}  // namespace dynamod::sim
