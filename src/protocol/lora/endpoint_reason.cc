// The words of the reasons.
#include "protocol/lora/endpoint_reason.h"

#include <array>

namespace dynamod::lora {

namespace {

using enum EndpointReason;

constexpr std::array kAll = {
    kLoaded,         kLoading,          kReloading,         kUnloading,      kPodNotReady,
    kWorkerStarting, kUnreachable,      kTimeout,           kLoraDisabled,   kCoveredByPeer,
    kSourceNotFound, kSourceDenied,     kSourceUnavailable, kSourceChanged,  kInvalidAdapter,
    kNoEffect,       kRankTooHigh,      kCapacityExceeded,  kNameConflict,   kEngineDenied,
    kDigestMismatch, kSignatureInvalid, kAgentRequired,     kAgentDenied,    kSuspended,
    kFollowerFailed, kVolumeFailed,     kLoadFailed,
};

}  // namespace

std::span<const EndpointReason> all_endpoint_reasons() {
  return kAll;
}

std::optional<EndpointReason> parse_endpoint_reason(std::string_view word) {
  return parse_reason(word, kAll);
}

}  // namespace dynamod::lora
