// All that `dynamod up` runs, put together: API server, the controllers of a cluster, a node, the
// operator. They reach the API server without sockets.
#pragma once

#include <memory>
#include <string>

#include "base/system/faults.h"
#include "controllers/operator/operator_controllers.h"
#include "controllers/operator/operator_settings.h"
#include "controllers/operator/source_policy_file.h"
#include "http/client/handler_transport.h"
#include "http/server/server.h"
#include "local/controllers/controllers.h"
#include "local/node/engine_hook.h"
#include "local/up/control_plane.h"
#include "local/up/graph_answers.h"
#include "local/up/late_streams.h"
#include "local/up/machine_metrics.h"
#include "local/up/machine_settings.h"
#include "local/up/node_host.h"

namespace dynamod::cli {

struct MachineDoors : ProcessDoors {
  MachineDoors(LogLevel level, Log::Sink sink, const Env& process_env);

  const Env& env;
  std::unique_ptr<Offload> offload;
  Faults faults;
  std::vector<std::string> engine_notes;  // These lines wait for the screen.
};

class OneMachine {
 public:
  // Both outlive it.
  OneMachine(MachineDoors& doors, const UpOptions& options);

  // Everything runs when it returns. Errors say what is in the way; stop() is due in every case.
  [[nodiscard]] Async<> start();
  // In order: the operator writes its last status, the pods end within their grace periods, then
  // the API server.
  // The error names the pods that still run; everything else has stopped.
  Async<> stop();

  [[nodiscard]] const ControlPlane& plane() const { return plane_; }

  [[nodiscard]] MachineMetrics& metrics() { return metrics_; }

  // After start().
  [[nodiscard]] http::Transport& transport() { return *transport_; }

  [[nodiscard]] client::KubeClient& client() { return *client_; }

  [[nodiscard]] const apiserver::Registry& registry() const { return plane_.registry(); }

  enum class LogPart : std::uint8_t { kFirstLines, kLastLines };

  // A part of the log of the container's latest run.
  [[nodiscard]] Async<std::string> container_log(kube::ObjectKey pod, std::string container,
                                                 LogPart part = LogPart::kLastLines);

 private:
  Result<> serve_metrics();
  Async<> install();
  Async<> wait_until_served(std::string group, std::string plural);
  Async<> start_node(const client::ClusterAccess* access);
  void make_operator();
  Task<> settle(Async<> part);

  MachineDoors& doors_;
  const UpOptions& options_;
  ApiServerFlags plane_flags_;
  OperatorOptions operator_options_;
  SourcePolicyFile source_policy_;
  LateStreams streams_;
  ControlPlane plane_;
  MachineMetrics metrics_;
  http::Server metrics_server_;
  std::unique_ptr<http::HandlerTransport> transport_;
  std::unique_ptr<client::KubeClient> client_;
  std::unique_ptr<GraphAnswers> answers_;
  std::unique_ptr<controllers::builtin::Controllers> controllers_;
  std::unique_ptr<node::EngineHook> engines_;
  std::unique_ptr<NodeHost> node_;
  std::unique_ptr<http::CurlTransport> workers_;
  std::unique_ptr<http::Transport> tokens_;
  std::unique_ptr<worker::WorkerClient> worker_client_;
  std::unique_ptr<OperatorControllers> operator_;
};

}  // namespace dynamod::cli
