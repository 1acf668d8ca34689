// The kind DynamoGraphDeploymentScalingAdapter: the replicas of one component as an object that
// `kubectl scale`, autoscalers and Dynamo's planner can write.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "kinds/names.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

struct ScaledComponentRef {
  std::string name = {};
  std::string component_name = {};

  static constexpr void fields(auto&& field) {
    field("name", &ScaledComponentRef::name, kube::kRequired,
          "The name of the DynamoGraphDeployment.", {.length_min = 1});
    field("componentName", &ScaledComponentRef::component_name, kube::kRequired,
          "The name of the component in that graph.", {.length_min = 1});
  }

  friend bool operator==(const ScaledComponentRef&, const ScaledComponentRef&) = default;
};

struct ScalingAdapterSpec {
  std::int32_t replicas = 0;
  ScaledComponentRef dgd_ref = {};

  static constexpr void fields(auto&& field) {
    field("replicas", &ScalingAdapterSpec::replicas, kube::kRequired,
          "How many pods the component has.", {.minimum = 0});
    field("dgdRef", &ScalingAdapterSpec::dgd_ref, kube::kRequired,
          "The component that this object scales.");
  }

  friend bool operator==(const ScalingAdapterSpec&, const ScalingAdapterSpec&) = default;
};

struct ScalingAdapterStatus {
  std::int32_t replicas = 0;
  std::string selector = {};
  std::optional<WallTime> last_scale_time = {};
  std::int64_t observed_generation = 0;

  static constexpr void fields(auto&& field) {
    field("replicas", &ScalingAdapterStatus::replicas, kube::kRequired,
          "The current number of replicas.");
    field("selector", &ScalingAdapterStatus::selector, kube::kOptional,
          "Selects the pods, for autoscalers.");
    field("lastScaleTime", &ScalingAdapterStatus::last_scale_time, kube::kOptional,
          "When the replicas last changed.");
    field("observedGeneration", &ScalingAdapterStatus::observed_generation, kube::kOptional,
          "The metadata.generation whose replicas the graph has.");
  }

  friend bool operator==(const ScalingAdapterStatus&, const ScalingAdapterStatus&) = default;
};

struct DynamoGraphDeploymentScalingAdapter {
  static constexpr kube::ResourceType kType{kGroup, "v1beta1",
                                            "dynamographdeploymentscalingadapters",
                                            "DynamoGraphDeploymentScalingAdapter"};

  kube::ObjectMeta metadata = {};
  ScalingAdapterSpec spec = {};
  ScalingAdapterStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &DynamoGraphDeploymentScalingAdapter::metadata);
    field("spec", &DynamoGraphDeploymentScalingAdapter::spec, kube::kOptional,
          "The desired state.");
    field("status", &DynamoGraphDeploymentScalingAdapter::status, kube::kOptional,
          "The most recently observed state.");
  }

  friend bool operator==(const DynamoGraphDeploymentScalingAdapter&,
                         const DynamoGraphDeploymentScalingAdapter&) = default;
};

}  // namespace dynamod::kinds
