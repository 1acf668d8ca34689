// The fixture of the workloads about folders and idling. The user applies one graph, from which the
// real operator renders the workers and two gateways that serve a folder and need an API key.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "http/client/pooled_transport.h"
#include "sim/gateway/cluster.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/gateway_process.h"
#include "sim/gateway/traffic.h"
#include "sim/graph/deployments.h"
#include "sim/graph/idle_rules.h"

namespace dynamod::sim {

inline constexpr std::chrono::seconds kIdleAfter(10);
// Workers must have stopped this long after the last answer or the last change.
inline constexpr Duration kIdleLimit = kIdleAfter + std::chrono::seconds(10);
// A new operator waits for the lease, and watches back off after an outage of the API server.
inline constexpr Duration kControlPlaneRecovery = std::chrono::seconds(75);
// An overwritten or deleted folder must have taken effect after this time.
inline constexpr Duration kFolderLimit = std::chrono::seconds(100);

// The status and the body of a response. The status is 0 if there was none.
struct PlainReply {
  int status = 0;
  std::string body = {};
};

class GraphTest : public ClusterTest {
 protected:
  // Consecutive seeds take turns with plain engines, Dynamo's workers, and those with a prefill
  // role. The length of the test's name shifts that order, so that one seed covers all three.
  GraphTest();

  // Creates the graph, and waits until it is ready.
  void SetUp() override;
  void TearDown() override;

  [[nodiscard]] SteadyTime now() const { return environment.loop.now(); }

  // Both run the loop, and restart an operator that kill_operator_after() has ended. eventually()
  // returns false at the limit, or after a violation.
  void pass(Duration duration);
  [[nodiscard]] bool eventually(const std::function<bool()>& is_done, Duration limit);

  // What the user does to the graph. An empty value removes the annotation.
  void annotate_graph(std::string_view key, const std::string& value);
  void scale_workers(int count);
  void edit_workers();

  // Returns the graph's condition Idle, such as "False InUse".
  [[nodiscard]] std::string idle_condition() const;
  // Whether all pods that the graph asks for are ready, and the graph and its models say so.
  [[nodiscard]] bool is_serving();
  // Whether the graph says that it is idle, and no worker pod is left.
  [[nodiscard]] bool is_asleep();
  // These two wait for that state, and then require that readiness stays.
  [[nodiscard]] ::testing::AssertionResult serves(Duration limit);
  [[nodiscard]] ::testing::AssertionResult sleeps(Duration limit = kIdleLimit);

  // Returns one of the ready gateways, at random.
  GatewayProcess& any_gateway();
  // Sends a request in the background, streamed or not at random.
  void send(const std::string& name, Duration start_wait = {});
  // Waits for the open requests, and returns the failures since the last call.
  [[nodiscard]] std::vector<std::string> finish_requests();
  // Sends one request, and waits for it. Returns the digest of its weights, or what went wrong.
  [[nodiscard]] std::string ask(const std::string& name);
  // Makes a call that the rules of idling do not count as a request. Without a model it is a GET.
  [[nodiscard]] PlainReply call(const std::string& path, const std::string& key,
                                const std::string& model = "");

  // Returns the DynamoModels with this modelName, or all of them.
  [[nodiscard]] std::vector<json::value> objects_of(const std::string& name = "") const;

  void restart_operator();

  // Kills the operator at its `count`-th write of the graph or its workloads, before the response.
  void kill_operator_after(std::size_t count) { writes_until_kill_ = count; }

  [[nodiscard]] bool is_kill_pending() const { return writes_until_kill_ > 0; }

  void begin_api_outage();
  void end_api_outage();
  // Makes the metrics port of a gateway fail in one of several ways, or work again.
  void hide_gateway(const GraphPod& pod);
  void reveal_gateway(const GraphPod& pod);

  http::PooledTransport connections;  // These are the clients' connections to the gateways.
  Deployments deployments;
  IdleRules rules;

 private:
  [[nodiscard]] json::value stored_graph() const;
  [[nodiscard]] ::testing::AssertionResult reaches(const std::function<bool()>& is_done,
                                                   Duration limit);
  void apply_graph();
  void observe(const testing::ScriptedApi::Write& write);

  json::object annotations_;
  int replicas_ = 2;
  int edits_ = 0;
  std::size_t writes_until_kill_ = 0;
  bool is_kill_due_ = false;
};

}  // namespace dynamod::sim
