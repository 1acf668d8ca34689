// All of the header's text must be the number.
#include "http/client/content_length.h"

#include <charconv>

namespace dynamod::http {

std::optional<std::uint64_t> content_length(const Headers& headers) {
  const auto text = headers.find("Content-Length");
  if (!text) return std::nullopt;
  std::uint64_t length = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), length);
  if (error != std::errc{} || end != text->data() + text->size()) return std::nullopt;
  return length;
}

}  // namespace dynamod::http
