// Builds the guard of --agent-auth, with keys from the agent's cluster.
#pragma once

#include <optional>
#include <string>

#include "adapter/copies/file_server.h"
#include "adapter/store.h"
#include "agent/auth/guard.h"
#include "agent/auth/issuer_keys.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/agent_cluster.h"

namespace dynamod::cli {

// Blocking. Returns "" without --agent-auth, and if --peer-token-file cannot be read.
[[nodiscard]] std::string read_peer_token(const Files& files, const AgentAuthFlags& flags);

// How a store copies `what` from peers. `doors` and `flags` outlive the store.
[[nodiscard]] adapter::PeerOptions peer_options(AdapterDoors& doors, const AgentAuthFlags& flags,
                                                const std::string& what);

class AgentAuth final : public http::Handler {
 public:
  // All outlive the object.
  struct Services : Context {
    Files& files;
    Offload& offload;
    const Env& env;
    adapter::Store& store;  // only callers that the guard has admitted get its files
    http::Handler& next;
  };

  // `flags` outlives the object.
  AgentAuth(Services services, const AgentFlags& flags);

  // Call before the first request. Fails if --agent-auth lacks an account or access to a cluster,
  // but not if the API server is down.
  [[nodiscard]] Async<> start(std::string keys_path);
  // Call after the server has stopped.
  Task<> stop();

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  void build_verifiers(const AgentCluster::Connection& cluster, std::string keys_path);

  Services services_;
  const AgentFlags& flags_;
  AgentCluster cluster_;
  adapter::FileServer files_;
  std::unique_ptr<http::Transport> issuer_transport_;
  std::optional<agent::IssuerKeys> issuer_;
  std::optional<agent::TokenReviewer> reviewer_;
  std::optional<agent::ClusterKeys> keys_;
  std::optional<agent::Guard> guard_;
};

}  // namespace dynamod::cli
