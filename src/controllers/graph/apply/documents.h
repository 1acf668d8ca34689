// Comparing JSON documents: what we want with what stands there.
#pragma once

#include <string>

#include "base/document/json.h"

namespace dynamod::controllers::graph {

// 16 hexadecimal digits; the order of keys does not matter.
[[nodiscard]] std::string fingerprint(const json::value& value);

// Whether `live` holds all that `wanted` says: further fields (defaults, what others wrote) do not
// matter, nor does an empty value that Kubernetes leaves out. Lists are equal element by element.
[[nodiscard]] bool covers(const json::value& live, const json::value& wanted);

}  // namespace dynamod::controllers::graph
