// The fixture of the workloads: one cluster from the test's seed, by default with two operators,
// two gateways and three workers. A violated invariant fails the test.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/gateway/dynamo_frontend.h"
#include "sim/gateway/kubelets.h"
#include "sim/gateway/status_check.h"
#include "sim/gateway/traffic.h"
#include "sim/seeds.h"
#include "sim/sim_operator.h"

namespace dynamod::sim {

class ClusterTest : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  explicit ClusterTest(ClusterOptions options = {});

  void TearDown() override;

  void run_for(Duration duration) { environment.loop.run_for(duration); }

  // Creates "demand-0" and so on.
  void create_on_demand(std::size_t count);
  // Creates "all", "replicas" and "kept": one model for each way to keep copies.
  void create_kept();
  // Runs until Models::unsettled() is empty and the gateways know it.
  [[nodiscard]] ::testing::AssertionResult settles(Duration limit);

  SimOperator& start_operator();
  // Null while there is none.
  [[nodiscard]] SimOperator* leader() const;
  GatewayProcess& start_gateway();
  [[nodiscard]] std::vector<GatewayProcess*> running_gateways() const;

  void stop_api_server();
  // The gateway hears nothing more from the API server.
  void freeze_view(GatewayProcess& gateway);
  // Ends all partitions and ailments, and starts the API server.
  void heal();

  // Every live model answers with its latest weights through every gateway.
  void expect_latest_weights();
  // No engine holds weights that only a deleted model had.
  void expect_deleted_models_nowhere();

  Environment environment;
  ObjectStore store;
  Models models;
  Kubelets kubelets;
  std::list<kinds::CurrentSourcePolicy> source_policies;  // one for each operator
  std::vector<std::unique_ptr<SimOperator>> operators;
  Gateways gateways;
  Traffic traffic;
  StatusCheck status;
  std::size_t api_writes = 0;  // without those of Leases

 private:
  void on_write(const testing::ScriptedApi::Write& write);

  Port api_port_;
  ProcessContext operator_context_;
  std::optional<DynamoFrontend> frontend_;
};

}  // namespace dynamod::sim
