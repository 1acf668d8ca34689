// A simulated cluster that another program drives: the real operator, and the agents and gateways
// of the graphs that the caller applies, with real caches. It has no expectations about versions;
// those are in tests/versions. Virtual time passes only during a command.
//
// A command is a JSON object whose member "do" names one of the private methods below.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/async.h"
#include "base/document/json.h"
#include "http/transport.h"
#include "kube/client/kube_client.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/kubelets.h"
#include "sim/gateway/models.h"
#include "sim/gateway/source.h"
#include "sim/gateway/traffic.h"
#include "sim/graph/deployments.h"
#include "sim/sim_operator.h"
#include "sim/versions/timed_bucket.h"

namespace dynamod::sim {

class DrivenCluster {
 public:
  // `settings` has "seed", and "caches", the directory that gets one cache for each pod. With
  // "shared", all pods use one cache. "cacheBytes" limits each cache.
  explicit DrivenCluster(json::object settings);

  // Returns the command's "result", with "now" in milliseconds and the new "violations".
  [[nodiscard]] json::object run(const json::object& command);

 private:
  json::value pass(const json::object& command);
  json::value post(const json::object& command);
  json::value put(const json::object& command);
  json::value list(const json::object& command);
  json::value command_model(const json::object& command);
  json::value write_file(const json::object& command);
  json::value set_outage(const json::object& command);
  json::value list_workers(const json::object& command);
  json::value harm_worker(const json::object& command);
  json::value kill_gateway(const json::object& command);
  json::value kill_operator(const json::object& command);
  json::value log(const json::object& command);

  [[nodiscard]] std::string cache_of(const std::string& pod) const;
  std::unique_ptr<AgentDisk> open_disk(const std::string& pod);
  void start_operator();
  Async<> exchange(json::object command, json::array* answers);

  json::object settings_;
  Environment environment_;
  TimedBucket bucket_;
  ObjectStore unused_store_;
  Models unused_models_;
  Kubelets kubelets_;
  Gateways gateways_;
  Deployments deployments_;
  Port api_port_;
  ProcessContext operator_context_;
  std::vector<std::unique_ptr<SimOperator>> operators_;
  std::unique_ptr<http::Transport> client_;
  client::KubeClient api_client_;
};

}  // namespace dynamod::sim
