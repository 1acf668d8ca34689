// The adapter that `check` or `cache add` is given: a URI, or a path as a shell completes it.
#pragma once

#include <string>

namespace dynamod::cli {

// Returns a file:// URI for a path that exists or that starts with "/" or ".". Anything else is
// returned unchanged, so that the URI parser can say what is wrong with it.
[[nodiscard]] std::string uri_of_argument(const std::string& argument);

}  // namespace dynamod::cli
