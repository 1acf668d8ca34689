// Which endpoint reasons say that an adapter cannot be loaded, as opposed to not yet, and whether
// another worker or a later attempt can help.
#pragma once

#include <optional>
#include <string_view>

#include "protocol/lora/endpoint_reason.h"

namespace dynamod::lora {

// False for a word that is no endpoint reason.
[[nodiscard]] inline bool is_load_failure(std::string_view word) {
  const std::optional<EndpointReason> reason = parse_endpoint_reason(word);
  if (!reason) return false;
  switch (*reason) {
    case EndpointReason::kLoaded:
    case EndpointReason::kLoading:
    case EndpointReason::kReloading:
    case EndpointReason::kUnloading:
    case EndpointReason::kPodNotReady:
    case EndpointReason::kWorkerStarting:
    case EndpointReason::kUnreachable:
    case EndpointReason::kTimeout:
    case EndpointReason::kCoveredByPeer:
      return false;
    default:
      return true;
  }
}

// Whether the adapter's files are at fault, so that no other worker can load them. A rank limit, a
// mount and credentials belong to one worker, and another may have cached a source that has
// changed.
[[nodiscard]] constexpr bool is_content_fault(EndpointReason reason) {
  switch (reason) {
    case EndpointReason::kInvalidAdapter:
    case EndpointReason::kNoEffect:
    case EndpointReason::kDigestMismatch:
    case EndpointReason::kSignatureInvalid:
      return true;
    default:
      return false;
  }
}

// Whether the same load may succeed later, without a change to the model or the worker. An engine
// that is out of memory has no reason of its own, and reports kLoadFailed.
[[nodiscard]] constexpr bool may_pass(EndpointReason reason) {
  switch (reason) {
    case EndpointReason::kLoading:
    case EndpointReason::kReloading:
    case EndpointReason::kUnloading:
    case EndpointReason::kPodNotReady:
    case EndpointReason::kWorkerStarting:
    case EndpointReason::kUnreachable:
    case EndpointReason::kTimeout:
    case EndpointReason::kSourceUnavailable:
    case EndpointReason::kCapacityExceeded:
    case EndpointReason::kFollowerFailed:
    case EndpointReason::kVolumeFailed:
    case EndpointReason::kLoadFailed:
      return true;
    default:
      return false;
  }
}

}  // namespace dynamod::lora
