// Follows the structure of an answer's JSON text as it arrives in pieces, for ModelRewriter and
// UsageReader. It checks no syntax.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/inference/byte_search.h"

namespace dynamod::inference {

// Answers echo parts of their requests, so a member counts only at one level.
struct JsonCursor {
  // kKey is the colon after a key at level().
  enum class Mark : std::uint8_t { kSpace, kString, kKey, kObject, kList, kEnd, kOther };

  std::size_t depth = 0;
  std::size_t top = 1;          // the depth of an answer's members; more in a list of answers
  bool is_in_envelope = false;  // an event's member that holds the answer, such as `message`
  bool is_in_string = false;
  bool is_escaped = false;  // the last byte was the backslash of an escape
  std::string key = {};     // the start of the last string

  [[nodiscard]] std::size_t level() const { return is_in_envelope ? 2 : top; }

  // Reads one byte outside a string.
  Mark read_mark(char c) {
    if (c == ' ' || c == '\t' || c == '\n' || c == '\r') return Mark::kSpace;
    if (c == ':' && depth == level()) return Mark::kKey;
    if (c == '"') {
      is_in_string = true;
      key.clear();
      return Mark::kString;
    }
    if (c == '{' || c == '[') {
      ++depth;
      return c == '{' ? Mark::kObject : Mark::kList;
    }
    if ((c != '}' && c != ']') || depth == 0) return Mark::kOther;
    if (--depth < 2) is_in_envelope = false;
    return Mark::kEnd;
  }

  // After kList, if its items are answers.
  void enter_answers() { top = depth + 1; }

  // Reads the closing quote, or the string's bytes up to its next quote, escape or line end.
  // Returns where it has stopped. `key` grows to at most `key_bytes_max`, and only at level().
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
    if (depth == level() && key.size() < key_bytes_max)
      key.append(text, at, std::min(end - at, key_bytes_max - key.size()));
    return end;
  }
};

}  // namespace dynamod::inference
