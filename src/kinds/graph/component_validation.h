// The rules of one component, wherever it stands.
#pragma once

#include <string>
#include <string_view>

#include "kinds/graph/graph_component.h"
#include "kube/validation.h"

namespace dynamod::kinds {

// `path` is that of the component ("spec.components[0]"), `framework` the engine that its graph
// names, or "".
void check_component(const Component& component, const std::string& path,
                     std::string_view framework, kube::Verdict& verdict);

inline constexpr std::string_view kNeedsGrove =
    "needs Grove, which dynamod does not use: remove it, or run this graph with Dynamo's own "
    "operator";
inline constexpr std::string_view kNeedsLpx =
    "needs Dynamo's LPX support, which dynamod does not have: remove it, or run this graph with "
    "Dynamo's own operator";

// A value that is not allowed where it stands.
[[nodiscard]] kube::Problem forbidden(std::string path, std::string detail);

}  // namespace dynamod::kinds
