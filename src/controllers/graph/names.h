// The words that graphs, their components and the objects made for them carry. Dynamo's workers,
// frontends and planner, and users' selectors read them.
#pragma once

#include <string>
#include <string_view>

#include "kinds/graph/graph_component_deployment.h"
#include "kinds/names.h"

namespace dynamod::controllers::graph {

// --- Dynamo's labels ---
inline constexpr std::string_view kComponentLabel = "nvidia.com/dynamo-component";
// "worker" on the workers of a graph with an endpoint picker: its InferencePool selects them by it.
inline constexpr std::string_view kComponentClassLabel = "nvidia.com/dynamo-component-class";
inline constexpr std::string_view kDynamoNamespaceLabel = "nvidia.com/dynamo-namespace";
inline constexpr std::string_view kMetricsEnabledLabel = "nvidia.com/metrics-enabled";
inline constexpr std::string_view kDiscoveryEnabledLabel = "nvidia.com/dynamo-discovery-enabled";
inline constexpr std::string_view kWorkerHashLabel = "nvidia.com/dynamo-worker-hash";

// --- Dynamo's annotations ---
// "kubernetes" or "etcd"; a label of the same name tells workers which Services and pods to watch.
inline constexpr std::string_view kDiscoveryBackend = "nvidia.com/dynamo-discovery-backend";
inline constexpr std::string_view kDiscoveryMode = "nvidia.com/dynamo-kube-discovery-mode";
inline constexpr std::string_view kEnableMetrics = "nvidia.com/enable-metrics";
inline constexpr std::string_view kOriginVersion = "nvidia.com/dynamo-operator-origin-version";
inline constexpr std::string_view kVllmExecutor = "nvidia.com/vllm-distributed-executor-backend";
inline constexpr std::string_view kRestartAt = "nvidia.com/restartAt";
inline constexpr std::string_view kNoPullSecretSearch =
    "nvidia.com/disable-image-pull-secret-discovery";
inline constexpr std::string_view kStrategy = "nvidia.com/deployment-strategy";
inline constexpr std::string_view kMaxSurge = "nvidia.com/deployment-rolling-update-max-surge";
inline constexpr std::string_view kMaxUnavailable =
    "nvidia.com/deployment-rolling-update-max-unavailable";
inline constexpr std::string_view kDefaultRolloutShare = "25%";  // of these two

// --- Prometheus' conventional annotations ---
inline constexpr std::string_view kScrapePort = "prometheus.io/port";
inline constexpr std::string_view kScrapePath = "prometheus.io/path";

// --- ours, for users ---
// "false" on a component: adapters will not be managed on it, whatever its modelRef says.
inline constexpr std::string_view kLora = "dynamod.dev/lora";
// "inject" on a graph or a component: workers are plain engines, with the dynamod agent beside
// them.
inline constexpr std::string_view kAgent = "dynamod.dev/agent";
// On a graph with a gateway (kinds::kGatewayAnnotation): its settings.
inline constexpr std::string_view kGatewayReplicas = "dynamod.dev/gateway-replicas";
inline constexpr std::string_view kGatewayResources = "dynamod.dev/gateway-resources";
inline constexpr std::string_view kGatewayTlsSecret = "dynamod.dev/gateway-tls-secret";
inline constexpr std::string_view kGatewayApiKeysSecret = "dynamod.dev/gateway-api-keys-secret";
inline constexpr std::string_view kGatewayArgs = "dynamod.dev/gateway-args";
inline constexpr std::string_view kGatewaySecrets = "dynamod.dev/gateway-secrets";
inline constexpr std::string_view kGatewayScheduling = "dynamod.dev/gateway-scheduling";
// On a graph or a worker: the ServiceAccounts of the gateways that its agents accept.
inline constexpr std::string_view kGatewayAccounts = "dynamod.dev/gateway-accounts";
// "false" on a graph or a worker: a plain engine behind a gateway keeps its own --host.
inline constexpr std::string_view kEngineLoopback = "dynamod.dev/engine-loopback";
// On a graph or a worker: how long a terminating worker without a gateway keeps running.
inline constexpr std::string_view kDrainSeconds = "dynamod.dev/drain-seconds";
// On a graph or a worker: the agent's flags of these names.
inline constexpr std::string_view kStallLimit = "dynamod.dev/stall-limit";
inline constexpr std::string_view kStallRestartLimit = "dynamod.dev/stall-restart-limit";
// "true" on a graph with a gateway: Dynamo's workers give each version of an adapter its own name.
inline constexpr std::string_view kVersionedNames = kinds::kVersionedNamesAnnotation;
// On a graph: "true" starts a generation of workers at every edit, and "false" at none.
inline constexpr std::string_view kWorkerGenerations = "dynamod.dev/worker-generations";
// "false" turns the fair queues off.
inline constexpr std::string_view kFairQueue = "dynamod.dev/fair-queue";
// The base URL of a collector, to which the gateway and the agents send traces.
inline constexpr std::string_view kTracesEndpoint = "dynamod.dev/traces-endpoint";

// --- ours, for ourselves ---
// Hash of what a user wrote for a component: pods are made anew only when it changes.
inline constexpr std::string_view kSource = kinds::kSourceAnnotation;
// On a component of a graph: a type without defaults. v1alpha1 allows any text there, and the
// v1beta1 schema in which the component is written does not.
inline constexpr std::string_view kCustomType = "dynamod.dev/type";
// On a component that Dynamo's operator made: the source that its pods were made from.
inline constexpr std::string_view kAdopted = "dynamod.dev/adopted-source";
// On a component with a frontend: its NamespaceScope, unless that is kExact.
inline constexpr std::string_view kNamespaceScope = "dynamod.dev/namespace-scope";
// On a frontend's component deployment: the gateway's Service, to which its Ingress leads.
inline constexpr std::string_view kBehindGateway = "dynamod.dev/behind-gateway";
// On a worker's component deployment: the suffix of its Dynamo namespace. On a frontend's: a suffix
// that its pods must see, even if that replaces them.
inline constexpr std::string_view kWorkerSuffix = "dynamod.dev/worker-suffix";
// On a worker's component deployment, during a paced update: how many of its old pods may go.
inline constexpr std::string_view kReleasedPods = "dynamod.dev/released-pods";
// Beside it: a lower maxSurge than the user's.
inline constexpr std::string_view kSurgePods = "dynamod.dev/surge-pods";
// Beside it: which template the pods of each earlier ReplicaSet have, as "SET=HASH,SET=HASH".
inline constexpr std::string_view kEarlierSets = "dynamod.dev/earlier-sets";
// On a worker's component deployment without a suffix: the graph gets a generation at every edit,
// once all its components run Dynamo's own programs. Otherwise the suffix's mark records the rule.
inline constexpr std::string_view kAwaitsGenerations = "dynamod.dev/awaits-generations";
// On a Deployment: the pod template as we wrote it, for the time when we would write another.
inline constexpr std::string_view kTemplate = "dynamod.dev/template";
// Hash of an object as we wrote it last: what we no longer want has to go.
inline constexpr std::string_view kRendered = "dynamod.dev/rendered";

inline constexpr std::string_view kPlannerServiceAccount = "planner-serviceaccount";
inline constexpr std::string_view kPickerServiceAccount = "epp-serviceaccount";
inline constexpr std::int64_t kPickerPort = 9002;
inline constexpr std::int64_t kPickerHealthPort = 9003;

// Where a component belongs.
struct Place {
  std::string ns = {};
  std::string object = {};     // the component deployment; its Deployment and Service have the name
  std::string graph = {};      // a component deployment that no graph made is a graph by itself
  std::string component = {};  // "Worker"
  std::string dynamo_namespace = {};  // where discovery finds it
  std::string worker_suffix = {};     // A worker appends it to that namespace.

  [[nodiscard]] std::string service_account() const { return graph + "-k8s-service-discovery"; }
};

[[nodiscard]] Place place_of(const kinds::DynamoComponentDeployment& deployment);

// The Dynamo namespace of a component.
[[nodiscard]] std::string dynamo_namespace(const std::string& ns, const std::string& graph,
                                           const kinds::Component& component);

// "<graph>-<component in lower case>"
[[nodiscard]] std::string object_name(std::string_view graph, std::string_view component);

// A Service has no dots in its name.
[[nodiscard]] std::string service_name(std::string object);

// Label values and volume names have at most 63 characters. A longer name is cut, and gets a hash.
[[nodiscard]] std::string short_name(std::string_view name, std::size_t size_max = 63);

}  // namespace dynamod::controllers::graph
