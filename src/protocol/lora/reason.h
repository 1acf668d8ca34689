// Names every reason that an agent or a status can give for the state of a model. The words are an
// API. kinds/model/reasons.h says what each means for a user, and so does
// docs/reference/reasons.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/result.h"

namespace dynamod::lora {

enum class Reason : std::uint8_t {
  // These describe an adapter on one worker. Base weights and conditions use some of them too.
  kLoaded,
  kLoading,
  kReloading,
  kUnloading,
  kPodNotReady,
  kWorkerStarting,
  kUnreachable,
  kTimeout,
  kLoraDisabled,
  kCoveredByPeer,
  kSourceNotFound,
  kSourceDenied,
  kSourceUnavailable,
  kSourceChanged,
  kInvalidAdapter,
  kNoEffect,
  kRankTooHigh,
  kCapacityExceeded,
  kNameConflict,
  kEngineDenied,
  kDigestMismatch,
  kSignatureInvalid,
  kAgentRequired,
  kAgentDenied,
  kSuspended,
  kFollowerFailed,
  kVolumeFailed,
  kLoadFailed,
  // These describe base weights.
  kVerified,
  kResolving,
  kDownloading,
  kVerifying,
  kDownloadFailed,
  kInvalidModel,
  kNoSpace,
  kWeightsNotFound,
  kWeightsMismatch,
  kPinConflict,
  // These describe a model as a whole.
  kEndpointsDiscovered,
  kOnDemand,
  kServicesFound,
  kPromoting,
  kWaiting,
  kNotReady,
  kNoReadyEndpoints,
  kNoEndpoints,
  kNoServicesFound,
  kNoGateway,
  kGatewayRequired,
  kEndpointDiscoveryFailed,
  kNotEnoughWorkers,
  kUpdateFailed,
  kSomeLoadsFailing,
  kLoadsFailing,
  kRequestsFailing,
  kInvalidSpec,
  kSameSource,
  kCanaryUnsupported,
  kFrontendMisconfigured,
  kScaledToZero,
  kIdle,
  kWaking,
  kKept,
  kSourceGone,
  // Only kinds::assess() returns these; no status has them.
  kReady,
  kPending,
  kDeleting,
  kCheckpointRefused,
};

// Returns a word such as "SourceNotFound", for a field of any string type.
[[nodiscard]] const char* word_of(Reason reason);
[[nodiscard]] std::string_view to_string(Reason reason);

// A status keeps its reasons as words, because a newer release may have written it.
[[nodiscard]] inline bool operator==(std::string_view word, Reason reason) {
  return word == to_string(reason);
}

// Returns nothing unless the word is that of one of `among`.
[[nodiscard]] std::optional<Reason> parse_reason(std::string_view word,
                                                 std::span<const Reason> among);

// A cause refines a reason that has several remedies. Its word is "" for kUnknown.
using Cause = Error::Cause;
[[nodiscard]] const char* word_of(Cause cause);
[[nodiscard]] Cause parse_cause(std::string_view word);

}  // namespace dynamod::lora
