// Environment of the containers that run Dynamo: what each type of component gets by default, and
// how lists of variables lie over each other.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "controllers/graph/names.h"

namespace dynamod::controllers::graph {

// What an installation tells all components, above nothing and below everything else.
struct InfrastructureEnv {
  std::string nats_server = {};
  std::string etcd_endpoints = {};
  std::string model_express_url = {};
  std::string prometheus_endpoint = {};
};

enum class Discovery : std::uint8_t {
  kNone,       // etcd: the cluster's objects play no part
  kPod,        // Kubernetes; a pod is one member
  kContainer,  // Kubernetes; each container is a member
};

// By the annotations of a component.
[[nodiscard]] Discovery discovery_of(const kube::Labels& annotations);

// Of a container that runs `type` ("" for none); `container` is its name.
[[nodiscard]] json::array default_env(std::string_view type, const Place& place,
                                      Discovery discovery, std::string_view container);
[[nodiscard]] json::array infrastructure_env(const InfrastructureEnv& infrastructure);

// Each list keeps its order, because $(VAR) sees earlier variables only. A variable of `above`
// takes the place of the one it overrides, so that later ones still see it; if its value refers to
// others itself, it stays where it was written.
[[nodiscard]] json::array overlay_env(json::array below, const json::array& above);

// By default, a Dynamo frontend with LoRA routes an adapter to workers of its own choice, whether
// they hold it or not. Adds the variable that makes it route to the holders, unless `env` sets it.
void disable_lora_allocation(json::array& env);

[[nodiscard]] bool has_env(const json::array& env, std::string_view name);
// The text of a variable that is given as such.
[[nodiscard]] std::optional<std::string> literal_env(const json::array& env, std::string_view name);

}  // namespace dynamod::controllers::graph
