// VERSION-TRACE-SPAN-FLAGS, with 2, 32, 16 and 2 digits. A later version may add fields.
#include "protocol/telemetry/trace_context.h"

#include <charconv>
#include <cstddef>

namespace dynamod::telemetry {

namespace {

constexpr std::size_t kTraceparentSize = 55;
constexpr std::string_view kLowerHexDigits = "0123456789abcdef";

// Every request gets an ID, and this is several times faster than fmt's padding.
void append_hex(std::string& text, std::uint64_t number) {
  for (int shift = 60; shift >= 0; shift -= 4) text += kLowerHexDigits[(number >> shift) & 15U];
}

std::optional<std::uint64_t> hex_field(std::string_view digits) {
  if (digits.find_first_not_of(kLowerHexDigits) != std::string_view::npos) return std::nullopt;
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return number;
}

}  // namespace

std::string TraceId::text() const {
  std::string digits;
  digits.reserve(32);
  append_hex(digits, high);
  append_hex(digits, low);
  return digits;
}

std::string TraceContext::header() const {
  std::string text;
  text.reserve(kTraceparentSize);
  append_hex(text.append("00-"), trace.high);
  append_hex(text, trace.low);
  append_hex(text.append("-"), span);
  text += is_sampled ? "-01" : "-00";
  return text;
}

std::optional<TraceContext> parse_traceparent(std::string_view header) {
  if (header.size() < kTraceparentSize || header[2] != '-' || header[35] != '-' ||
      header[52] != '-') {
    return std::nullopt;
  }
  const auto version = hex_field(header.substr(0, 2));
  const auto high = hex_field(header.substr(3, 16));
  const auto low = hex_field(header.substr(19, 16));
  const auto span = hex_field(header.substr(36, 16));
  const auto flags = hex_field(header.substr(53, 2));
  if (!version || !high || !low || !span || !flags) return std::nullopt;
  const bool ends_well =
      header.size() == kTraceparentSize || (*version > 0 && header[kTraceparentSize] == '-');
  if (!ends_well || *version == 0xff || (*high == 0 && *low == 0) || *span == 0)
    return std::nullopt;
  return TraceContext{{*high, *low}, *span, (*flags & 1U) != 0};
}

}  // namespace dynamod::telemetry
