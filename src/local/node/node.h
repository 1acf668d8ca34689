// A node that runs pods as processes of this machine. It registers itself, runs the pods that are
// assigned to it, and gives access to their logs and processes. What it runs outlives it: the next
// node of the same folder takes everything over.
//
//   Node node(services, options);
//   node.start();
//   api_server.set_pod_streams(node.streams());
//   ...
//   co_await node.stop(PodsAfter::kKeepRunning);
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/broadcast.h"
#include "kube/runtime/informer.h"
#include "kube/service.h"
#include "local/node/gpu_pool.h"
#include "local/node/node_registration.h"
#include "local/node/node_services.h"
#include "local/node/node_streams.h"
#include "local/node/pod_addresses.h"
#include "local/node/pod_worker.h"

namespace dynamod::node {

enum class PodsAfter : std::uint8_t {
  kKeepRunning,  // the next node adopts them
  kEnd,          // SIGTERM, their grace period, SIGKILL; their objects stay
};

class Node {
 public:
  Node(NodeServices services, NodeOptions options);
  ~Node();

  void start();
  // Waits until the status of every pod that was there says what this node has found of it.
  [[nodiscard]] Async<> wait_settled();
  // Must have ended before the node is destroyed.
  [[nodiscard]] Task<> stop(PodsAfter pods);

  [[nodiscard]] kube::PodStreams& streams() { return streams_; }

 private:
  void on_change(const PodPtr& before, const PodPtr& now);
  void add(PodPtr pod);
  Async<> begin();
  Async<> retire(std::string uid);
  Async<> end_strays();
  Async<> end_pod(std::shared_ptr<PodWorker> worker);
  [[nodiscard]] std::shared_ptr<PodWorker> find(const kube::ObjectKey& pod) const;

  NodeServices services_;
  NodeOptions options_;
  Prober prober_;
  GpuPool gpus_;
  PodAddresses addresses_;
  PodWorker::Shared shared_;
  NodeRegistration registration_;
  runtime::Informer<PodObject> pods_;
  runtime::Informer<kube::EndpointSlice> slices_;
  NodeStreams streams_;
  bool begun_ = false;  // the pods that were there have their workers and addresses
  std::map<std::string, std::shared_ptr<PodWorker>> workers_;  // by uid
  Broadcast begins_;
  TaskGroup tasks_;
};

}  // namespace dynamod::node
