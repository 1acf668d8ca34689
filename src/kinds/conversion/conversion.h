// Objects of the graph kinds between v1alpha1 and v1beta1, without loss: what the other version
// cannot say travels in an annotation of the object, under the names and in the form that Dynamo's
// own operator uses, so objects can move between the two. See docs/reference/dynamographdeployment.md.
#pragma once

#include <string_view>

#include "base/document/json.h"

namespace dynamod::kinds {

// What v1alpha1 cannot say of a v1beta1 object, or the other way round: a sparse spec (or status)
// in the version that could. Users see it, and may delete it.
inline constexpr std::string_view kGraphSpecAnnotation = "nvidia.com/dgd-spec";
inline constexpr std::string_view kGraphStatusAnnotation = "nvidia.com/dgd-status";
inline constexpr std::string_view kComponentSpecAnnotation = "nvidia.com/dcd-spec";
inline constexpr std::string_view kComponentStatusAnnotation = "nvidia.com/dcd-status";

// Makes `object` one of `api_version`; it may have that already. What is live always wins over what
// an annotation keeps, and an annotation that cannot be read is as good as none. Errors: kInvalid
// for another kind or version, and for what no object of its version can be (two components of one
// name).
[[nodiscard]] Result<> convert_graph_object(json::object& object, std::string_view api_version);

}  // namespace dynamod::kinds
