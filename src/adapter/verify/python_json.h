// JSON as Python's json module reads it, which is how engines read an adapter's and a model's
// configuration. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::adapter {

// The last of duplicate keys counts. NaN, Infinity, -Infinity and numbers beyond a double become
// strings with those names, and an escaped lone surrogate becomes U+FFFD. Error kInvalid for
// anything but an object, and beyond `size_bytes_max` or kJsonDepthMax.
[[nodiscard]] Result<json::object> parse_python_object(std::string_view text,
                                                       std::size_t size_bytes_max);

// Python's `if value:`. False for nullptr.
[[nodiscard]] bool is_truthy(const json::value* value);

}  // namespace dynamod::adapter
