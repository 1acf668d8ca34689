// Rewrites Python's extensions as standard JSON in one pass, then uses the strict decoder.
#include "adapter/verify/python_json.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace dynamod::adapter {

namespace {

constexpr std::size_t kEscapeBytes = 6;  // a backslash, "u" and four digits

enum class Surrogate : std::uint8_t { kNone, kHigh, kLow };

Surrogate surrogate_at_start(std::string_view text) {
  if (text.size() < kEscapeBytes || !text.starts_with("\\u")) return Surrogate::kNone;
  unsigned unit = 0;
  std::from_chars(text.data() + 2, text.data() + kEscapeBytes, unit, 16);
  if (unit < 0xD800 || unit > 0xDFFF) return Surrogate::kNone;
  return unit < 0xDC00 ? Surrogate::kHigh : Surrogate::kLow;
}

// `text` starts with the opening quote. Returns the number of bytes consumed.
std::size_t copy_json_string(std::string_view text, std::string& out) {
  out += '"';
  std::size_t at = 1;
  while (at < text.size() && text[at] != '"') {
    const Surrogate first = surrogate_at_start(text.substr(at));
    std::size_t size = text[at] == '\\' ? 2 : 1;
    if (first == Surrogate::kHigh &&
        surrogate_at_start(text.substr(at + kEscapeBytes)) == Surrogate::kLow) {
      size = 2 * kEscapeBytes;
    } else if (first != Surrogate::kNone) {
      out += "\\uFFFD";
      at += kEscapeBytes;
      continue;
    }
    out += text.substr(at, size);
    at += size;
  }
  if (at < text.size()) out += '"';
  return std::min(at + 1, text.size());
}

void copy_json_word(const std::string& word, std::string& out) {
  if (word == "NaN" || word == "Infinity" || word == "-Infinity") {
    out += '"' + word + '"';
    return;
  }
  const bool is_numeric = word.find_first_not_of("0123456789+-.eE") == std::string::npos;
  char* end = nullptr;
  const double number = is_numeric ? std::strtod(word.c_str(), &end) : 0;
  if (std::isinf(number) && *end == '\0') {
    out += number < 0 ? "\"-Infinity\"" : "\"Infinity\"";
  } else {
    out += word;
  }
}

std::string to_standard_json(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    std::size_t size = std::min(text.find_first_of("\"{}[],: \t\r\n"), text.size());
    if (size != 0) {
      copy_json_word(std::string(text.substr(0, size)), out);
    } else if (text.front() == '"') {
      size = copy_json_string(text, out);
    } else {
      out += text.front();
      size = 1;
    }
    text.remove_prefix(size);
  }
  return out;
}

}  // namespace

Result<json::object> parse_python_object(std::string_view text, std::size_t size_bytes_max) {
  using enum Error::Kind;
  if (text.size() > size_bytes_max) {
    return fail(kInvalid, fmt::format("has {} bytes, and dynamod's limit is {}", text.size(),
                                      size_bytes_max));
  }
  if (text.starts_with("\xEF\xBB\xBF")) {
    return fail(kInvalid, "starts with a byte order mark, which engines refuse: save it without");
  }
  const std::string standard = to_standard_json(text);
  auto decoded = decode_json_strict(standard, {.size_bytes_max = standard.size() + 1});
  if (!decoded) return fail(kInvalid, std::move(decoded).error().message);
  if (!decoded->value.is_object()) return fail(kInvalid, "is no JSON object");
  return std::move(decoded->value.get_object());
}

bool is_truthy(const json::value* value) {
  if (value == nullptr || value->is_null()) return false;
  if (value->is_bool()) return value->get_bool();
  if (value->is_number()) return value->to_number<double>() != 0;
  if (value->is_string()) return !value->get_string().empty();
  return value->is_array() ? !value->get_array().empty() : !value->get_object().empty();
}

}  // namespace dynamod::adapter
