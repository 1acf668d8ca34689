// Reads the Secrets that models name from the Kubernetes API, in the agent's own namespace.
#pragma once

#include <string>
#include <utility>

#include "adapter/secrets/secret_cache.h"
#include "cli/adapters/agent_cluster.h"

namespace dynamod::cli {

// Belongs to the thread of `executor`. It contacts the API server only when a model names a Secret.
class ClusterSecrets final : public adapter::SecretReader {
 public:
  // `clock` and `env` outlive the object.
  ClusterSecrets(Executor executor, Clock& clock, const Env& env, AgentClusterFlags flags)
      : cluster_(std::move(executor), clock, env, std::move(flags)) {}

  [[nodiscard]] Async<json::value> get(std::string name) override;

 private:
  AgentCluster cluster_;
};

}  // namespace dynamod::cli
