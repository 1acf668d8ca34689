// Where traces go and which are kept, from OpenTelemetry's standard variables. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/env.h"
#include "base/text/url.h"
#include "http/message.h"
#include "protocol/telemetry/span.h"

namespace dynamod::telemetry {

enum class OtlpEncoding : std::uint8_t { kProtobuf, kJson };

struct TraceSettings {
  std::optional<Url> endpoint = {};  // nothing: traces are off
  OtlpEncoding encoding = OtlpEncoding::kProtobuf;
  http::Headers headers = {};         // they may be secrets
  std::string certificate_file = {};  // "" for the system's authorities
  // It limits one request. If it is empty, there is no limit.
  std::optional<Duration> timeout = std::chrono::seconds(10);
  Duration interval = std::chrono::milliseconds(500);
  std::size_t queued_max = 8192;
  Attributes resource = {};
  double sampled_share = 1;
  bool follows_parent = true;
  std::vector<std::string> warnings = {};  // one for each variable that is ignored
};

// `service` is the default of OTEL_SERVICE_NAME. Error kInvalid if the endpoint, its protocol or
// the headers cannot be used. Errors and warnings name the variable, and quote no value.
[[nodiscard]] Result<TraceSettings> read_trace_settings(const Env& env, std::string_view service);

}  // namespace dynamod::telemetry
