// YAML for committed files that people compare: what fits on a line stands on one.
#pragma once

#include <string>

#include "base/document/json.h"

namespace dynamod::testing {

// Whatever reads YAML reads it back.
[[nodiscard]] std::string short_yaml(const json::value& value);

}  // namespace dynamod::testing
