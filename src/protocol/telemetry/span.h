// A finished span, and the names of all attributes that spans have. None holds a prompt or an
// answer.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/system/clock.h"
#include "protocol/telemetry/trace_context.h"

namespace dynamod::telemetry {

namespace attribute {

// These names come from OpenTelemetry's conventions for generative AI and for HTTP.
inline constexpr std::string_view kOperation = "gen_ai.operation.name";
inline constexpr std::string_view kModel = "gen_ai.request.model";
inline constexpr std::string_view kInputTokens = "gen_ai.usage.input_tokens";
inline constexpr std::string_view kOutputTokens = "gen_ai.usage.output_tokens";
inline constexpr std::string_view kMethod = "http.request.method";
inline constexpr std::string_view kRoute = "http.route";
inline constexpr std::string_view kStatus = "http.response.status_code";
inline constexpr std::string_view kErrorType = "error.type";

// Ours have the names of the access log's fields, after this. So do the phases' times.
inline constexpr std::string_view kOwnPrefix = "dynamod.";
inline constexpr std::string_view kRequestId = "dynamod.request_id";
inline constexpr std::string_view kResult = "dynamod.result";
inline constexpr std::string_view kTenant = "dynamod.tenant";
inline constexpr std::string_view kVersion = "dynamod.version";
inline constexpr std::string_view kDigest = "dynamod.digest";
inline constexpr std::string_view kWorker = "dynamod.worker";
inline constexpr std::string_view kLoad = "dynamod.load";

}  // namespace attribute

using AttributeValue = std::variant<std::string, std::int64_t, double>;
using Attributes = std::vector<std::pair<std::string, AttributeValue>>;

struct Span {
  // The values are OTLP's.
  enum class Kind : std::uint8_t { kInternal = 1, kServer = 2, kClient = 3 };

  TraceContext context = {};
  std::uint64_t parent = 0;  // 0 for a root
  std::string name = {};
  Kind kind = Kind::kInternal;
  WallTime start = {};
  WallTime end = {};
  Attributes attributes = {};
  bool has_failed = false;
};

}  // namespace dynamod::telemetry
