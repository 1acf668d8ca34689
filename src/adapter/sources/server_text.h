// Text that a server chose, made safe for an error message.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace dynamod::adapter {

// Enough for a file's name or the sentence of an S3 error.
inline constexpr std::size_t kServerTextMax = 512;

// One line of valid UTF-8: control characters, and those that reorder the text around them, become
// \xNN or \uNNNN. Input beyond `size_bytes_max` becomes "...". Backslashes stay, so escaping twice
// changes nothing.
[[nodiscard]] std::string server_text(std::string_view text,
                                      std::size_t size_bytes_max = kServerTextMax);

}  // namespace dynamod::adapter
