// Plays Kubernetes for the Deployments that the graph controller renders. It creates and deletes
// their pods, runs a worker, a gateway or a frontend in each, and writes their statuses.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "base/async.h"
#include "base/document/json.h"
#include "base/system/clock.h"
#include "base/task_group.h"
#include "http/handler.h"
#include "http/message.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/gateway_process.h"
#include "sim/gateway/kubelets.h"
#include "sim/gateway/traffic.h"
#include "sim/gateway/worker_pod.h"

namespace dynamod::sim {

// What keeps new workers from starting, until it is taken away.
enum class Obstacle : std::uint8_t { kNone, kNoGpu, kNoImage };

struct GraphPod {
  std::string name;
  std::string deployment;
  std::string type;  // The component's type, such as "gateway" or "prefill".
  json::object pod_template;
  std::size_t revision = 0;
  std::string ip = {};                // A worker has its own.
  WorkerPod* worker = nullptr;        // It is null while an obstacle holds the pod back.
  GatewayProcess* gateway = nullptr;  // This is the latest process of a gateway pod.
  std::size_t restarts = 0;
  Obstacle reported_obstacle = Obstacle::kNone;
  bool is_reported_ready = false;
  bool is_deleted = false;

  [[nodiscard]] bool is_worker() const { return type != "gateway" && type != "frontend"; }

  [[nodiscard]] bool is_ready() const {
    return worker != nullptr ? worker->is_reported_ready : is_reported_ready;
  }

  [[nodiscard]] std::string metrics_address() const { return ip + ":8080"; }
};

class Deployments {
 public:
  // It starts at once. The arguments must outlive it. stop() it before it is destroyed.
  Deployments(Environment& environment, Kubelets& kubelets, Gateways& gateways);

  // Call it after each write of a Deployment.
  void observe(const json::value& document);

  // These two return the pods that are not deleted.
  [[nodiscard]] std::vector<GraphPod*> worker_pods();
  [[nodiscard]] std::vector<GraphPod*> gateway_pods();

  // Kills the gateway, whose container starts again after some seconds.
  void crash_gateway(GraphPod& pod) { tasks_.spawn("restart", restart_gateway(&pod)); }

  // Deletes the pod gracefully.
  void delete_pod(GraphPod& pod);

  Task<> stop() { return tasks_.stop(); }

  // A new engine takes between half of this time and all of it to start.
  Duration start_time = std::chrono::seconds(6);
  Obstacle obstacle = Obstacle::kNone;
  bool is_paused = false;    // Set it while the API server is down.
  bool requires_key = true;  // New gateways admit only kClientKey.

 private:
  struct Deployment {
    std::int64_t generation = 0;
    std::size_t replicas = 0;
    json::object pod_template = {};
    std::size_t revision = 0;
    json::object status = {};
  };

  // Answers the operator's questions to a frontend pod.
  class FrontendPages final : public http::Handler {
   public:
    explicit FrontendPages(const Kubelets& kubelets) : kubelets_(kubelets) {}

    [[nodiscard]] Async<http::Response> handle(http::Request request) override;

   private:
    const Kubelets& kubelets_;
  };

  Async<> run();
  [[nodiscard]] std::vector<GraphPod*> pods_of(const std::string& deployment);
  void scale(const std::string& name, const Deployment& deployment);
  void write_status(const std::string& name, Deployment& deployment);
  void create_pod(const std::string& name, const Deployment& deployment);
  void advance(GraphPod& pod);
  void start_worker(GraphPod& pod);
  void start_gateway(GraphPod& pod);
  void report(GraphPod& pod, bool is_ready);
  Async<> restart_gateway(GraphPod* pod);
  Async<> drain_gateway(GraphPod* pod);

  Environment& environment_;
  Kubelets& kubelets_;
  Gateways& gateways_;
  FrontendPages frontend_pages_;
  std::map<std::string, Deployment> deployments_;
  std::list<GraphPod> pods_;
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
