// Schemas of Kubernetes' own types as a CRD writes them, from the table of built-in kinds.
#pragma once

#include <string_view>

#include "base/document/json.h"

namespace dynamod::kinds {

// `name` is what a field holds (kube/fields.h): "PodTemplateSpec", "[]EnvVar", "Quantity", ...; an
// unknown one is a bug of ours.
[[nodiscard]] json::object builtin_type_schema(std::string_view name);

}  // namespace dynamod::kinds
