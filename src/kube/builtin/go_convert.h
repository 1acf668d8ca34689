// What Kubernetes says of the outcome of a strategic merge patch that does not fit its kind: it is
// no decoder that reads it there, but a converter from maps, which has words of its own.
#pragma once

#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::kube {

// `cannot restore map from string`, for the first field that does not fit; "" when the converter
// has nothing against `object`.
[[nodiscard]] std::string go_convert_error(const json::object& object, std::string_view api_version,
                                           std::string_view kind);

}  // namespace dynamod::kube
