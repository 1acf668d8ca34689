// What the gateway annotations of a graph ask for, and whether that can work. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "controllers/graph/gateway/gateway_args.h"
#include "kinds/graph/graph_deployment.h"
#include "protocol/engines/engine_version.h"

namespace dynamod::controllers::graph {

struct GatewayPlan {
  kube::ObjectKey key = {};  // Identifies the Deployment.
  std::string graph = {};
  std::vector<std::string> base_models = {};  // sorted
  std::string frontend_url = {};              // "" unless the workers are Dynamo's
  // Unlike a flag, an older gateway ignores a variable.
  kube::Labels variables = {};
  bool has_generations = false;      // Its workers have a minted suffix.
  bool has_versioned_names = false;  // Dynamo's workers use versioned names.
  bool watches_idling = false;       // Its workers can be idle or waking.
  // It is no part of gateway_source(), so an upgrade replaces no pod for it.
  bool requires_lasting_cache = false;
  json::array trace_variables = {};
  std::optional<std::int32_t> replicas = {};  // empty leaves them to an autoscaler
  std::string tls_secret = {};
  std::string api_keys_secret = {};
  json::object resources = {};  // empty for the defaults
  // They are those of the workers, which run the same image.
  std::vector<std::string> pull_secrets = {};
  std::string restart_id = {};
  GatewayArgs args = {};
  std::vector<std::string> secrets = {};  // Flags that name files need these. They are sorted.
  json::object scheduling = {};           // fields of the pod's spec, from the annotation
  // The graph's spec.labels and spec.annotations, and its workers' tolerations.
  kube::Labels labels = {};
  kube::Labels annotations = {};
  json::array tolerations = {};
};

// A component with what it inherits from its graph, and the name of its objects.
struct GraphMember {
  kinds::Component component = {};
  std::string object = {};
  std::optional<engines::EngineVersion> oldest_running = {};  // See Generation.
};

[[nodiscard]] bool wants_gateway(const kinds::DynamoGraphDeployment& graph);

// Exists for every graph, so that a gateway can be found after its annotation is removed.
[[nodiscard]] kube::ObjectKey gateway_key(const kube::ObjectKey& graph);

// Passes the graph's annotation on to a component if it is a worker that takes adapters.
void inherit_gateway(kinds::Component& component, const kinds::DynamoGraphDeployment& graph);

// Empty if the graph wants no gateway. Error kInvalid says what the user has to change.
[[nodiscard]] Result<std::optional<GatewayPlan>> plan_gateway(
    const kinds::DynamoGraphDeployment& graph, std::span<const GraphMember> members);

}  // namespace dynamod::controllers::graph
