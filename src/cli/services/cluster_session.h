// The connection of a short-lived command to a cluster, and the flags that choose the cluster.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/system/env.h"
#include "base/system/process_doors.h"
#include "base/system/processes.h"
#include "http/client/curl_transport.h"
#include "kube/client/kube_client.h"
#include "kube/client/kube_config.h"

namespace dynamod::cli {

struct Command;

// Declares --kubeconfig and --context; `choice` outlives the command.
void add_cluster_flags(Command& command, client::KubeConfigChoice& choice);

// The pod's service account if no kubeconfig is named and this is a pod; otherwise the kubeconfig.
[[nodiscard]] Async<client::ClusterAccess> find_cluster(client::ConfigDoors doors,
                                                        client::KubeConfigChoice choice);

// kubectl's --as and --as-group.
struct Impersonation {
  std::string user = {};  // "" for none
  std::vector<std::string> groups = {};

  [[nodiscard]] http::Headers headers() const;
};

class ClusterSession {
 public:
  // Both outlive the session.
  ClusterSession(ProcessDoors& doors, const Env& env);

  // Reads the configuration; sends no request.
  [[nodiscard]] Async<> open(client::KubeConfigChoice choice, client::KubeClientOptions options,
                             Impersonation impersonation = {});

  [[nodiscard]] bool is_unreachable() const { return client_ && client_->is_unreachable(); }

  // These are valid after open().
  [[nodiscard]] const client::ClusterAccess& access() const { return access_; }

  [[nodiscard]] client::KubeClient& client() { return *client_; }

  // The client's, for answers that are not JSON.
  [[nodiscard]] http::Transport& transport() { return *transport_; }

 private:
  ProcessDoors& doors_;
  const Env& env_;
  std::unique_ptr<Processes> processes_;
  client::ClusterAccess access_;
  std::unique_ptr<http::Transport> transport_;
  std::unique_ptr<client::KubeClient> client_;
};

}  // namespace dynamod::cli
