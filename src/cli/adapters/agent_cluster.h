// An agent's access to the Kubernetes API. It is set up at first use, so an agent outside a cluster
// starts without it.
#pragma once

#include <memory>
#include <string>

#include "base/system/env.h"
#include "base/system/files.h"
#include "base/system/processes.h"
#include "cli/adapters/agent_options.h"
#include "http/client/curl_transport.h"
#include "kube/client/kube_client.h"

namespace dynamod::cli {

// Belongs to the thread of `executor`; each thread that needs the API has its own.
class AgentCluster {
 public:
  struct Connection {
    client::KubeClient* client = nullptr;  // valid while the AgentCluster lives
    std::string name_space;                // the agent's
    std::shared_ptr<client::Credentials> credentials;
  };

  // `clock` and `env` outlive the object.
  AgentCluster(Executor executor, Clock& clock, const Env& env, AgentClusterFlags flags);

  // Reads --kubeconfig, or else the pod's in-cluster configuration; sends no request. Error
  // kUnavailable, with the next step, if there is neither. A failed call may be repeated.
  [[nodiscard]] Async<Connection> connect();

 private:
  Async<client::ClusterAccess> find_access();

  Executor executor_;
  Clock& clock_;
  const Env& env_;
  AgentClusterFlags flags_;
  std::shared_ptr<client::Credentials> credentials_;
  std::unique_ptr<Files> files_;
  std::unique_ptr<Processes> processes_;
  std::unique_ptr<http::CurlTransport> transport_;
  std::unique_ptr<client::KubeClient> client_;
};

}  // namespace dynamod::cli
