// Each troubleshooting case of Dynamo's documentation, and each documented reason.
#include "ui/diagnosis/why/chain.h"

#include <functional>
#include <set>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <re2/re2.h>

#include "adapter/secrets/source_secret.h"
#include "base/document/yaml.h"
#include "base/system/files.h"
#include "base/text/timestamp.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/weights/orders.h"

namespace dynamod::diagnosis {

namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using enum Verdict;
using namespace std::chrono_literals;

constexpr const char* kBase = "Qwen/Qwen3-0.6B";
constexpr WallTime kNow{1'800'000'000s};

json::object yaml(const std::string& text) {
  return decode_yaml(text).value().as_object();
}

// A ready adapter on two stock workers of a graph, which the cases break.
struct World {
  ModelFacts facts{.ns = "team", .name = "my-lora", .now = kNow};

  World() {
    model().metadata = {.name = "my-lora", .ns = "team", .generation = 2};
    model().spec = {"my-custom-lora", kBase, kinds::ModelType::kLora,
                    kinds::ModelSource{.uri = "s3://bucket/lora?token=planted-secret"}};
    model().status = {.ready_endpoints = 2, .total_endpoints = 2, .observed_generation = 2};
    facts.installation.form = InstallForm::kOneMachine;
    facts.workloads.items = {yaml(R"(
kind: DynamoGraphDeployment
metadata: {name: g}
spec:
  components:
  - {name: Frontend, type: frontend, podTemplate: {spec: {containers: [{name: main}]}}}
  - name: Worker
    type: worker
    replicas: 2
    modelRef: {name: Qwen/Qwen3-0.6B}
    podTemplate:
      spec:
        containers:
        - name: main
          args: [--model, Qwen/Qwen3-0.6B, --max-lora-rank, "16", --max-cpu-loras=4]
          resources: {limits: {memory: 16Gi, cpu: 500m}})")};
    for (const char* name : {"w-0", "w-1"}) {
      facts.workers.items.push_back(make_pod(name));
      model().status.endpoints.push_back(
          {.pod_name = name, .ready = true, .reason = "Loaded", .since = kNow - 1h});
    }
    condition("Ready", "EndpointsDiscovered", "", kube::ConditionStatus::kTrue);
  }

  static json::object make_pod(const std::string& name, const std::string& ns = "team") {
    return yaml(fmt::format(R"(
metadata:
  name: {}
  namespace: {}
  labels: {{nvidia.com/dynamo-base-model-hash: {}, nvidia.com/dynamo-graph-deployment-name: g,
           nvidia.com/dynamo-component: Worker}}
  annotations: {{nvidia.com/dynamo-base-model: {}}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: r, uid: u, controller: true}}]
spec:
  serviceAccountName: workers
  containers:
  - {{name: main, env: [{{name: DB_PASSWORD, value: planted-password}}],
     resources: {{limits: {{memory: 16Gi}}}}}}
status: {{conditions: [{{type: ContainersReady, status: "True"}}]}})",
                            name, ns, lora::base_model_hash(kBase), kBase));
  }

  kinds::DynamoModel& model() { return *facts.model; }

  json::object& graph() { return facts.workloads.items.front(); }

  json::object& component() { return graph().at("spec").at("components").at(1).as_object(); }

  json::array& containers() {
    return facts.workers.items[0].at("spec").at("containers").as_array();
  }

  void condition(const std::string& type, const std::string& reason,
                 const std::string& message = "",
                 kube::ConditionStatus status = kube::ConditionStatus::kFalse) {
    auto& conditions = model().status.conditions;
    kube::set_condition(conditions, {type, status, 2, {}, reason, message}, kNow - 1h);
    if (type == "Ready") condition("EndpointsReady", reason, message, status);
  }

  void endpoint(const std::string& reason, const std::string& message = "", Duration age = 1min) {
    model().status.endpoints[0] = {
        .pod_name = "w-0", .reason = reason, .message = message, .since = kNow - age};
    model().status.ready_endpoints = 1;
    condition("Ready", "NotReady");
  }

  void pod_status(const std::string& status) {
    facts.workers.items[0]["status"] = yaml(status);
    endpoint("PodNotReady");
  }

  void container_status(const std::string& fields) {
    pod_status("containerStatuses: [{name: main, ready: false, restartCount: 1, " + fields + "}]");
  }

  void starting_for(Duration age) {
    pod_status(fmt::format(R"(conditions: [{{type: ContainersReady, status: "False",
                              lastTransitionTime: "{}"}}])",
                           format_time(kNow - age)));
  }

  void no_endpoints() {
    model().status.endpoints.clear();
    model().status.ready_endpoints = 0;
    condition("Ready", "NoEndpoints", "No endpoint slices found");
  }

  void no_pods() {
    no_endpoints();
    facts.workers.items.clear();
  }

  void base(const std::string& name) {
    no_endpoints();
    model().spec.base_model_name = name;
  }

  void add_agent() { containers().emplace_back(yaml("name: dynamod-agent")); }

  [[nodiscard]] Report report() const {
    return diagnose_model(facts, {.ns = "team", .context = "my cluster"});
  }
};

struct Case {
  const char* name;
  std::function<void(World&)> arrange;
  Verdict verdict;
  const char* check;
  const char* reason;
  std::vector<const char*> shows;
};

void expect_cases(const std::vector<Case>& cases) {
  for (const Case& one : cases) {
    World world;
    one.arrange(world);
    const Report report = world.report();
    const std::string text = report_text(report);
    SCOPED_TRACE(std::string(one.name) + "\n" + text);
    EXPECT_EQ(report.verdict(), one.verdict);
    EXPECT_EQ(report.worst()->check, one.check);
    EXPECT_EQ(report.worst()->reason, one.reason);
    for (const char* part : one.shows) EXPECT_THAT(text, HasSubstr(part));
    EXPECT_THAT(text, Not(HasSubstr("planted")));
    for (const std::string& command : report.worst()->remedy.fix)
      EXPECT_THAT(command, HasSubstr("--context 'my cluster'"));
  }
}

TEST(Why, ListsTheLinksOfAReadyModel) {
  EXPECT_EQ(report_text(World().report()), R"(DynamoModel team/my-lora
  ok   model        my-custom-lora, type lora
  ok   operator     has seen generation 2
  ok   spec         valid, and its name is not taken
  ok   base model   Qwen/Qwen3-0.6B, served by component Worker of graph g
  ok   pods         2 of 2 ready
  ok   worker API   answers the operator
  ok   source       s3://bucket/lora?***
  ok   adapter      loaded on 2 of 2 workers
)");
}

// clang-format off
TEST(Why, ExplainsWhyNoEndpointIsFound) {
  expect_cases({
      {"not deployed", [](World& w) { w.no_pods(); w.facts.workloads = {}; },
       kBroken, "base model", "BaseModelNotDeployed", {R"(-f "${GRAPH_FILE:?}")"}},
      {"scaled to zero", [](World& w) { w.no_pods(); w.component()["replicas"] = 0; },
       kBroken, "base model", "BaseModelScaledToZero",
       {R"("path":"/spec/components/1/replicas","value":1)"}},
      {"scaled to zero by an adapter",
       [](World& w) { w.no_pods(); w.component()["replicas"] = 0; w.component()["scalingAdapter"].emplace_object(); },
       kBroken, "base model", "BaseModelScaledToZero", {"scale dgdsa/g-worker --replicas=1"}},
      {"case", [](World& w) { w.base("qwen/qwen3-0.6b"); },
       kBroken, "base model", "BaseModelMismatch",
       {"differs in case", R"("baseModelName":"Qwen/Qwen3-0.6B")", "--dry-run=server",
        "replace --force"}},
      {"no organisation", [](World& w) { w.base("Qwen3-0.6B"); },
       kBroken, "base model", "BaseModelMismatch", {"is similar"}},
      {"typo", [](World& w) { w.base("Qwen/Qewn3-0.6B"); }, kBroken, "base model", "BaseModelMismatch", {}},
      {"suffix", [](World& w) { w.base("Qwen/Qwen3-0.6B-Base"); }, kBroken, "base model", "BaseModelMismatch", {}},
      {"another size is no typo", [](World& w) { w.base("Qwen/Qwen3-1.7B"); },
       kBroken, "base model", "BaseModelNotDeployed", {"its workers serve Qwen/Qwen3-0.6B"}},
      {"no modelRef", [](World& w) { w.no_pods(); w.component().erase("modelRef"); },
       kBroken, "base model", "ModelRefMissing", {"/spec/components/1/modelRef"}},
      {"a plain engine", [](World& w) {
         w.no_pods();
         w.facts.workloads.items = {yaml("{kind: Deployment, metadata: {name: v}, spec: {template: {spec: "
                                         "{containers: [{name: v, command: [vllm, serve, Qwen/Qwen3-0.6B]}]}}}}")};
       }, kBroken, "base model", "AgentMissing", {"dynamod inject -f - --base-model=Qwen/Qwen3-0.6B"}},
      {"wrong namespace", [](World& w) {
         w.no_pods();
         w.facts.workloads = {};
         w.facts.workers_elsewhere.items = {World::make_pod("w", "prod")};
       }, kBroken, "base model", "WrongNamespace", {"create -f - -n prod", "delete dynamomodel/my-lora -n team"}},
      {"asked in the wrong namespace", [](World& w) {
         w.facts.model = fail(Error::Kind::kNotFound, "no model");
         w.facts.namesakes = {"prod"};
       }, kBroken, "model", "WrongNamespace", {"kubectl dynamo why my-lora -n prod"}},
  });
}

TEST(Why, ExplainsPodsThatAreNotReady) {
  expect_cases({
      {"starting", [](World& w) { w.starting_for(1min); }, kWaiting, "pods", "PodNotReady", {"wait pod/w-0"}},
      {"hung", [](World& w) {
         w.starting_for(1min);
         w.facts.events.items = {yaml("{involvedObject: {name: w-0}, reason: Unhealthy, message: Liveness probe failed}")};
       }, kBroken, "pods", "PodNotReady", {"fails its liveness probe"}},
      {"starting for too long", [](World& w) {
         w.starting_for(6min);
         w.facts.events.items = {yaml("{involvedObject: {name: w-0}, reason: FailedMount, message: no claim}")};
       }, kBroken, "pods", "PodNotReady", {"6 min", "FailedMount: no claim"}},
      {"unschedulable", [](World& w) {
         w.pod_status(R"(conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: Insufficient gpu}])");
       }, kBroken, "pods", "Unschedulable", {"Insufficient gpu"}},
      {"a stopping worker still has the GPU", [](World& w) {
         w.pod_status(R"(conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: Insufficient gpu}])");
         json::object old = World::make_pod("old");
         old.at("metadata").as_object()["deletionTimestamp"] = format_time(kNow + 20min);
         old.at("spec").as_object()["nodeName"] = "n";
         w.facts.workers.items.push_back(old);
       }, kWaiting, "pods", "Unschedulable", {"The worker old is stopping"}},
      {"a spare pod is unschedulable", [](World& w) {
         w.facts.workers.items[0]["status"] = yaml(R"(conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}])");
       }, kWarning, "pods", "Unschedulable", {}},
      {"image", [](World& w) { w.container_status("state: {waiting: {reason: ImagePullBackOff}}"); },
       kBroken, "pods", "ImageUnavailable", {}},
      {"no Secret", [](World& w) {
         w.container_status(R"(state: {waiting: {reason: CreateContainerConfigError, message: 'secret "hf-token-secret" not found'}})");
       }, kBroken, "pods", "ConfigurationMissing", {R"(--from-literal=HF_TOKEN="${HF_TOKEN:?}")"}},
      {"crash", [](World& w) {
         w.container_status("state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 1, message: 'ValueError: bad planted-password'}}");
       }, kBroken, "pods", "Crashing", {"ValueError: bad ***", "--previous"}},
      {"out of memory", [](World& w) { w.container_status("state: {terminated: {reason: OOMKilled}}"); },
       kBroken, "pods", "OutOfMemory", {R"(/containers/0/resources/limits/memory","value":"32Gi")"}},
      {"each load runs out of memory", [](World& w) {
         w.facts.workers.items[0].at("status").as_object()["containerStatuses"] = decode_yaml(
             "[{name: main, ready: true, lastState: {terminated: {reason: OOMKilled, finishedAt: '" + format_time(kNow - 2min) + "'}}}]").value();
         w.endpoint("Loading");
       }, kBroken, "pods", "OutOfMemory", {"32Gi"}},
  });
}

TEST(Why, ExplainsLoadFailures) {
  expect_cases({
      {"S3, stock", [](World& w) { w.endpoint("SourceDenied", "non-2xx status code: 403"); },
       kBroken, "source", "SourceDenied", {"AWS_SECRET_ACCESS_KEY:?", "/containers/0/envFrom"}},
      {"S3, agent", [](World& w) { w.add_agent(); w.endpoint("SourceDenied"); },
       kBroken, "source", "SourceDenied",
       {"source-credentials=true", "--serviceaccount=team:workers", R"("secretRef":{"name":"my-lora-source"})"}},
      {"no Role for the Secret", [](World& w) {
         w.model().spec.source->secret_ref = {"keys"};
         w.endpoint("SourceDenied", "the agent may not read the Secret");
       }, kBroken, "source", "SourceDenied", {"Fix:\n    kubectl create role read-keys"}},
      {"an update to a wrong Secret", [](World& w) {
         w.model().spec.source->secret_ref = {"keys"};
         w.condition("Degraded", "UpdateFailed", "SourceDenied: AccessDenied", kube::ConditionStatus::kTrue);
       }, kBroken, "adapter", "UpdateFailed", {"into the Secret keys"}},
      {"a broken cache", [](World& w) { w.endpoint("VolumeFailed", "Read-only file system"); },
       kBroken, "worker API", "VolumeFailed", {"fsGroup"}},
      {"an update on a broken cache", [](World& w) {
         w.condition("Degraded", "UpdateFailed", "VolumeFailed: w-0: write", kube::ConditionStatus::kTrue);
       }, kBroken, "adapter", "UpdateFailed", {"fsGroup"}},
      {"loads for requests on broken caches", [](World& w) {
         w.condition("Ready", "LoadsFailing", "VolumeFailed: w-1: write");
       }, kBroken, "adapter", "LoadsFailing", {"fsGroup", "logs w-1"}},
      {"Hugging Face, stock", [](World& w) {
         w.model().spec.source->uri = "hf://org/lora";
         w.endpoint("SourceUnavailable", "not found in any source");
       }, kBroken, "source", "SourceUnavailable", {"sets no credentials", "HF_TOKEN:?"}},
      {"Hugging Face, agent", [](World& w) {
         w.add_agent();
         w.model().spec.source->uri = "hf://org/lora";
         w.endpoint("SourceDenied");
       }, kBroken, "source", "SourceDenied", {"HF_TOKEN:?", "secretRef"}},
      {"network, stock", [](World& w) { w.endpoint("SourceUnavailable", "error sending request"); },
       kBroken, "source", "SourceUnavailable", {"DNS", "get networkpolicies"}},
      {"not found", [](World& w) { w.endpoint("SourceNotFound"); },
       kBroken, "source", "SourceNotFound", {R"(dynamo set my-lora -n team --context 'my cluster' "${URI:?}")"}},
      {"format", [](World& w) { w.endpoint("InvalidAdapter"); },
       kBroken, "adapter", "InvalidAdapter", {"adapter_config.json", R"(dynamod check "$(kubectl get)"}},
      {"failed update", [](World& w) { w.endpoint("InvalidAdapter"); w.model().status.outdated_endpoints = 1; },
       kBroken, "adapter", "InvalidAdapter", {"kubectl dynamo rollout undo my-lora"}},
      {"overwritten", [](World& w) { w.condition("Ready", "LoadsFailing", "w-0: SourceChanged: other files"); },
       kBroken, "adapter", "LoadsFailing", {"other files", "dynamod.dev/reconcile"}},
      {"loads fail on some workers", [](World& w) { w.condition("Degraded", "LoadsFailing", "w-0: no"); },
       kWarning, "adapter", "LoadsFailing", {"w-0: no"}},
      {"rank", [](World& w) { w.endpoint("RankTooHigh", "LoRA rank 48 is greater than max_lora_rank 16"); },
       kBroken, "adapter", "RankTooHigh", {R"(/containers/0/args/3","value":"64")"}},
      {"slots", [](World& w) { w.endpoint("CapacityExceeded"); },
       kBroken, "placement", "CapacityExceeded", {R"(/args/4","value":"--max-cpu-loras=8")"}},
      {"last slot", [](World& w) { w.condition("Ready", "CapacityExceeded"); w.model().status.endpoints.clear(); w.model().status.total_endpoints = w.model().status.ready_endpoints = 0; },
       kBroken, "placement", "CapacityExceeded", {"dynamo set my-lora", "--placement=OnDemand"}},
      {"API error", [](World& w) { w.endpoint("LoadFailed", "HTTP 500"); },
       kBroken, "adapter", "LoadFailed", {"kubectl logs w-0"}},
      {"GPU memory", [](World& w) { w.endpoint("LoadFailed", "CUDA out of memory"); },
       kBroken, "adapter", "LoadFailed", {"--gpu-memory-utilization"}},
      {"host memory", [](World& w) { w.endpoint("LoadFailed", "MemoryError"); },
       kBroken, "adapter", "LoadFailed", {"32Gi"}},
  });
}

TEST(Why, ExplainsEndpointsThatStayUnready) {
  const auto probed = [](std::optional<std::uint16_t> port) {
    return [port](World& w) { w.endpoint("Unreachable"); w.facts.probes.emplace("w-0", WorkerProbe{9090, port}); };
  };
  expect_cases({
      {"no API", probed({}), kBroken, "worker API", "Unreachable", {"does not serve /v1/loras"}},
      {"network policy", probed(9090), kBroken, "worker API", "Unreachable", {"describe networkpolicies"}},
      {"another port", probed(8081), kBroken, "worker API", "Unreachable", {R"("DYN_SYSTEM_PORT","value":"8081")"}},
      {"no LoRA", [](World& w) { w.endpoint("LoraDisabled"); },
       kBroken, "worker API", "LoraDisabled", {R"("DYN_LORA_ENABLED","value":"true")", R"(/args/-","value":"--enable-lora")"}},
      {"hangs", [](World& w) { w.endpoint("Timeout"); }, kBroken, "worker API", "Timeout", {"delete pod w-0"}},
      {"throttled", [](World& w) {
         w.containers()[0].as_object()["resources"] = yaml("limits: {cpu: 500m}");
         w.endpoint("Timeout");
       }, kBroken, "worker API", "Timeout", {"throttled", R"(limits/cpu","value":"1")"}},
      {"wait", [](World& w) { w.endpoint("Loading", "", 4min); }, kWaiting, "adapter", "Loading", {"kubectl wait"}},
      {"investigate", [](World& w) { w.endpoint("Loading", "", 6min); },
       kBroken, "adapter", "Loading", {"no progress for 6 min", "kubectl logs w-0"}},
      {"another worker has just finished", [](World& w) {
         w.endpoint("Loading", "", 20min);
         w.model().status.endpoints[1].since = kNow - 1min;
       }, kWaiting, "adapter", "Loading", {}},
      {"a long download", [](World& w) { w.endpoint("Loading", "Loading 37 % 12 MB/s", 20min); },
       kWaiting, "adapter", "Loading", {}},
      {"a starting pod hides no failure", [](World& w) {
         w.starting_for(1min);
         w.model().status.endpoints[1] = {.pod_name = "w-1", .reason = "SourceNotFound"};
       }, kBroken, "source", "SourceNotFound", {}},
  });
}

TEST(Why, FollowsTheOtherLinks) {
  const auto deleted = [](Duration age, const char* finalizer) {
    return [=](World& w) { w.model().metadata.deletion_timestamp = kNow - age; w.model().metadata.finalizers = {finalizer}; };
  };
  const Error forbidden{Error::Kind::kForbidden, "forbidden"};
  expect_cases({
      {"not observed", [](World& w) { w.model().metadata.generation = 3; }, kBroken, "operator", "NotObserved", {}},
      {"operator stopped", [](World& w) { w.facts.installation = {.form = InstallForm::kHelm, .options = {.replicas = 0}}; },
       kBroken, "operator", "OperatorDown", {"--replicas=1 -n dynamo-system"}},
      {"deleting", deleted(1min, "nvidia.com/finalizer"), kWaiting, "deletion", "Deleting", {"w-0, w-1"}},
      {"deleting for too long", deleted(7min, "nvidia.com/finalizer"), kBroken, "deletion", "DeletionStuck", {}},
      {"another finalizer", deleted(1min, "a.b/c"), kBroken, "deletion", "DeletionStuck", {R"("value":"a.b/c")"}},
      {"gateway without pods", [](World& w) {
         w.graph().at("metadata").as_object()["annotations"] = yaml(R"(dynamod.dev/gateway: "true")");
       }, kBroken, "gateway", "GatewayNotRunning", {}},
      {"no gateway for injected workers", [](World& w) { w.facts.attention = {{.message = "Run one.", .reason = view::kMissingGateway}}; },
       kBroken, "gateway", "GatewayNotRunning", {"Run one."}},
      {"silent gateway", [](World& w) {
         w.facts.gateways.items = {{{"metadata", json::object{{"name", "gw"}, {"labels", json::object{{kinds::kGraphDeploymentLabel, "g"}}}}}}};
         w.facts.attention = {{view::Attention::Severity::kWarning, {}, "team", "gw", "It does not answer.", "", "logs", view::kSickGateway}};
       }, kWarning, "gateway", "GatewaySick", {"team/gw: It does not answer."}},
      {"sick worker", [](World& w) {
         w.facts.attention = {{view::Attention::Severity::kWarning, {}, "team", "w-0", "It is sick: stalled.", "", "logs", view::kSickWorker}};
       }, kWarning, "workers", "WorkerSick", {"team/w-0: It is sick: stalled."}},
      {"frontend", [](World& w) { w.condition("Ready", "FrontendMisconfigured", "A frontend of graph g sends"); },
       kBroken, "placement", "FrontendMisconfigured", {"/spec/components/0/podTemplate/spec/containers/0/env/-"}},
      {"canary", [](World& w) { w.model().spec.canary.emplace(); w.condition("CanaryReady", "SourceNotFound"); },
       kBroken, "canary", "SourceNotFound", {R"({"spec":{"canary":{"source":{"uri":)"}},
      {"old CRD", [](World& w) { w.endpoint(""); }, kBroken, "status", "NotReady", {"doctor"}},
      {"no permission for pods", [&](World& w) {
         w.facts.workers = w.facts.workloads = {.error = forbidden};
         w.endpoint("SourceNotFound");
       }, kBroken, "source", "SourceNotFound", {"could not check pods, workloads: you lack the permission"}},
      {"without permission for pods, a starting one hides no failure", [&](World& w) {
         w.facts.workers = {.error = forbidden};
         w.endpoint("PodNotReady");
         w.model().status.endpoints[1] = {.pod_name = "w-1", .reason = "SourceNotFound"};
       }, kBroken, "source", "SourceNotFound", {}},
      {"without permission for pods, scaled to zero", [&](World& w) {
         w.no_pods();
         w.facts.workers.error = forbidden;
         w.component()["replicas"] = 0;
       }, kBroken, "base model", "BaseModelScaledToZero", {}},
      {"escapes", [](World& w) { w.endpoint("LoadFailed", "a\x1b[2J\nb"); }, kBroken, "adapter", "LoadFailed", {"a\\x1b[2J"}},
  });
}

TEST(Why, PatchesTheRightWorkloadAndContainer) {
  // Both Deployments select the pod, and the second controls it.
  const auto deploy = [](World& w, const std::string& pod_spec) {
    w.facts.workloads.items.clear();
    for (const std::string name : {"v", "v-next"}) {
      w.facts.workloads.items.push_back(yaml("{kind: Deployment, metadata: {name: " + name + "}, spec: {selector: "
          "{matchLabels: {nvidia.com/dynamo-component: Worker}}, template: {spec: " + pod_spec + "}}}"));
    }
    w.facts.workers.items[0].at("metadata").at_pointer("/ownerReferences/0/name") = "v-next-6f7c9";
    w.facts.workers.items[0]["spec"] = yaml(pod_spec);
  };
  expect_cases({
      {"the agent comes first", [&](World& w) {
         deploy(w, "{containers: [{name: dynamod-agent, args: [agent]}, {name: v, command: [vllm, serve, m]}]}");
         w.endpoint("LoraDisabled");
       }, kBroken, "worker API", "LoraDisabled", {"patch deployment/v-next ", "/containers/1/args"}},
      {"a sidecar runs out of memory", [&](World& w) {
         deploy(w, "{containers: [{name: v}], initContainers: [{name: dynamod-agent, resources: {limits: {memory: 1Gi}}}]}");
         w.pod_status("initContainerStatuses: [{name: dynamod-agent, ready: false, state: {terminated: {reason: OOMKilled}}}]");
       }, kBroken, "pods", "OutOfMemory", {R"(/initContainers/0/resources/limits/memory","value":"2Gi")"}},
  });
}

// clang-format on

TEST(Why, NeverOffersAnExistingSecret) {
  const auto fix_for = [](const std::string& message) {
    World world;
    world.add_agent();
    world.model().spec.source = {.uri = "https://example.com/a.tar", .secret_ref = {{"db"}}};
    world.endpoint("SourceDenied", message);
    return fmt::format("{}", fmt::join(world.report().worst()->remedy.fix, " && "));
  };
  const std::string unlabelled = fix_for(adapter::secret_not_offered("db").message);
  EXPECT_THAT(unlabelled,
              ::testing::ContainsRegex("^[^&]* kubectl create -f - [^&]*&& kubectl label"));
  const adapter::SourceSecret restricted{.name = "db", .prefixes = {"s3://other/"}};
  EXPECT_EQ(fix_for(restricted.check_covers("https://example.com/a.tar").error().message), "");
  const std::string refused = fix_for("HTTP 401");
  EXPECT_THAT(refused, HasSubstr("--field-manager=dynamod-why"));
  EXPECT_THAT(refused, Not(::testing::ContainsRegex("(label|annotate) secret")));
}

// The words in backticks of each table's column of reasons.
std::set<std::string> documented_reasons() {
  static const RE2 kWord("`(\\w+)`");
  static const RE2 kHealthy(
      R"(^\|( `(Endpoints|Canary)Ready` \|| `ServicesFound` \|| \|)? True \|)");
  std::istringstream page(make_real_files()->read("../../../docs/reference/reasons.md").value());
  std::set<std::string> reasons;
  std::size_t column = 0;
  for (std::string line; std::getline(page, line);) {
    std::vector<std::string> cells;
    std::istringstream row(line);
    for (std::string cell; std::getline(row, cell, '|');) cells.push_back(cell);
    if (!line.starts_with('|')) {
      column = 0;
    } else if (column == 0) {
      for (std::size_t i = 0; i < cells.size(); ++i)
        column = cells[i].ends_with("reason ") ? i : column;
    } else if (column < cells.size() && !RE2::PartialMatch(line, kHealthy)) {
      re2::StringPiece rest(cells[column]);
      for (std::string word; RE2::FindAndConsume(&rest, kWord, &word);) reasons.insert(word);
    }
  }
  return reasons;
}

// Puts `reason` where the operator would report it.
void report_reason(World& world, const std::string& reason) {
  if (lora::parse_endpoint_reason(reason)) return world.endpoint(reason, "the cause", 10min);
  if (reason == "NoEndpoints" || reason == "NoServicesFound") return world.no_pods();
  if (reason == "NotReady" || reason == "NoReadyEndpoints") return world.endpoint("LoadFailed");
  if (reason == "DigestsDiffer") return world.condition("ContentDiffers", reason);
  if (reason == "UpdateFailed") return world.condition("Degraded", reason);
  if (reason == "InvalidSpec") return world.condition("Stalled", reason);
  if (reason.contains('_') || reason == "ValidationFailed") {
    world.graph()["status"] = yaml("conditions: [{type: Ready, status: 'False', reason: " + reason +
                                   ", message: the cause}]");
    return world.no_pods();
  }
  if (!std::set<std::string>{"GatewayRequired", "CanaryUnsupported", "SameSource", "Waiting"}
           .contains(reason))
    return world.condition("Ready", reason);
  world.model().spec.canary.emplace();
  world.condition("CanaryReady", reason);
}

// Makes the model a pinned base model that both workers name, of which w-0 has `reason`.
void manage_weights(World& world, const std::string& reason) {
  world.model().metadata.name = world.facts.name = "qwen3";
  world.model().spec.model_type = kinds::ModelType::kBase;
  kinds::WeightsStatus& status =
      world.model().status.weights.emplace(kinds::WeightsStatus{.revision = "abc",
                                                                .digest = "sha256:d",
                                                                .files = 9,
                                                                .size_bytes = 3LL << 30,
                                                                .reason = reason,
                                                                .ready_workers = 2,
                                                                .total_workers = 2});
  for (json::object& pod : world.facts.workers.items) {
    pod["metadata"].at("annotations").as_object()["dynamod.dev/weights"] = "qwen3";
    pod["spec"].as_object()["initContainers"] = yaml("a: [{name: dynamod-agent}]")["a"];
  }
  if (reason != "Verified") {
    status.ready_workers = 1;
    status.workers = {{"w-0", reason, "the cause", 1 << 30, 1 << 20, 1 << 29}};
    world.starting_for(1h);
    world.facts.workers.items[0]["status"]
        .at("conditions")
        .as_array()
        .push_back(
            yaml("{type: dynamod.dev/WeightsReady, status: 'False', message: 'qwen3: the cause', "
                 "reason: " +
                 reason + "}"));
    world.condition("Ready", reason, "w-0: the cause");
  }
  world.facts.weights_pods = world.facts.workers;
}

TEST(Why, ExplainsBaseWeights) {
  const auto managed = [](
                           const char* reason, std::function<void(World&)> more = [](World&) {}) {
    return [=](World& world) {
      manage_weights(world, reason);
      more(world);
    };
  };
  expect_cases({
      {"verified", managed("Verified"), kOk, "model", "", {"revision abc", "digest sha256:d"}},
      {"a long download is no failure",
       managed("Downloading"),
       kWaiting,
       "weights",
       "Downloading",
       {"1.1 GB of 3.2 GB (1.0 MB from the source, 536.9 MB from peers)"}},
      {"an agent that never starts",
       managed("WorkerStarting"),
       kBroken,
       "weights",
       "PodNotReady",
       {}},
      {"no space", managed("NoSpace"), kBroken, "weights", "NoSpace", {"weights-size=4Gi"}},
      {"pinned source",
       managed("SourceChanged"),
       kBroken,
       "weights",
       "SourceChanged",
       {"a new DynamoModel", "dynamod.dev/reconcile", "-c dynamod-agent"}},
      {"unpinned source",
       managed("SourceNotFound", [](World& w) { w.model().status.weights->revision = ""; }),
       kBroken,
       "weights",
       "SourceNotFound",
       {R"("uri")"}},
      {"withheld code",
       managed("Verified",
               [](World& w) {
                 w.model().status.weights->code_files = 2;
                 w.container_status("state: {terminated: {exitCode: 1}}");
                 w.facts.weights_pods = w.facts.workers;
               }),
       kBroken,
       "pods",
       "Crashing",
       {"write qwen3@sha256:d in"}},
      {"withheld code beside a failure",
       managed("NoSpace",
               [](World& w) {
                 w.model().status.weights->code_files = 2;
                 w.facts.weights_pods.items[1]["status"] =
                     yaml("containerStatuses: [{name: main, state: {terminated: {exitCode: 1}}}]");
               }),
       kBroken,
       "weights",
       "NoSpace",
       {"w-1 crashes", "qwen3@sha256:d"}},
      {"missing",
       managed("WeightsNotFound",
               [](World& w) { w.facts.model = fail(Error::Kind::kNotFound, "not found"); }),
       kBroken,
       "model",
       "WeightsNotFound",
       {"w-0, w-1 name it", "add --type=base qwen3"}},
      {"in use",
       managed("Verified",
               [](World& w) {
                 w.model().metadata.deletion_timestamp = kNow - 1h;
                 w.model().metadata.finalizers = {"dynamod.dev/weights"};
               }),
       kWaiting,
       "deletion",
       "WeightsInUse",
       {"w-0, w-1"}},
      {"an adapter without its type",
       [](World& w) { w.model().spec.model_type = kinds::ModelType::kBase; },
       kBroken,
       "weights",
       "WeightsUnused",
       {"modelType: lora"}},
      {"unused",
       [](World& w) {
         w.model().spec.model_type = kinds::ModelType::kBase;
         w.model().spec.model_name = w.model().spec.base_model_name;
       },
       kWarning,
       "weights",
       "WeightsUnused",
       {"dynamod.dev/weights=my-lora"}},
      {"an adapter's worker",
       managed("NoSpace",
               [](World& w) {
                 w.facts.model = World().model();
                 w.endpoint("PodNotReady");
               }),
       kBroken,
       "pods",
       "NoSpace",
       {"why qwen3"}},
  });
}

TEST(Why, AdvisesOnEveryFailureOfBaseWeightsWithoutSpeakingOfAdapters) {
  for (const lora::Reason reason : weights::all_reasons()) {
    const std::string_view word = to_string(reason);
    if (!weights::is_failure(reason)) continue;
    World world;
    manage_weights(world, std::string(word));
    const Report report = world.report();
    const std::string text = report_text(report);
    SCOPED_TRACE(text);
    EXPECT_EQ(report.verdict(), kBroken);
    EXPECT_EQ(report.worst()->reason, word);
    for (const char* wrong : {"adapter", "dynamod check", "names no cause", "planted"})
      EXPECT_THAT(text, Not(HasSubstr(wrong)));
    EXPECT_FALSE(report.worst()->remedy.fix.empty() && report.worst()->remedy.inspect.empty());
  }
}

TEST(Why, DescribesTheVersionAndWarnsOfItsAnswers) {
  World world;
  world.facts.digest = "sha256:" + std::string(64, 'a');
  world.model().status.accepted = {.model_name = "my-custom-lora"};
  world.model().status.adapter = {.rank = 8};
  EXPECT_EQ(world.report().verdict(), kOk);
  EXPECT_THAT(report_text(world.report(), 80),
              ::testing::AllOf(HasSubstr("rank 8, loaded on 2"), HasSubstr("s3://bucket/lora"),
                               HasSubstr("digest\n    " + world.facts.digest + "\n")));
  world.model().status.adapter->warnings = {{"IgnoredSetting", "vLLM ignores alpha_pattern"}};
  EXPECT_EQ(world.report().verdict(), kWarning);
  EXPECT_EQ(world.report().worst()->message, "vLLM ignores alpha_pattern");
}

TEST(Why, AdvisesARestartOfServeForAHighRank) {
  World world;
  world.endpoint("RankTooHigh", "Failed to add LoRA 'x': LoRA rank 48 is greater than 16");
  const std::string text =
      report_text(diagnose_model(world.facts, {.logs_command = "dynamod logs"}));
  EXPECT_THAT(text, HasSubstr("RankTooHigh on w-0: LoRA rank 48"));
  EXPECT_THAT(text, HasSubstr("--max-lora-rank 64"));
  EXPECT_THAT(text, Not(HasSubstr("their pods")));
}

TEST(Why, NeedsNoKubectlUnderServe) {
  for (const std::string& reason : documented_reasons()) {
    World world;
    report_reason(world, reason);
    const ui::ShellCommands commands{.plugin_name = "dynamod kubectl",
                                     .logs_command = "dynamod logs"};
    const Report report = diagnose_model(world.facts, commands);
    for (const Finding& finding : report.findings) {
      for (const auto* lines : {&finding.remedy.fix, &finding.remedy.inspect})
        EXPECT_THAT(*lines, ::testing::Each(Not(::testing::StartsWith("kubectl")))) << reason;
    }
  }
}

TEST(Why, AdvisesOnEveryDocumentedReason) {
  std::set<std::string> reasons = documented_reasons();
  for (const lora::EndpointReason reason : lora::all_endpoint_reasons())
    EXPECT_TRUE(reasons.contains(std::string(to_string(reason)))) << to_string(reason);
  EXPECT_THAT(reasons, ::testing::IsSupersetOf({"NoGateway", "DigestsDiffer", "ValidationFailed"}));
  reasons.erase("Loaded");
  reasons.erase("Verified");
  reasons.erase("CoveredByPeer");
  for (const std::string& reason : reasons) {
    World world;
    report_reason(world, reason);
    const Report report = world.report();
    SCOPED_TRACE(reason + "\n" + report_text(report));
    const Remedy& remedy = report.worst()->remedy;
    EXPECT_GE(report.verdict(), kWarning);
    EXPECT_THAT(remedy.advice, ::testing::AllOf(Not(""), Not(HasSubstr("names no cause"))));
    EXPECT_FALSE(remedy.fix.empty() && remedy.inspect.empty());
  }
}

}  // namespace

}  // namespace dynamod::diagnosis
