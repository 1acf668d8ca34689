// A pod template of our kinds stays JSON, so that nothing a user wrote is lost. What we read of it
// has a name here; what is absent or of another type reads as empty.
#pragma once

#include <string_view>

#include "base/document/json.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

// The container that runs the component; all others are sidecars.
inline constexpr std::string_view kMainContainer = "main";

// `template` below is a PodTemplateSpec, or null.

[[nodiscard]] const json::object& template_spec(const json::value& pod_template);
// As they are written, "" and all.
[[nodiscard]] kube::Labels template_labels(const json::value& pod_template);
[[nodiscard]] kube::Labels template_annotations(const json::value& pod_template);
// Null when there is none of that name among spec.containers.
[[nodiscard]] const json::object* find_container(const json::value& pod_template,
                                                 std::string_view name);
// Empty when there is no container `main`.
[[nodiscard]] const json::object& main_container(const json::value& pod_template);

}  // namespace dynamod::kinds
