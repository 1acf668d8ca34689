// How the pods of a gateway are recognised, whether a graph or the chart made them.
#pragma once

#include <string_view>

namespace dynamod::kinds {

// The value of kComponentTypeLabel, and the name of the container.
inline constexpr std::string_view kGatewayType = "gateway";

}  // namespace dynamod::kinds
