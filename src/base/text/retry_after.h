// The Retry-After header of an HTTP response.
#pragma once

#include <optional>
#include <string_view>

#include "base/system/clock.h"

namespace dynamod::base {

// `value` is a number of seconds, or a date, which is compared with `date`, the response's Date
// header. Returns up to a day, or nothing if the value cannot be read.
[[nodiscard]] std::optional<Duration> read_retry_after(std::string_view value,
                                                       std::string_view date);

}  // namespace dynamod::base
