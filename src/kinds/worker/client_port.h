// Says at which port the agent of a pod serves the clients of its plain engine. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/text/number.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

inline constexpr std::string_view kClientPortAnnotation = "dynamod.dev/client-port";

// Returns nothing if clients call the engine itself, or a gateway.
[[nodiscard]] inline std::optional<std::uint16_t> client_port_of(const kube::ObjectMeta& pod) {
  const auto port = parse_number<std::uint16_t>(pod.annotation(kClientPortAnnotation));
  return port > 0 ? port : std::nullopt;
}

}  // namespace dynamod::kinds
