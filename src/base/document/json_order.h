// JSON whose text does not depend on how it came: fingerprints and annotations are made of it.
#pragma once

#include "base/document/json.h"

namespace dynamod::base {

// The same value, the members of every object by their names.
[[nodiscard]] json::value in_key_order(const json::value& value);

}  // namespace dynamod::base
