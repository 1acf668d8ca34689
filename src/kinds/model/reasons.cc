// The table, by outlook and then by link.
#include "kinds/model/reasons.h"

#include <algorithm>
#include <vector>

#include "protocol/lora/load_failure.h"

namespace dynamod::kinds {

namespace {

// A struct keeps the enumerators out of the other files of a unity build.
struct ReasonTable {
  using enum Link;
  using enum Outlook;

  std::vector<ReasonTraits> rows = {
      {to_string(Reason::kReady), kGood, kNone, "it is ready"},
      {to_string(Reason::kEndpointsDiscovered), kGood, kNone, "its workers are ready"},
      {to_string(Reason::kOnDemand), kGood, kNone, "it is loaded when a request needs it"},
      {to_string(Reason::kServicesFound), kGood, kNone, "the base model has workers"},
      {to_string(Reason::kPromoting), kGood, kNone, "the canary is becoming the stable version"},
      {to_string(Reason::kLoaded), kGood, kNone, "a worker has loaded the adapter"},
      {to_string(Reason::kVerified), kGood, kNone, "its workers have verified its files"},
      {to_string(Reason::kCoveredByPeer), kGood, kNone, "another worker serves the adapter"},
      {to_string(Reason::kIdle), kGood, kNone, "its workers are idle, and a request starts them"},

      {to_string(Reason::kPodNotReady), kAwaitsPods, kPods, "a worker's pod is not ready"},
      {to_string(Reason::kNotReady), kAwaitsPods, kNone,
       "some workers do not serve the wanted version"},
      {to_string(Reason::kNoReadyEndpoints), kAwaitsPods, kNone,
       "no worker serves the wanted version"},
      {to_string(Reason::kNoEndpoints), kAwaitsPods, kNone, "no worker serves the base model"},
      {to_string(Reason::kNoServicesFound), kAwaitsPods, kNone, "the base model has no workers"},
      {to_string(Reason::kNoGateway), kAwaitsPods, kPlacement,
       "it needs a gateway, and there is none"},
      {to_string(Reason::kGatewayRequired), kAwaitsPods, kPlacement,
       "it needs a gateway, and there is none"},

      {to_string(Reason::kSuspended), kIntended, kSpec, "it is suspended, and a change is waiting"},
      {to_string(Reason::kScaledToZero), kIntended, kSpec, "it is scaled to zero replicas"},
      {to_string(Reason::kKept), kIntended, kSpec, "it is kept, and not served"},

      {to_string(Reason::kPending), kProgress, kNone, "it is waiting for the operator"},
      {to_string(Reason::kDeleting), kProgress, kNone, "it is being unloaded and deleted"},
      {to_string(Reason::kWaking), kProgress, kNone, "its workers are waking"},
      {to_string(Reason::kWorkerStarting), kProgress, kWorkerApi, "a worker is still starting"},
      {to_string(Reason::kResolving), kProgress, kSource, "an agent is checking the source"},
      {to_string(Reason::kDownloading), kProgress, kSource, "workers are downloading its files"},
      {to_string(Reason::kVerifying), kProgress, kSource, "workers are verifying its files"},
      {to_string(Reason::kWaiting), kProgress, kAdapter,
       "it is waiting for the stable version or a gateway"},
      {to_string(Reason::kLoading), kProgress, kAdapter, "workers are loading the adapter"},
      {to_string(Reason::kReloading), kProgress, kAdapter, "workers are loading the new version"},
      {to_string(Reason::kUnloading), kProgress, kAdapter, "workers are unloading the adapter"},

      {to_string(Reason::kEndpointDiscoveryFailed), kOutage, kNone,
       "the operator cannot list the workers"},
      {to_string(Reason::kUnreachable), kOutage, kWorkerApi, "the operator cannot reach a worker"},
      {to_string(Reason::kTimeout), kOutage, kWorkerApi, "a worker does not answer in time"},
      {to_string(Reason::kNotEnoughWorkers), kOutage, kPlacement,
       "it has more replicas than there are workers"},

      {to_string(Reason::kCapacityExceeded), kRetried, kPlacement,
       "the workers have no room for the adapter"},
      {to_string(Reason::kSourceUnavailable), kRetried, kSource, "the source cannot be read"},
      {to_string(Reason::kDownloadFailed), kRetried, kSource,
       "a file is damaged, or no data arrives"},
      {to_string(Reason::kNoSpace), kRetried, kPods, "its files do not fit into a worker's volume"},
      {to_string(Reason::kVolumeFailed), kRetried, kWorkerApi,
       "a worker cannot use its volume for the files"},
      {to_string(Reason::kFollowerFailed), kRetried, kWorkerApi,
       "a worker's follower cannot get the files"},
      {to_string(Reason::kLoadFailed), kRetried, kAdapter, "a worker failed to load the adapter"},
      {to_string(Reason::kSomeLoadsFailing), kRetried, kSource,
       "only workers that have the adapter's files can serve it"},
      {to_string(Reason::kLoadsFailing), kRetried, kAdapter,
       "workers fail to load the adapter for requests"},
      {to_string(Reason::kRequestsFailing), kRetried, kAdapter,
       "the engine fails requests for the adapter"},

      {to_string(Reason::kInvalidSpec), kNeedsChange, kSpec, "the spec is invalid"},
      {to_string(Reason::kNameConflict), kNeedsChange, kSpec, "its model name is taken"},
      {to_string(Reason::kSameSource), kNeedsChange, kSpec,
       "it has the same files as the stable version"},
      {to_string(Reason::kPinConflict), kNeedsChange, kSpec,
       "its spec or its running workers differ from its pin"},
      {to_string(Reason::kWeightsNotFound), kNeedsChange, kSpec,
       "it is no base model with a source"},
      {to_string(Reason::kWeightsMismatch), kNeedsChange, kPods,
       "a worker's engine asks for other weights"},
      {to_string(Reason::kLoraDisabled), kNeedsChange, kWorkerApi,
       "a worker runs without LoRA support"},
      {to_string(Reason::kEngineDenied), kNeedsChange, kWorkerApi,
       "the engine refuses the agent's API key"},
      {to_string(Reason::kAgentDenied), kNeedsChange, kWorkerApi,
       "an agent refuses the operator's token"},
      {to_string(Reason::kAgentRequired), kNeedsChange, kWorkerApi,
       "the source needs an agent that a worker lacks"},
      {to_string(Reason::kCanaryUnsupported), kNeedsChange, kPlacement,
       "its workers cannot hold two versions"},
      {to_string(Reason::kFrontendMisconfigured), kNeedsChange, kPlacement,
       "a frontend sends requests to workers that lack the adapter"},
      {to_string(Reason::kSourceNotFound), kNeedsChange, kSource, "there is nothing at the source"},
      {to_string(Reason::kSourceDenied), kNeedsChange, kSource, "access to the source is denied"},
      {to_string(Reason::kSourceChanged), kNeedsChange, kSource,
       "the source's files have changed since they were accepted"},
      {to_string(Reason::kSourceGone), kNeedsChange, kSource,
       "its source is gone, so it is not served"},
      {to_string(Reason::kDigestMismatch), kNeedsChange, kSource,
       "the content does not have the pinned digest"},
      {to_string(Reason::kSignatureInvalid), kNeedsChange, kSource,
       "the signature is missing or invalid"},
      {to_string(Reason::kInvalidAdapter), kNeedsChange, kAdapter,
       "the files are not a usable adapter for this base model"},
      {to_string(Reason::kInvalidModel), kNeedsChange, kSource,
       "the files are not a usable base model"},
      {to_string(Reason::kNoEffect), kNeedsChange, kAdapter,
       "the adapter does not change the model's answers"},
      {to_string(Reason::kRankTooHigh), kNeedsChange, kAdapter,
       "the adapter's rank exceeds the engine's limit"},
      {to_string(Reason::kUpdateFailed), kNeedsChange, kAdapter, "its last update has failed"},
      {to_string(Reason::kCheckpointRefused), kNeedsChange, kSource,
       "its latest checkpoint was refused"},
  };
};

}  // namespace

std::span<const ReasonTraits> all_reasons() {
  static const ReasonTable kTable;
  return kTable.rows;
}

const ReasonTraits& find_reason(std::string_view word) {
  static constexpr ReasonTraits kUnknown{"", Outlook::kOutage, Link::kNone, ""};
  const std::span<const ReasonTraits> reasons = all_reasons();
  const auto found = std::ranges::find(reasons, word, &ReasonTraits::word);
  return found == reasons.end() ? kUnknown : *found;
}

bool prevents_loading(std::string_view word) {
  return lora::is_load_failure(word) || word == Reason::kScaledToZero;
}

}  // namespace dynamod::kinds
