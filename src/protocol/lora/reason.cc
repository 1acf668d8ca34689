#include "protocol/lora/reason.h"

#include <algorithm>
#include <array>
#include <utility>

namespace dynamod::lora {
namespace {

constexpr auto kReasonWords = std::to_array<std::pair<Reason, std::string_view>>({
    {Reason::kLoaded, "Loaded"},
    {Reason::kLoading, "Loading"},
    {Reason::kReloading, "Reloading"},
    {Reason::kUnloading, "Unloading"},
    {Reason::kPodNotReady, "PodNotReady"},
    {Reason::kWorkerStarting, "WorkerStarting"},
    {Reason::kUnreachable, "Unreachable"},
    {Reason::kTimeout, "Timeout"},
    {Reason::kLoraDisabled, "LoraDisabled"},
    {Reason::kCoveredByPeer, "CoveredByPeer"},
    {Reason::kSourceNotFound, "SourceNotFound"},
    {Reason::kSourceDenied, "SourceDenied"},
    {Reason::kSourceUnavailable, "SourceUnavailable"},
    {Reason::kSourceChanged, "SourceChanged"},
    {Reason::kInvalidAdapter, "InvalidAdapter"},
    {Reason::kNoEffect, "NoEffect"},
    {Reason::kRankTooHigh, "RankTooHigh"},
    {Reason::kCapacityExceeded, "CapacityExceeded"},
    {Reason::kNameConflict, "NameConflict"},
    {Reason::kEngineDenied, "EngineDenied"},
    {Reason::kDigestMismatch, "DigestMismatch"},
    {Reason::kSignatureInvalid, "SignatureInvalid"},
    {Reason::kAgentRequired, "AgentRequired"},
    {Reason::kAgentDenied, "AgentDenied"},
    {Reason::kSuspended, "Suspended"},
    {Reason::kFollowerFailed, "FollowerFailed"},
    {Reason::kVolumeFailed, "VolumeFailed"},
    {Reason::kLoadFailed, "LoadFailed"},
    {Reason::kVerified, "Verified"},
    {Reason::kResolving, "Resolving"},
    {Reason::kDownloading, "Downloading"},
    {Reason::kVerifying, "Verifying"},
    {Reason::kDownloadFailed, "DownloadFailed"},
    {Reason::kInvalidModel, "InvalidModel"},
    {Reason::kNoSpace, "NoSpace"},
    {Reason::kWeightsNotFound, "WeightsNotFound"},
    {Reason::kWeightsMismatch, "WeightsMismatch"},
    {Reason::kPinConflict, "PinConflict"},
    {Reason::kEndpointsDiscovered, "EndpointsDiscovered"},
    {Reason::kOnDemand, "OnDemand"},
    {Reason::kServicesFound, "ServicesFound"},
    {Reason::kPromoting, "Promoting"},
    {Reason::kWaiting, "Waiting"},
    {Reason::kNotReady, "NotReady"},
    {Reason::kNoReadyEndpoints, "NoReadyEndpoints"},
    {Reason::kNoEndpoints, "NoEndpoints"},
    {Reason::kNoServicesFound, "NoServicesFound"},
    {Reason::kNoGateway, "NoGateway"},
    {Reason::kGatewayRequired, "GatewayRequired"},
    {Reason::kEndpointDiscoveryFailed, "EndpointDiscoveryFailed"},
    {Reason::kNotEnoughWorkers, "NotEnoughWorkers"},
    {Reason::kUpdateFailed, "UpdateFailed"},
    {Reason::kSomeLoadsFailing, "SomeLoadsFailing"},
    {Reason::kLoadsFailing, "LoadsFailing"},
    {Reason::kRequestsFailing, "RequestsFailing"},
    {Reason::kInvalidSpec, "InvalidSpec"},
    {Reason::kSameSource, "SameSource"},
    {Reason::kCanaryUnsupported, "CanaryUnsupported"},
    {Reason::kFrontendMisconfigured, "FrontendMisconfigured"},
    {Reason::kScaledToZero, "ScaledToZero"},
    {Reason::kIdle, "Idle"},
    {Reason::kWaking, "Waking"},
    {Reason::kKept, "Kept"},
    {Reason::kSourceGone, "SourceGone"},
    {Reason::kReady, "Ready"},
    {Reason::kPending, "Pending"},
    {Reason::kDeleting, "Deleting"},
    {Reason::kCheckpointRefused, "CheckpointRefused"},
});
static_assert(std::ranges::is_sorted(kReasonWords, {}, [](const auto& row) { return row.first; }));
static_assert(kReasonWords.size() == std::to_underlying(Reason::kCheckpointRefused) + 1);

constexpr std::array kCauseWords{
    "",         "Rule",  "Credentials", "SecretLabel",   "SecretAccess", "SecretContent",
    "DiskFull", "Slots", "DiskFailed",  "ContainerFails"};
static_assert(kCauseWords.size() == std::to_underlying(Cause::kContainerFails) + 1);

}  // namespace

const char* word_of(Reason reason) {
  return &to_string(reason).front();  // Each word is a literal, and so ends with a null.
}

std::string_view to_string(Reason reason) {
  return kReasonWords.at(std::to_underlying(reason)).second;
}

std::optional<Reason> parse_reason(std::string_view word, std::span<const Reason> among) {
  const auto found = std::ranges::find_if(among, [word](Reason reason) { return word == reason; });
  return found == among.end() ? std::nullopt : std::optional(*found);
}

const char* word_of(Cause cause) {
  return kCauseWords.at(std::to_underlying(cause));
}

Cause parse_cause(std::string_view word) {
  const auto* found = std::ranges::find(kCauseWords, word);
  return found == kCauseWords.end() ? Cause::kUnknown
                                    : static_cast<Cause>(found - kCauseWords.begin());
}

}  // namespace dynamod::lora
