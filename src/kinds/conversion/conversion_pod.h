// The pods of a component: v1alpha1 spreads them over a dozen fields, of which the same thing can
// often be said in two; v1beta1 has one PodTemplateSpec.
#pragma once

#include "base/document/json.h"

namespace dynamod::kinds {

// The container that v1alpha1's frontendSidecar becomes.
inline constexpr std::string_view kGeneratedSidecar = "sidecar-frontend";

// Adds podTemplate, compilationCache and frontendSidecar to `component`.
void pod_to_beta(const json::object& service, json::object& component);
// Adds to `service` all that says the same.
void pod_to_alpha(const json::object& component, json::object& service);

// `from`'s field under another name in `to`; nothing when it is absent.
void copy_field(const json::object& from, std::string_view name, json::object& to,
                std::string_view new_name);

}  // namespace dynamod::kinds
