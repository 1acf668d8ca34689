// The words our objects, pods and Services carry: labels, annotations, finalizers and condition
// types. All are an API: Dynamo's operator, its workers and users' tools read them.
#pragma once

#include <string_view>

#include "protocol/lora/base_model.h"

namespace dynamod::kinds {

inline constexpr std::string_view kGroup = "nvidia.com";

// What links a model to its workers is known to the workers' side too.
using lora::kBaseModelAnnotation;
using lora::kBaseModelHashLabel;
inline constexpr std::string_view kManagedByLabel = "nvidia.com/managed-by";
inline constexpr std::string_view kManagedByOperator = "dynamo-operator";
inline constexpr std::string_view kComponentTypeLabel = "nvidia.com/dynamo-component-type";
inline constexpr std::string_view kSubComponentTypeLabel = "nvidia.com/dynamo-sub-component-type";
inline constexpr std::string_view kGraphDeploymentLabel = "nvidia.com/dynamo-graph-deployment-name";
inline constexpr std::string_view kSelectorLabel = "nvidia.com/selector";

// The container that is added beside a plain engine.
inline constexpr std::string_view kAgentContainer = "dynamod-agent";

inline constexpr std::string_view kFinalizer = "nvidia.com/finalizer";
// On the model: which adapter names it may have left on workers, and from which source.
inline constexpr std::string_view kAppliedAnnotation = "dynamod.dev/applied";
// On a DynamoModel: the source that the operator saw last, and the last good one.
inline constexpr std::string_view kHistoryAnnotation = "dynamod.dev/history";
// On a base DynamoModel: the source, revision and digest that it is pinned to. The finalizer keeps
// it while a pod or a workload names it.
inline constexpr std::string_view kPinAnnotation = "dynamod.dev/pin";
inline constexpr std::string_view kWeightsFinalizer = "dynamod.dev/weights";
// On a DynamoModel: a new value proposes a version; see model/proposal.h.
inline constexpr std::string_view kReconcileAnnotation = "dynamod.dev/reconcile";
// On a DynamoModel: a new value repeats what has failed, and checks a version that loads on demand.
inline constexpr std::string_view kRetryAnnotation = "dynamod.dev/retry";
// On a DynamoModel: the files that its sources had last, where those are not the wanted version.
inline constexpr std::string_view kSeenAnnotation = "dynamod.dev/seen";
// On a DynamoModel: with this value, the source's present files never replace a lost version.
inline constexpr std::string_view kIfLostAnnotation = "dynamod.dev/if-lost";
inline constexpr std::string_view kIfLostFails = "fail";
// On a DynamoModel: since when it is kept with its version and its history, but not served.
inline constexpr std::string_view kParkedAnnotation = "dynamod.dev/parked";
// "true" on a DynamoModel: `serve` has just started, and waits for the model's outcome. Until it
// removes this, /health of a gateway with --await-models waits too.
inline constexpr std::string_view kRestoringAnnotation = "dynamod.dev/restoring";
// On a DynamoModel that a gateway has created: who has published it, and when it was last
// published or, if it may expire, used. The label is "true".
inline constexpr std::string_view kPublisherAnnotation = "dynamod.dev/publisher";
inline constexpr std::string_view kUsedAtAnnotation = "dynamod.dev/used-at";
inline constexpr std::string_view kPublishedLabel = "dynamod.dev/published";
// The time at which the last load that has written it began, which also identifies that call.
inline constexpr std::string_view kLastCallAnnotation = "dynamod.dev/last-call";
// "true" on a DynamoModel: /health of a gateway with --await-models waits for its first spec.
inline constexpr std::string_view kAwaitedAnnotation = "dynamod.dev/awaited";
// On a DynamoModel: "GENERATION MESSAGE". `dynamod serve` has refused files that were meant to
// replace those of that generation.
inline constexpr std::string_view kRefusedCheckpointAnnotation = "dynamod.dev/refused-checkpoint";
// On a pod: the condition that names adapters still to be unloaded there.
inline constexpr std::string_view kAdapterDebtCondition = "dynamod.dev/AdapterDebt";
// "true" on a component: its pods get a readiness gate with the condition below, which the model
// controller sets once the worker holds every adapter that another worker of its base holds.
inline constexpr std::string_view kAdapterGateAnnotation = "dynamod.dev/adapter-gate";
inline constexpr std::string_view kAdaptersLoadedCondition = "dynamod.dev/AdaptersLoaded";
// On a graph's objects: a hash of what the user wrote. The pods of a generation have it too, and so
// do those of dynamo.vllm with adapters, because their updates can be paced.
inline constexpr std::string_view kSourceAnnotation = "dynamod.dev/source";

// "true" on a graph: it gets a gateway, and its workers get agents that carry requests.
inline constexpr std::string_view kGatewayAnnotation = "dynamod.dev/gateway";
inline constexpr std::string_view kVersionedNamesAnnotation = "dynamod.dev/versioned-names";
// On a worker pod without an agent: how many adapters its engine can hold in memory.
inline constexpr std::string_view kHostSlotsAnnotation = "dynamod.dev/host-slots";

inline constexpr std::string_view kEndpointsReadyCondition = "EndpointsReady";
inline constexpr std::string_view kServicesFoundCondition = "ServicesFound";
inline constexpr std::string_view kReadyCondition = "Ready";
inline constexpr std::string_view kStalledCondition = "Stalled";
inline constexpr std::string_view kFetchFailedCondition = "FetchFailed";
inline constexpr std::string_view kCanaryReadyCondition = "CanaryReady";

}  // namespace dynamod::kinds
