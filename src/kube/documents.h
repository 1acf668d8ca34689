// Resources of Kubernetes that this program reads and writes as documents, without fields of their
// own. A kind with fields has its resource as T::kType.
#pragma once

#include "kube/resource.h"

namespace dynamod::kube {

inline constexpr ResourceType kClaims{"", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"};
inline constexpr ResourceType kDefinitions{
    "apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition", false};
inline constexpr ResourceType kDeployments{"apps", "v1", "deployments", "Deployment"};
inline constexpr ResourceType kJobs{"batch", "v1", "jobs", "Job"};
inline constexpr ResourceType kMutatingWebhooks{"admissionregistration.k8s.io", "v1",
                                                "mutatingwebhookconfigurations",
                                                "MutatingWebhookConfiguration", false};
inline constexpr ResourceType kDisruptionBudgets{"policy", "v1", "poddisruptionbudgets",
                                                 "PodDisruptionBudget"};
inline constexpr ResourceType kNamespaces{"", "v1", "namespaces", "Namespace", false};
inline constexpr ResourceType kValidatingWebhooks{"admissionregistration.k8s.io", "v1",
                                                  "validatingwebhookconfigurations",
                                                  "ValidatingWebhookConfiguration", false};

}  // namespace dynamod::kube
