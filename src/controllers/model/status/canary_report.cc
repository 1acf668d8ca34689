// Turns the planner's CanaryResult into the reason and message of the condition CanaryReady.
#include <fmt/format.h>

#include "controllers/model/status/status_parts.h"
#include "kinds/model/canary_validation.h"
#include "kinds/model/reasons.h"

namespace dynamod::controllers::model {

namespace {

Obstacle explain_progress(const CanaryResult& canary) {
  const kinds::CanaryStatus& status = canary.status;
  if (canary.state == CanaryState::kPromoting) {
    return {word_of(kinds::Reason::kPromoting),
            fmt::format("Keeps {} % of the requests until spec.source is rolled out: "
                        "see the condition Ready",
                        status.weight)};
  }
  if (canary.state == CanaryState::kFailed) {
    const Failure& failure =
        canary.resolve_failure ? *canary.resolve_failure : *canary.load_failure;
    return {std::string(to_string(failure.reason)),
            "Takes no traffic: " + kinds::with_canary_paths(message_with_pod(failure))};
  }
  if (canary.state != CanaryState::kServing)
    return {word_of(kinds::Reason::kLoading), "Takes no traffic until a worker has loaded it"};
  std::string message = fmt::format("Gets {} % of the requests; loaded on {} of {} worker(s)",
                                    status.weight, status.ready_endpoints, status.total_endpoints);
  if (const auto& failure = canary.load_failure)
    message += fmt::format("; {} on {}", to_string(failure->reason), message_with_pod(*failure));
  if (const auto& failure = canary.resolve_failure)
    message += "; its source's present files cannot be used: " + failure->message;
  return {word_of(kinds::Reason::kLoaded), message};
}

}  // namespace

Obstacle canary_condition(const ModelWorld& world, const CanaryResult& canary) {
  const std::string pod = canary.pod.str();
  switch (canary.cause) {
    case CanaryCause::kNone:
      break;
    case CanaryCause::kSpec:
      return *world.canary.rejection;
    case CanaryCause::kSameFiles:
      return {word_of(kinds::Reason::kSameSource),
              "The canary's source has no other files than the stable version"};
    case CanaryCause::kNoGateway:
      if (canary.state == CanaryState::kWaiting) {
        return {word_of(kinds::Reason::kWaiting),
                "The canary waits for a gateway to connect to the workers"};
      }
      return {word_of(kinds::Reason::kGatewayRequired),
              fmt::format("A canary needs a gateway, and none is connected to the workers: add the "
                          "annotation {}: \"true\" to the graph, or run `dynamod gateway` in front "
                          "of workers with agents",
                          kinds::kGatewayAnnotation)};
    case CanaryCause::kOneVersionPerName:
      return {word_of(kinds::Reason::kCanaryUnsupported),
              pod +
                  " cannot hold two versions of a name: start its agent with --versioned-names, "
                  "or give a Dynamo graph dynamod.dev/gateway and dynamod.dev/versioned-names"};
    case CanaryCause::kNoStableVersion:
      return {word_of(kinds::Reason::kWaiting),
              "The canary waits for the stable version: see the condition Ready"};
    case CanaryCause::kScaledToZero:
      return {word_of(kinds::Reason::kWaiting),
              "The canary takes no traffic while spec.placement.replicas is 0"};
    case CanaryCause::kSuspended:
      return {word_of(kinds::Reason::kSuspended),
              "The canary is loaded when spec.suspend is removed"};
    case CanaryCause::kModelIdle:
      return {word_of(kinds::Reason::kWaiting),
              "The canary waits for the model: see the condition Ready"};
    case CanaryCause::kNoWorker:
      return {word_of(kinds::Reason::kNoReadyEndpoints), "No worker is ready to load the canary"};
    case CanaryCause::kStoredFailure:
      return *stored_cause(world, kinds::kCanaryReadyCondition);
    case CanaryCause::kPredecessor:
      return {word_of(kinds::Reason::kWaiting),
              "The canary waits until its promoted predecessor is rolled out: see the "
              "condition Ready"};
  }
  return explain_progress(canary);
}

}  // namespace dynamod::controllers::model
