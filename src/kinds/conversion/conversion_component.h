// One component: `services.<name>` of v1alpha1 and an element of `components` of v1beta1. Pure, and
// never fails: what the other version cannot say is left out, conversion_stash.h keeps it.
#pragma once

#include "base/document/json.h"

namespace dynamod::kinds {

// Without the name, which is a key on one side.
[[nodiscard]] json::object component_to_beta(const json::object& service);
[[nodiscard]] json::object component_to_alpha(const json::object& component);

}  // namespace dynamod::kinds
