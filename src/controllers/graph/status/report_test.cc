// What users read, from what is observed.
#include <gmock/gmock.h>

#include "controllers/graph/render/pull_secrets.h"
#include "controllers/graph/status/pod_trouble.h"
#include "controllers/graph/status/report_component.h"
#include "controllers/graph/status/report_graph.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::ElementsAre;

ChildPtr deployment(std::string_view status, std::int64_t generation = 2) {
  Child child;
  child.metadata.name = "g-worker";
  child.metadata.generation = generation;
  child.spec = json::object{{"replicas", 2}};
  child.status = *decode_json(status);
  return std::make_shared<const Child>(std::move(child));
}

constexpr const char* kServing = R"({"observedGeneration":2,"replicas":2,"updatedReplicas":2,
  "readyReplicas":2,"availableReplicas":2,"conditions":[{"type":"Available","status":"True"}]})";

kinds::DynamoComponentDeployment some_component() {
  kinds::DynamoComponentDeployment result;
  result.metadata.name = "g-worker";
  result.metadata.ns = "ns";
  result.metadata.generation = 3;
  return result;
}

std::string available(const ComponentOutcome& outcome) {
  const auto status = report_component(some_component(), outcome, {});
  const auto* condition = kube::find_condition(status.conditions, kAvailableCondition);
  return condition->reason + ": " + condition->message;
}

TEST(ReportComponent, IsAvailableWhenAllPodsAreNewAndServe) {
  EXPECT_EQ(available({.deployment = deployment(kServing), .current = true}),
            "DeploymentReady: Deployment is ready");
  EXPECT_EQ(available({.deployment = deployment(kServing), .current = false}),
            "DeploymentNotReady: Deployment is not ready");
  EXPECT_EQ(available({.deployment = deployment(kServing, 3), .current = true}),
            "DeploymentNotReady: Deployment is not ready");
  const char* surplus = R"({"observedGeneration":2,"replicas":3,"updatedReplicas":2,
    "availableReplicas":3,"conditions":[{"type":"Available","status":"True"}]})";
  EXPECT_EQ(available({.deployment = deployment(surplus), .current = true}),
            "DeploymentNotReady: Deployment is not ready");
}

TEST(ReportComponent, SaysWhatStandsInTheWay) {
  EXPECT_EQ(
      available({.deployment = deployment("{}"), .current = true, .trouble = "pod x: no GPU"}),
      "DeploymentNotReady: Deployment is not ready: pod x: no GPU");
  const char* quota = R"({"conditions":[{"type":"ReplicaFailure","status":"True",
    "message":"exceeded quota"}]})";
  EXPECT_EQ(available({.deployment = deployment(quota), .current = true}),
            "DeploymentNotReady: Deployment is not ready: exceeded quota");
  EXPECT_EQ(available({.error = "patch: refused"}),
            "Reconciling: Failed to reconcile DynamoComponentDeployment: patch: refused");
}

ComponentState state(bool is_available, std::int64_t observed = 3) {
  const auto deployment = std::make_shared<kinds::DynamoComponentDeployment>(some_component());
  deployment->status = report_component(
      *deployment,
      {.deployment = graph::deployment(is_available ? kServing : "{}"), .current = true}, {});
  deployment->status.observed_generation = observed;
  return {.name = "Worker", .object = "g-worker", .deployment = deployment, .current = true};
}

TEST(ReportGraph, IsSuccessfulWhenEveryComponentServesItsNewestSpec) {
  const auto ready = report_graph({}, {.components = {state(true)}}, {});
  EXPECT_EQ(ready.state, kinds::GraphState::kSuccessful);
  EXPECT_EQ(ready.conditions.front().reason, "all_resources_are_ready");
  EXPECT_EQ(ready.components.at("Worker").available_replicas, 2);

  const auto old = report_graph({}, {.components = {state(true, 2)}}, {});
  EXPECT_EQ(old.state, kinds::GraphState::kPending);
  EXPECT_EQ(old.conditions.front().message,
            "Resources not ready: g-worker: spec not yet processed: generation=3, "
            "observedGeneration=2");
}

TEST(ReportGraph, IsStalledWhileItsSpecIsInvalid) {
  kinds::DynamoGraphDeployment graph;
  graph.metadata.generation = 2;
  const auto unadopted = report_graph(graph, {.invalid = "spec.x", .awaits_adoption = true}, {});
  EXPECT_EQ(unadopted.observed_generation, 0) << "the old pods would be adopted for this spec";
  EXPECT_EQ(report_graph(graph, {.error = "refused"}, {}).observed_generation, 0);

  graph.status = report_graph(graph, {.invalid = "spec.x"}, {});
  EXPECT_EQ(graph.status.observed_generation, 2);
  EXPECT_NE(kube::find_condition(graph.status.conditions, kinds::kStalledCondition), nullptr);
  graph.status = report_graph(graph, {.components = {state(true)}}, {});
  EXPECT_EQ(kube::find_condition(graph.status.conditions, kinds::kStalledCondition), nullptr);
}

TEST(ReportGraph, NamesWhatIsNotReady) {
  const auto status = report_graph({}, {.components = {state(false)}}, {});
  EXPECT_EQ(status.conditions.front().message,
            "Resources not ready: g-worker: Component deployment not ready - Available condition "
            "not true");
}

TEST(ReportGraph, GivesThePodsOwnReasonAndNothingAroundIt) {
  ComponentState failing = state(false);
  const auto deployment = std::make_shared<kinds::DynamoComponentDeployment>(*failing.deployment);
  deployment->status = report_component(
      *deployment,
      {.deployment = graph::deployment("{}"), .current = true, .trouble = "pod x: no GPU"}, {});
  failing.deployment = deployment;
  const auto status = report_graph({}, {.components = {failing}}, {});
  EXPECT_EQ(status.conditions.front().message, "Resources not ready: g-worker: pod x: no GPU");
}

TEST(ReportGraph, TellsOfARollingUpdateUntilAllWorkersServe) {
  const auto worker = [](std::string_view name, const char* pods) {
    const auto deployment = std::make_shared<kinds::DynamoComponentDeployment>(some_component());
    deployment->spec.type = kinds::kWorker;
    deployment->status =
        report_component(*deployment, {.deployment = graph::deployment(pods), .current = true}, {});
    return ComponentState{.name = std::string(name),
                          .object = "g-" + std::string(name),
                          .deployment = deployment,
                          .current = true};
  };
  const char* half = R"({"observedGeneration":2,"replicas":3,"updatedReplicas":1,
    "availableReplicas":2,"conditions":[{"type":"Available","status":"True"}]})";
  const char* none = R"({"observedGeneration":2,"replicas":2,"updatedReplicas":2})";
  kinds::DynamoGraphDeployment graph;
  graph.status = report_graph(graph, {.components = {worker("a", none)}}, {});
  EXPECT_FALSE(graph.status.rolling_update) << "its first pods replace none";

  // A restart has a status of its own.
  const kinds::RestartStatus restart{.observed_id = "1", .phase = "Restarting"};
  const auto status =
      report_graph(graph, {.components = {worker("a", half)}, .restart = restart}, {});
  EXPECT_FALSE(status.rolling_update);

  const std::vector both = {worker("a", half), worker("b", kServing)};
  graph.status = report_graph(graph, {.components = both}, {});
  EXPECT_EQ(graph.status.rolling_update->phase, "InProgress");
  EXPECT_THAT(graph.status.rolling_update->updated_components, ElementsAre("b"));
  EXPECT_EQ(graph.status.conditions.front().reason, "rolling_update_in_progress");
  EXPECT_EQ(graph.status.conditions.front().message,
            "Rolling update in progress: g-a: waiting for its new pods");

  graph.status = report_graph(graph, {.components = {worker("a", kServing)}}, {});
  EXPECT_EQ(graph.status.rolling_update->phase, "Completed");
  EXPECT_TRUE(graph.status.rolling_update->end_time);
}

std::string trouble(std::string_view status) {
  const auto pod = std::make_shared<kube::Pod>();
  pod->metadata.name = "p";
  std::vector<kube::Problem> problems;
  pod->status = kube::from_json<kube::PodStatus>(*decode_json(status), problems);
  return pod_trouble({pod});
}

TEST(PodTrouble, IsThePodsOwnReason) {
  EXPECT_EQ(trouble(R"({"conditions":[{"type":"PodScheduled","status":"False",
              "message":"0/1 nodes are available: 1 Insufficient nvidia.com/gpu."}]})"),
            "pod p: cannot be scheduled: 0/1 nodes are available: 1 Insufficient nvidia.com/gpu.");
  EXPECT_EQ(trouble(R"({"containerStatuses":[{"name":"main","state":{"waiting":{
              "reason":"CrashLoopBackOff","message":"back-off 10s"}},"lastState":{"terminated":{
              "exitCode":1,"reason":"Error","message":"Traceback:\n  x\nValueError: no model\n"}}}]})"),
            "pod p: container main ended with exit code 1: ValueError: no model");
  EXPECT_EQ(trouble(R"({"containerStatuses":[{"name":"main","state":{"waiting":{
              "reason":"ErrImagePull","message":"not found"}}}]})"),
            "pod p: container main waits: ErrImagePull: not found");
  EXPECT_EQ(trouble(R"({"containerStatuses":[{"name":"main","state":{"running":{}},
              "restartCount":1,"lastState":{"terminated":{"exitCode":137,"reason":"OOMKilled"}}}]})"),
            "pod p: container main ended with exit code 137 (OOMKilled)");
  EXPECT_EQ(trouble(R"({"containerStatuses":[{"name":"main","state":{"waiting":{
              "reason":"ContainerCreating"}}}]})"),
            "");
}

TEST(PodTrouble, QuotesTheErrorOfAnyContainerAsPlainText) {
  EXPECT_EQ(trouble(R"({"initContainerStatuses":[
              {"name":"done","state":{"terminated":{"exitCode":0,"reason":"Completed"}}},
              {"name":"fetch","state":{"terminated":{"exitCode":1,
               "message":"\u001b[31mOSError: gated\u001b[0m\nINFO goodbye\n"}}}]})"),
            "pod p: container fetch ended with exit code 1: OSError: gated");
  EXPECT_EQ(trouble(R"({"containerStatuses":[{"name":"main","state":{"terminated":{
              "exitCode":137,"reason":"OOMKilled","message":"Loading shard 3"}}}]})"),
            "pod p: container main ended with exit code 137 (OOMKilled)");
}

TEST(RegistryHosts, AreAsImagesNameThem) {
  EXPECT_THAT(registry_hosts(R"({"auths":{"https://index.docker.io/v1/":{},"nvcr.io":{}}})"),
              ElementsAre("docker.io", "nvcr.io"));
  EXPECT_THAT(registry_hosts("garbage"), ElementsAre());
}

}  // namespace
}  // namespace dynamod::controllers::graph
