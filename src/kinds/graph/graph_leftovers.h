// What only v1alpha1 can say of a component, and what is wrong with it.
#pragma once

#include <string>

#include "base/document/json.h"
#include "kube/validation.h"

namespace dynamod::kinds {

// `service` is a component of v1alpha1 at `path` ("spec.services[Worker]").
void check_leftovers(const json::object& service, const std::string& path, kube::Verdict& verdict);

// Where a field of v1beta1 is in v1alpha1: "spec.services[Worker].extraPodSpec.mainContainer.image"
// for "spec.components[1].podTemplate.spec.containers[0].image". `spec` is that of v1beta1.
[[nodiscard]] std::string alpha_path(const json::object& spec, const std::string& beta_path);

}  // namespace dynamod::kinds
