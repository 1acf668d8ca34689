// VERSION-TRACE-SPAN-FLAGS, with 2, 32, 16 and 2 digits. A later version may add fields.
#include "protocol/telemetry/trace_context.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <vector>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::telemetry {

namespace {

constexpr std::size_t kTraceparentSize = 55;
constexpr std::string_view kLowerHexDigits = "0123456789abcdef";

// The standard's limits for `tracestate`.
constexpr std::size_t kStateMembersMax = 32;
constexpr std::size_t kStateKeyOrValueBytesMax = 256;
constexpr std::size_t kStateBytesMax = 512;
constexpr std::size_t kSmallStateMemberBytesMax = 128;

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

bool is_state_member(std::string_view key, std::string_view value) {
  const auto may_start_key = [](char c) { return (c >= 'a' && c <= 'z') || is_digit(c); };
  const auto fits_key = [&](char c) {
    return may_start_key(c) || std::string_view("_-*/@").contains(c);
  };
  const auto fits_value = [](char c) { return c >= ' ' && c <= '~' && c != '='; };
  return !key.empty() && !value.empty() &&
         std::max(key.size(), value.size()) <= kStateKeyOrValueBytesMax && may_start_key(key[0]) &&
         std::ranges::all_of(key, fits_key) && std::ranges::all_of(value, fits_value);
}

// The standard drops large members first, and then those at the end.
std::string join_state_members(std::vector<std::string_view> members) {
  for (;;) {
    std::string state = fmt::format("{}", fmt::join(members, ","));
    if (state.size() <= kStateBytesMax) return state;
    const auto large = std::find_if(members.rbegin(), members.rend(), [](std::string_view member) {
      return member.size() > kSmallStateMemberBytesMax;
    });
    members.erase((large == members.rend() ? members.end() : large.base()) - 1);
  }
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

std::string parse_tracestate(std::string_view header) {
  std::vector<std::string_view> members;
  while (!header.empty()) {
    const std::size_t size = std::min(header.find(','), header.size());
    const std::string_view member = trimmed(header.substr(0, size));
    header.remove_prefix(std::min(size + 1, header.size()));
    if (member.empty()) continue;
    const std::size_t sign = member.find('=');
    const auto has_same_key = [&](std::string_view earlier) {
      return earlier.starts_with(member.substr(0, sign + 1));
    };
    if (sign == std::string_view::npos || members.size() == kStateMembersMax ||
        !is_state_member(member.substr(0, sign), member.substr(sign + 1)) ||
        std::ranges::any_of(members, has_same_key)) {
      return "";
    }
    members.push_back(member);
  }
  return join_state_members(std::move(members));
}

std::optional<TraceContext> read_trace_context(const http::Headers& headers) {
  std::optional<TraceContext> context =
      parse_traceparent(headers.find(kTraceparentHeader).value_or(""));
  if (!context || !headers.find(kTracestateHeader)) return context;
  std::string list;
  for (const auto& [name, value] : headers.fields()) {
    if (lower(name) == kTracestateHeader) list.append(value).append(",");
  }
  context->state = parse_tracestate(list);
  return context;
}

}  // namespace dynamod::telemetry
