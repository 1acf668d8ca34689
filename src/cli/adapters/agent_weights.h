// The part of an agent that keeps its pod's base weights: a store on their volume, with a thread of
// its own, and the routes in front of the agent's others.
#pragma once

#include <functional>
#include <string>

#include "agent/weights/weights_server.h"
#include "base/context.h"
#include "base/system/loop_thread.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/cluster_secrets.h"

namespace dynamod::cli {

// Returns "" if the base weights are not managed.
[[nodiscard]] std::string weights_cache_root(const WeightsFlags& flags);

class AgentWeights {
 public:
  // All outlive the object.
  struct Services : Context {
    Offload& offload;
    const Env& env;
    http::Handler& next;
    // Called on the agent's loop with the verified config of the engine's model. May be empty.
    std::function<void(adapter::BaseModel)> on_config;
  };

  // `flags` outlive the object. `name` identifies the agent in a shared volume.
  AgentWeights(const Services& services, const AgentFlags& flags, std::string name);

  // The thread must stop before the members that it uses are destroyed.
  ~AgentWeights() { thread_.stop(); }

  [[nodiscard]] agent::WeightsServer& server() { return server_; }

 private:
  void read_config(const std::string& directory, const std::string& model_name);

  Services services_;
  LoopThread thread_;
  AdapterDoors doors_;
  ClusterSecrets secrets_;
  adapter::ModelStore store_;
  agent::WeightsServer server_;
};

}  // namespace dynamod::cli
