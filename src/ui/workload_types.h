// The kinds of object that may declare workers.
#pragma once

#include <array>

#include "kinds/names.h"
#include "kube/documents.h"

namespace dynamod::ui {

inline constexpr kube::ResourceType kGraphs{kinds::kGroup, "v1beta1", "dynamographdeployments",
                                            "DynamoGraphDeployment"};
inline constexpr kube::ResourceType kComponents{
    kinds::kGroup, "v1beta1", "dynamocomponentdeployments", "DynamoComponentDeployment"};
inline constexpr kube::ResourceType kStatefulSets{"apps", "v1", "statefulsets", "StatefulSet"};
inline constexpr std::array kWorkloadTypes = {kGraphs, kComponents, kube::kDeployments,
                                              kStatefulSets};

}  // namespace dynamod::ui
