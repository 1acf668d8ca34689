// The bodies of an OTLP request that exports spans, and of its response. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "protocol/telemetry/span.h"
#include "protocol/telemetry/trace_settings.h"

namespace dynamod::telemetry {

// Invalid UTF-8 is replaced, because a collector would refuse the whole request.
[[nodiscard]] std::string encode_spans(std::span<const Span> spans, const Attributes& resource,
                                       OtlpEncoding encoding);

struct PartialSuccess {
  std::uint64_t rejected_spans = 0;
  std::string message = {};  // valid UTF-8, and short; without rejected spans, it is a warning

  friend bool operator==(const PartialSuccess&, const PartialSuccess&) = default;
};

// Reads the body of a successful response. One that cannot be read rejects nothing.
[[nodiscard]] PartialSuccess read_partial_success(std::string_view body, OtlpEncoding encoding);

}  // namespace dynamod::telemetry
