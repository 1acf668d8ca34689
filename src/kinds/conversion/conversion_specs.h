// The specs and statuses of the graph kinds between the versions, as pure functions of what is
// live.
#pragma once

#include <string_view>

#include "base/document/json.h"

namespace dynamod::kinds {

// All of a graph's spec but its components.
[[nodiscard]] json::object graph_frame_to_beta(const json::object& spec);
[[nodiscard]] json::object graph_frame_to_alpha(const json::object& spec);

// `object_name` is the component's own name when it has none in v1alpha1.
[[nodiscard]] json::object component_spec_to_beta(const json::object& spec,
                                                  std::string_view object_name);
[[nodiscard]] json::object component_spec_to_alpha(const json::object& spec);

[[nodiscard]] json::object graph_status_to_beta(const json::object& status);
[[nodiscard]] json::object graph_status_to_alpha(const json::object& status);
[[nodiscard]] json::object component_status_to_beta(const json::object& status);
[[nodiscard]] json::object component_status_to_alpha(const json::object& status);

// Both ways at once: a field is in one of the two forms.
[[nodiscard]] json::object adapter_spec_to_beta(const json::object& spec);
[[nodiscard]] json::object adapter_spec_to_alpha(const json::object& spec);

}  // namespace dynamod::kinds
