// What `dynamod version` and the user agent say, and which image holds this program.
#pragma once

#include <string>

namespace dynamod::cli {

// "dynamod VERSION"
[[nodiscard]] std::string version_text();
// "dynamod:VERSION", the container image of this version.
[[nodiscard]] std::string default_image();

}  // namespace dynamod::cli
