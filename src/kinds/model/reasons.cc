// The table, by outlook and then by link.
#include "kinds/model/reasons.h"

#include <algorithm>
#include <array>

#include "protocol/lora/load_failure.h"

namespace dynamod::kinds {

namespace {

// A struct keeps the enumerators out of the other files of a unity build.
struct Table {
  using enum Link;
  using enum Outlook;

  static constexpr auto kReasons = std::to_array<Reason>({
      {reason::kReady, kGood, kNone, "it is ready"},
      {reason::kEndpointsDiscovered, kGood, kNone, "its workers are ready"},
      {reason::kOnDemand, kGood, kNone, "it is loaded when a request needs it"},
      {reason::kServicesFound, kGood, kNone, "the base model has workers"},
      {reason::kPromoting, kGood, kNone, "the canary is becoming the stable version"},
      {"Loaded", kGood, kNone, "a worker has loaded the adapter"},
      {"Verified", kGood, kNone, "its workers have verified its files"},
      {"CoveredByPeer", kGood, kNone, "another worker serves the adapter"},

      {"PodNotReady", kAwaitsPods, kPods, "a worker's pod is not ready"},
      {reason::kNotReady, kAwaitsPods, kNone, "some workers do not serve the wanted version"},
      {reason::kNoReadyEndpoints, kAwaitsPods, kNone, "no worker serves the wanted version"},
      {reason::kNoEndpoints, kAwaitsPods, kNone, "no worker serves the base model"},
      {reason::kNoServicesFound, kAwaitsPods, kNone, "the base model has no workers"},
      {reason::kNoGateway, kAwaitsPods, kPlacement, "it needs a gateway, and there is none"},
      {reason::kGatewayRequired, kAwaitsPods, kPlacement, "it needs a gateway, and there is none"},

      {reason::kSuspended, kIntended, kSpec, "it is suspended, and a change is waiting"},
      {reason::kScaledToZero, kIntended, kSpec, "it is scaled to zero replicas"},

      {reason::kPending, kProgress, kNone, "it is waiting for the operator"},
      {reason::kDeleting, kProgress, kNone, "it is being unloaded and deleted"},
      {"WorkerStarting", kProgress, kWorkerApi, "a worker is still starting"},
      {reason::kResolving, kProgress, kSource, "an agent is checking the source"},
      {"Downloading", kProgress, kSource, "workers are downloading its files"},
      {"Verifying", kProgress, kSource, "workers are verifying its files"},
      {reason::kWaiting, kProgress, kAdapter, "it is waiting for the stable version"},
      {"Loading", kProgress, kAdapter, "workers are loading the adapter"},
      {"Reloading", kProgress, kAdapter, "workers are loading the new version"},
      {"Unloading", kProgress, kAdapter, "workers are unloading the adapter"},

      {reason::kEndpointDiscoveryFailed, kOutage, kNone, "the operator cannot list the workers"},
      {"Unreachable", kOutage, kWorkerApi, "the operator cannot reach a worker"},
      {"Timeout", kOutage, kWorkerApi, "a worker does not answer in time"},
      {reason::kNotEnoughWorkers, kOutage, kPlacement,
       "it has more replicas than there are workers"},

      {"CapacityExceeded", kRetried, kPlacement, "the workers have no room for the adapter"},
      {"SourceUnavailable", kRetried, kSource, "the source cannot be read"},
      {"DownloadFailed", kRetried, kSource, "a file is damaged, or no data arrives"},
      {"NoSpace", kRetried, kPods, "its files do not fit into a worker's volume"},
      {"VolumeFailed", kRetried, kPods, "a worker cannot use its volume for the files"},
      {"FollowerFailed", kRetried, kWorkerApi, "a worker's follower cannot get the files"},
      {"LoadFailed", kRetried, kAdapter, "a worker failed to load the adapter"},
      {reason::kSomeLoadsFailing, kRetried, kSource,
       "only workers that have the adapter's files can serve it"},
      {reason::kLoadsFailing, kRetried, kAdapter, "workers fail to load the adapter for requests"},
      {reason::kRequestsFailing, kRetried, kAdapter, "the engine fails requests for the adapter"},

      {reason::kInvalidSpec, kNeedsChange, kSpec, "the spec is invalid"},
      {reason::kNameConflict, kNeedsChange, kSpec, "its model name is taken"},
      {reason::kSameSource, kNeedsChange, kSpec, "it has the same source as the stable version"},
      {"PinConflict", kNeedsChange, kSpec, "its spec or its running workers differ from its pin"},
      {"WeightsNotFound", kNeedsChange, kSpec, "it is no base model with a source"},
      {"WeightsMismatch", kNeedsChange, kPods, "a worker's engine asks for other weights"},
      {"LoraDisabled", kNeedsChange, kWorkerApi, "a worker runs without LoRA support"},
      {"EngineDenied", kNeedsChange, kWorkerApi, "the engine refuses the agent's API key"},
      {"AgentDenied", kNeedsChange, kWorkerApi, "an agent refuses the operator's token"},
      {"AgentRequired", kNeedsChange, kWorkerApi, "the source needs an agent that a worker lacks"},
      {reason::kCanaryUnsupported, kNeedsChange, kPlacement,
       "its workers cannot hold two versions"},
      {reason::kFrontendMisconfigured, kNeedsChange, kPlacement,
       "a frontend sends requests to workers that lack the adapter"},
      {"SourceNotFound", kNeedsChange, kSource, "there is nothing at the source"},
      {"SourceDenied", kNeedsChange, kSource, "access to the source is denied"},
      {"SourceChanged", kNeedsChange, kSource,
       "the source's files have changed since they were accepted"},
      {reason::kDigestsDiffer, kNeedsChange, kSource,
       "workers have loaded different content from one source"},
      {"DigestMismatch", kNeedsChange, kSource, "the content does not have the pinned digest"},
      {"SignatureInvalid", kNeedsChange, kSource, "the signature is missing or invalid"},
      {"InvalidAdapter", kNeedsChange, kAdapter,
       "the files are not a usable adapter for this base model"},
      {"InvalidModel", kNeedsChange, kSource, "the files are not a usable base model"},
      {"NoEffect", kNeedsChange, kAdapter, "the adapter does not change the model's answers"},
      {"RankTooHigh", kNeedsChange, kAdapter, "the adapter's rank exceeds the engine's limit"},
      {reason::kUpdateFailed, kNeedsChange, kAdapter, "its last update has failed"},
      {reason::kCheckpointRefused, kNeedsChange, kSource, "its latest checkpoint was refused"},
  });
};

}  // namespace

std::span<const Reason> all_reasons() {
  return Table::kReasons;
}

const Reason& find_reason(std::string_view word) {
  static constexpr Reason kUnknown{"", Outlook::kOutage, Link::kNone, ""};
  const std::span<const Reason> reasons = all_reasons();
  const auto found = std::ranges::find(reasons, word, &Reason::word);
  return found == reasons.end() ? kUnknown : *found;
}

bool prevents_loading(std::string_view word) {
  return lora::is_load_failure(word) || word == reason::kScaledToZero;
}

}  // namespace dynamod::kinds
