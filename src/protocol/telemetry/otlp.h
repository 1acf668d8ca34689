// The body of an OTLP request that exports spans. Pure.
#pragma once

#include <span>
#include <string>

#include "protocol/telemetry/span.h"
#include "protocol/telemetry/trace_settings.h"

namespace dynamod::telemetry {

// Invalid UTF-8 is replaced, because a collector would refuse the whole request.
[[nodiscard]] std::string encode_spans(std::span<const Span> spans, const Attributes& resource,
                                       OtlpEncoding encoding);

}  // namespace dynamod::telemetry
