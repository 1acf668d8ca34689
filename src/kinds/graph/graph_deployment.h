// The kind DynamoGraphDeployment: the components that serve a model together. v1beta1, which is
// stored; v1alpha1 is converted (conversion.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kinds/graph/graph_component.h"
#include "kinds/graph/graph_preview.h"
#include "kinds/graph/graph_status.h"
#include "kinds/names.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

enum class RestartType : std::uint8_t { kSequential, kParallel };

inline constexpr kube::EnumName<RestartType> kRestartTypeNames[] = {
    {RestartType::kSequential, "Sequential"}, {RestartType::kParallel, "Parallel"}};

constexpr std::span<const kube::EnumName<RestartType>> enum_names(RestartType /*type*/) {
  return kRestartTypeNames;
}

struct RestartStrategy {
  RestartType type = RestartType::kSequential;
  std::vector<std::string> order = {};

  static constexpr void fields(auto&& field) {
    field("type", &RestartStrategy::type, kube::kOptional,
          "Whether the components restart one after another or all at once.",
          {.default_json = R"("Sequential")"});
    field("order", &RestartStrategy::order, kube::kOptional,
          "All components, in the order in which they restart. The default is alphabetical order.");
  }

  friend bool operator==(const RestartStrategy&, const RestartStrategy&) = default;
};

struct Restart {
  std::string id = {};
  std::optional<RestartStrategy> strategy = {};

  static constexpr void fields(auto&& field) {
    field("id", &Restart::id, kube::kRequired,
          "An arbitrary identifier. Changing it restarts the pods.", {.length_min = 1});
    field("strategy", &Restart::strategy, kube::kOptional,
          "The order in which the components restart.");
  }

  friend bool operator==(const Restart&, const Restart&) = default;
};

inline constexpr kube::SchemaRule kComponentListRules[] = {
    {"self.filter(c, has(c.type) && c.type == 'epp').size() <= 1",
     "at most one component may have type epp"},
    {"self.all(c1, !has(c1.name) || self.filter(c2, has(c2.name) && c2.name.lowerAscii() == "
     "c1.name.lowerAscii()).size() == 1)",
     "component names must be unique case-insensitively"},
};

// Whoever applies a graph's env owns all of it, as with Dynamo's own CRD.
inline constexpr std::string_view kNoListMap =
    R"({"x-kubernetes-list-type":null,"x-kubernetes-list-map-keys":null})";

struct GraphDeploymentSpec {
  std::vector<Component> components = {};
  json::value env = {};  // a list of EnvVar; null when absent
  std::string backend_framework = {};
  std::map<std::string, std::string, std::less<>> annotations = {};
  std::map<std::string, std::string, std::less<>> labels = {};
  std::optional<Restart> restart = {};
  std::string priority_class_name = {};
  std::optional<TopologyConstraint> topology_constraint = {};
  std::optional<ProviderOverride> provider_override = {};
  std::optional<GraphExperimental> experimental = {};
  json::value scheduling = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"oldSelf.hasValue() || !has(self.restart)",
       "spec.restart must be unset on create; set spec.restart.id after creation to request a "
       "restart",
       true},
  };

  static constexpr void fields(auto&& field) {
    field(
        "components", &GraphDeploymentSpec::components, kube::kOptional,
        "The components of the graph. At least one is required.",
        {.rules = kComponentListRules,
         .more_json =
             R"({"maxItems":25,"items":{"required":["name"],"properties":{"replicas":{"default":1}}},
             "x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["name"]})"});
    field("env", &GraphDeploymentSpec::env, kube::kOptional,
          "Environment variables for every component. A component's own values take precedence.",
          {.holds = "[]EnvVar", .more_json = kNoListMap});
    field("backendFramework", &GraphDeploymentSpec::backend_framework, kube::kOptional,
          "The engine of the workers. It cannot be changed later.",
          {.more_json = kBackendFrameworks});
    field("annotations", &GraphDeploymentSpec::annotations, kube::kOptional,
          "Annotations for the pods of every component. A component's own values take precedence.");
    field("labels", &GraphDeploymentSpec::labels, kube::kOptional,
          "Labels for the pods of every component. A component's own values take precedence.");
    field("restart", &GraphDeploymentSpec::restart, kube::kOptional,
          "Restarts the pods without changing anything else. A graph that is created with this "
          "field is not restarted.");
    field("priorityClassName", &GraphDeploymentSpec::priority_class_name, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
    field("topologyConstraint", &GraphDeploymentSpec::topology_constraint, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
    field("providerOverride", &GraphDeploymentSpec::provider_override, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
    field("experimental", &GraphDeploymentSpec::experimental, kube::kOptional,
          "Experimental features.");
    field("scheduling", &GraphDeploymentSpec::scheduling, kube::kOptional,
          "Scheduling settings for components of the type `lpx`.", {.more_json = kFreeObject});
  }

  friend bool operator==(const GraphDeploymentSpec&, const GraphDeploymentSpec&) = default;
};

struct DynamoGraphDeployment {
  static constexpr kube::ResourceType kType{kGroup, "v1beta1", "dynamographdeployments",
                                            "DynamoGraphDeployment"};

  kube::ObjectMeta metadata = {};
  GraphDeploymentSpec spec = {};
  GraphDeploymentStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &DynamoGraphDeployment::metadata);
    field("spec", &DynamoGraphDeployment::spec, kube::kOptional, "The desired state.");
    field("status", &DynamoGraphDeployment::status, kube::kOptional,
          "The most recently observed state.");
  }

  friend bool operator==(const DynamoGraphDeployment&, const DynamoGraphDeployment&) = default;
};

}  // namespace dynamod::kinds
