// The `traceparent` and `tracestate` headers of W3C Trace Context.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace dynamod::telemetry {

inline constexpr std::string_view kTraceparentHeader = "traceparent";
inline constexpr std::string_view kTracestateHeader = "tracestate";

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
  std::string state = {};  // the caller's `tracestate`

  // The value of `traceparent`.
  [[nodiscard]] std::string header() const;

  friend bool operator==(const TraceContext&, const TraceContext&) = default;
};

// Nothing for an invalid header, which the standard says to ignore.
[[nodiscard]] std::optional<TraceContext> parse_traceparent(std::string_view header);

// Returns the list without its blanks and empty members, or "" if it is invalid. Whole members are
// dropped from a list of more than 512 bytes.
[[nodiscard]] std::string parse_tracestate(std::string_view header);

// Reads both headers. Nothing without a valid `traceparent`.
[[nodiscard]] std::optional<TraceContext> read_trace_context(const http::Headers& headers);

}  // namespace dynamod::telemetry
