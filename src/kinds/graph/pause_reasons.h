// The reasons of a graph's condition UpdatePaused that both the operator and the views act on.
#pragma once

namespace dynamod::kinds {

inline constexpr const char* kFrontendRejectsWorkers = "FrontendRejectsWorkers";

}  // namespace dynamod::kinds
