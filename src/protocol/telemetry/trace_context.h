// The `traceparent` header of W3C Trace Context.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dynamod::telemetry {

inline constexpr std::string_view kTraceparentHeader = "traceparent";

struct TraceId {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  // 32 hexadecimal digits.
  [[nodiscard]] std::string text() const;

  friend bool operator==(const TraceId&, const TraceId&) = default;
};

struct TraceContext {
  TraceId trace = {};
  std::uint64_t span = 0;
  bool is_sampled = false;

  [[nodiscard]] std::string header() const;

  friend bool operator==(const TraceContext&, const TraceContext&) = default;
};

// Nothing for an invalid header, which the standard says to ignore.
[[nodiscard]] std::optional<TraceContext> parse_traceparent(std::string_view header);

}  // namespace dynamod::telemetry
