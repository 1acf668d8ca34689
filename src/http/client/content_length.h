// The length that a message says its body has.
#pragma once

#include <cstdint>
#include <optional>

#include "http/message.h"

namespace dynamod::http {

// Nothing without the header, and for one that is no number.
[[nodiscard]] std::optional<std::uint64_t> content_length(const Headers& headers);

}  // namespace dynamod::http
