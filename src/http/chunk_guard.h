// Works around a wrong assertion in Beast's parser, which any peer could use to abort the process.
#pragma once

#include <string_view>

namespace dynamod::http {

// Whether `bytes`, which follow the head of a chunked message, must wait for more. Beast asserts
// that a last chunk has five bytes when it is parsed again, which is untrue of a partial empty
// body.
[[nodiscard]] inline bool may_be_partial_empty_body(std::string_view bytes) {
  constexpr std::string_view kEmptyBody = "0\r\n\r\n";
  return bytes.starts_with('0') && bytes.size() < kEmptyBody.size();
}

}  // namespace dynamod::http
