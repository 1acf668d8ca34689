// What a user wrote in v1alpha1 and v1beta1 has no field for: it travels in an annotation of the
// object, and some of it still has an effect.
#pragma once

#include <string_view>

#include "base/document/json.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

// A sparse v1alpha1 spec, from an annotation of kinds/conversion/conversion.h; empty when there is
// none, and when it cannot be read.
[[nodiscard]] json::object leftovers_of(const kube::ObjectMeta& meta, std::string_view annotation);

// The annotation's value for `spec`.
[[nodiscard]] std::string leftovers_text(json::object spec);

}  // namespace dynamod::kinds
