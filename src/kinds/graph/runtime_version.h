// Versions as Dynamo writes them.
#pragma once

#include <string_view>

namespace dynamod::kinds {

// Semantic versioning 2.0.0: "1.3.0", "1.3.0-rc.1+build.5".
[[nodiscard]] bool is_semantic_version(std::string_view text);

}  // namespace dynamod::kinds
