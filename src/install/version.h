// What `dynamod version` and the user agent say, and which image holds this program.
#pragma once

#include <string>

namespace dynamod::cli {

// "dynamod 0.1.0"
[[nodiscard]] std::string version_text();
// "dynamod:0.1.0", the container image of this version.
[[nodiscard]] std::string default_image();

}  // namespace dynamod::cli
