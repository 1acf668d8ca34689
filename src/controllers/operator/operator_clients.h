// The operator's two ways to the API server: one to act as the leader, one to stay it.
#pragma once

#include <memory>

#include "http/client/curl_transport.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/leader_gate.h"

namespace dynamod::cli {

class OperatorClients {
 public:
  // `clock` and `gate` outlive the clients.
  OperatorClients(const Executor& executor, Clock& clock, const client::ClusterAccess& access,
                  runtime::LeaderGate& gate);

  // For controllers: goes through the gate.
  [[nodiscard]] client::KubeClient& acting() { return acting_; }

  // For the lease, and for what every replica does. It has connections of its own: a renewal that
  // waited for its turn behind the calls of a busy controller would come too late.
  [[nodiscard]] client::KubeClient& standing() { return standing_; }

 private:
  std::unique_ptr<http::CurlTransport> acting_connections_;
  std::unique_ptr<http::CurlTransport> standing_connections_;
  runtime::GatedTransport gated_;
  client::KubeClient acting_;
  client::KubeClient standing_;
};

}  // namespace dynamod::cli
