// The patch that sets conditions of a pod. Pure.
#pragma once

#include <utility>

#include "base/document/json.h"
#include "kube/pod.h"

namespace dynamod::controllers::model {

// The object to apply to pods/status, server-side: of the pod's conditions, those that the field
// manager owns.
[[nodiscard]] inline json::value pod_conditions_patch(const kube::Pod& pod,
                                                      json::array conditions) {
  const kube::ObjectMeta& metadata = pod.metadata;
  return {
      {"apiVersion", "v1"},
      {"kind", "Pod"},
      {"metadata", {{"name", metadata.name}, {"namespace", metadata.ns}, {"uid", metadata.uid}}},
      {"status", {{"conditions", std::move(conditions)}}}};
}

}  // namespace dynamod::controllers::model
