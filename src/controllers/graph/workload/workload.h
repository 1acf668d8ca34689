// A workload is the object that runs a component's pods: a Deployment or, for a multinode
// component, a LeaderWorkerSet. These are the differences between the two. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "controllers/graph/apply/children.h"
#include "kinds/graph/graph_component_deployment.h"

namespace dynamod::controllers::graph {

[[nodiscard]] const kube::ResourceType& workload_type(const kinds::Component& component);

// The member of a workload's spec whose change replaces its pods.
[[nodiscard]] std::string_view pods_field(const kube::ResourceType& workload);

// The paths of the pod templates in an object of `type`. Empty if it is no workload.
[[nodiscard]] std::span<const std::string_view> pod_template_paths(const kube::ResourceType& type);

// A Deployment has the component's name. A LeaderWorkerSet has "-0" after it, as with Dynamo's
// operator, and is shortened so that its pods can be created. One of `owned_sets` that has the
// unshortened name and can have pods keeps that name.
[[nodiscard]] kube::ObjectKey workload_key(const kinds::DynamoComponentDeployment& component,
                                           const std::vector<ChildPtr>& owned_sets = {});

// Returns the condition that says why the workload's pods cannot be created, or null.
[[nodiscard]] const json::object* pod_refusal(const Child& workload);
// Only Kubernetes' message tells a quota from other refusals.
[[nodiscard]] bool is_for_quota(const json::object& refusal);

// "2" is a number of pods, "25%" a part of them.
[[nodiscard]] json::value pods_or_percent(std::string_view text);

// Resolves the limits of a rolling update as Kubernetes does. "" is a Deployment's default.
[[nodiscard]] std::int64_t unavailable_pods_max(std::int64_t replicas, std::string_view max_surge,
                                                std::string_view max_unavailable);

}  // namespace dynamod::controllers::graph
