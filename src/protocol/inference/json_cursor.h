// Where a scanner is in a JSON text that arrives in pieces. It checks no syntax.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/inference/byte_search.h"

namespace dynamod::inference {

struct JsonCursor {
  std::size_t depth = 0;
  bool is_in_string = false;
  bool is_escaped = false;  // the last byte was the backslash of an escape
  std::string key = {};     // the start of the last string

  void open_string() {
    is_in_string = true;
    key.clear();
  }

  // Reads the closing quote, or the string's bytes up to its next quote, escape or line end.
  // Returns where it has stopped. `key` grows to at most `key_bytes_max`.
  [[nodiscard]] std::size_t read_string(std::string_view text, std::size_t at,
                                        std::size_t key_bytes_max) {
    const bool was_escaped = std::exchange(is_escaped, false);
    if (text[at] == '"' && !was_escaped) {
      is_in_string = false;
      return at + 1;
    }
    is_escaped = text[at] == '\\' && !was_escaped;
    const std::size_t end =
        is_escaped ? at + 1 : find_byte<ByteClass::kQuoteOrBackslash>(text, at + 1);
    if (key.size() < key_bytes_max)
      key.append(text, at, std::min(end - at, key_bytes_max - key.size()));
    return end;
  }
};

}  // namespace dynamod::inference
