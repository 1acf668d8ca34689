// The kind DynamoComponentDeployment: one component by itself, made by a graph or by hand.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kinds/graph/graph_component.h"
#include "kinds/graph/graph_status.h"
#include "kinds/names.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

struct ComponentDeploymentSpec : Component {
  std::string backend_framework = {};

  static constexpr void fields(auto&& field) {
    field("backendFramework", &ComponentDeploymentSpec::backend_framework, kube::kOptional,
          "The engine. It cannot be changed later.", {.more_json = kBackendFrameworks});
    Component::fields(field);
  }

  friend bool operator==(const ComponentDeploymentSpec&, const ComponentDeploymentSpec&) = default;
};

struct ComponentDeploymentStatus {
  std::int64_t observed_generation = 0;
  std::vector<kube::Condition> conditions = {};
  std::optional<ReplicaStatus> component = {};

  static constexpr void fields(auto&& field) {
    field("observedGeneration", &ComponentDeploymentStatus::observed_generation, kube::kOptional,
          "The metadata.generation this status is about.");
    field("conditions", &ComponentDeploymentStatus::conditions, kube::kOptional,
          "The conditions Available, Ready and DynamoComponentReady.",
          {.more_json = kConditionList});
    field("component", &ComponentDeploymentStatus::component, kube::kOptional,
          "The status of the component's replicas.");
  }

  friend bool operator==(const ComponentDeploymentStatus&,
                         const ComponentDeploymentStatus&) = default;
};

struct DynamoComponentDeployment {
  static constexpr kube::ResourceType kType{kGroup, "v1beta1", "dynamocomponentdeployments",
                                            "DynamoComponentDeployment"};

  kube::ObjectMeta metadata = {};
  ComponentDeploymentSpec spec = {};
  ComponentDeploymentStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &DynamoComponentDeployment::metadata);
    field("spec", &DynamoComponentDeployment::spec, kube::kOptional, "The desired state.");
    field("status", &DynamoComponentDeployment::status, kube::kOptional,
          "The most recently observed state.");
  }

  friend bool operator==(const DynamoComponentDeployment&,
                         const DynamoComponentDeployment&) = default;
};

}  // namespace dynamod::kinds
