// The pod template of a component: what its user wrote, completed so that Dynamo runs in it.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/render/env.h"
#include "controllers/graph/render/labels.h"

namespace dynamod::controllers::graph {

// A Secret of registry credentials, and the hosts it is for ("nvcr.io").
struct PullSecret {
  std::string name = {};
  std::vector<std::string> hosts = {};
};

// How frontends are reached from outside, where nothing else is said of one.
struct FrontendIngress {
  std::string class_name = {};   // of the IngressClass; "": not at all
  std::string host_suffix = {};  // a graph's frontend is "<graph>.<suffix>"
  std::string tls_secret = {};   // in the namespace of the graph; "" for none
};

// Whose tokens the agents require.
struct AgentAuthOptions {
  // It is NAMESPACE/NAME. Without it, agents take loads only from loopback.
  std::string operator_account = {};

  [[nodiscard]] bool has_tokens() const { return !operator_account.empty(); }
};

// What pods must respect on this cluster.
struct Platform {
  bool assigns_ids = false;    // OpenShift: user and group IDs come from the namespace's ranges
  bool has_ipv6_pods = false;  // a pod's primary address is IPv6
};

// What an installation gives to all components.
struct RenderOptions {
  InfrastructureEnv infrastructure = {};
  FrontendIngress ingress = {};
  std::vector<PullSecret> pull_secrets = {};  // of the component's namespace
  std::string agent_image = {};               // of the agent beside plain engines
  AgentAuthOptions agent_auth = {};
  Platform platform = {};
};

// Adds those of `secrets` that are for the registry of one of the pod's images.
void add_pull_secrets(json::object& pod_spec, const std::vector<PullSecret>& secrets);

// Error kInvalid with the field and what to do.
[[nodiscard]] Result<json::object> render_pod_template(
    const kinds::DynamoComponentDeployment& deployment, const Place& place,
    const ComponentLabels& labels, const RenderOptions& options);

}  // namespace dynamod::controllers::graph
