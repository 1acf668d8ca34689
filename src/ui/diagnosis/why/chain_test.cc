// Each troubleshooting case of Dynamo's documentation, and each documented reason.
#include "ui/diagnosis/why/chain.h"

#include <set>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <re2/re2.h>

#include "adapter/secrets/source_secret.h"
#include "base/system/files.h"
#include "base/text/timestamp.h"
#include "protocol/lora/endpoint_reason.h"
#include "ui/diagnosis/why/why_fixture.h"

namespace dynamod::diagnosis::why_tests {

namespace {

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
  bool is_about_idling = false;  // No model has the reasons of a graph's condition Idle.
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with('#')) is_about_idling = line.ends_with("The condition Idle");
    if (is_about_idling) continue;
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

TEST(Why, SaysThatNoAgentHasReadTheWeights) {
  World world;
  world.model().spec.placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand};
  world.model().status.accepted = {.model_name = "my-custom-lora"};
  EXPECT_EQ(world.report().verdict(), kOk);
  EXPECT_THAT(report_text(world.report()), HasSubstr("its weights are not checked"));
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
  EXPECT_THAT(reasons, ::testing::IsSupersetOf({"NoGateway", "SourceGone", "ValidationFailed"}));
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

}  // namespace dynamod::diagnosis::why_tests
