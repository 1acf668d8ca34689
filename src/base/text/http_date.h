// The dates of HTTP headers, such as "Fri, 02 Jan 2026 03:04:05 GMT".
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/system/clock.h"

namespace dynamod::base {

// Drops the fraction of a second. The names are English in every locale.
[[nodiscard]] std::string format_http_date(WallTime time);

// Returns nothing for other text, including the two obsolete formats of RFC 9110.
[[nodiscard]] std::optional<WallTime> parse_http_date(std::string_view text);

}  // namespace dynamod::base
