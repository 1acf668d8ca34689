// Why an endpoint of a model is ready or not, in one word. The words are an API: they stand in
// status, metrics and documents (docs/reference/reasons.md says what to do about each).
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "protocol/lora/reason.h"

namespace dynamod::lora {

using EndpointReason = Reason;

// Returns the reasons that an endpoint can have.
[[nodiscard]] std::span<const EndpointReason> all_endpoint_reasons();
[[nodiscard]] std::optional<EndpointReason> parse_endpoint_reason(std::string_view word);

}  // namespace dynamod::lora
