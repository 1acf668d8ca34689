// Graphs with LeaderWorkerSets and InferencePools, against the embedded API server. Its CRDs here
// have no schema; tests/e2e/kubernetes uses the real ones.
#include "controllers/graph/workload/workload.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "controllers/graph/operator_fixture.h"
#include "controllers/graph/workload/leader_worker_set.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

kinds::DynamoComponentDeployment multinode_named(const std::string& name) {
  kinds::DynamoComponentDeployment component;
  component.metadata.name = name;
  component.spec.multinode.emplace();
  return component;
}

TEST(WorkloadKey, NamesASetSoThatItsPodsCanBeCreated) {
  const auto name = [](const std::string& of) { return workload_key(multinode_named(of)).name; };
  EXPECT_EQ(name("qwen3-0.6b-w"), "qwen3-0-6b-w-0");
  EXPECT_EQ(name("70b-w"), "lws-70b-w-0");
  const std::string longest(45, 'a');
  EXPECT_EQ(name(longest), longest + "-0");
  EXPECT_EQ(name(longest + "-decode").size(), 47U);
  EXPECT_NE(name(longest + "-decode"), name(longest + "-prefill"));
}

TEST(WorkloadKey, KeepsALongNameOnlyIfItWorks) {
  for (const auto& [size, expected] : {std::pair(49U, 51U), std::pair(50U, 47U)}) {
    const auto component = multinode_named(std::string(size, 'a'));
    const auto set = std::make_shared<Child>();
    set->metadata.name = component.metadata.name + "-0";
    EXPECT_EQ(workload_key(component, {set}).name.size(), expected);
  }
}

TEST(RenderLeaderWorkerSet, TranslatesTheRolloutAnnotations) {
  const auto rollout = [](int replicas, std::string_view key, const char* value) {
    auto component = multinode_named("g-w");
    component.spec.replicas = replicas;
    const auto set =
        render_leader_worker_set(component, {.annotations = {{std::string(key), value}}}, {});
    if (!set) return set.error().message;
    return encode_json(object_at(set->object, "spec.rolloutStrategy.rollingUpdateConfiguration"));
  };
  EXPECT_EQ(rollout(3, "other", "1"), "{}");
  EXPECT_EQ(rollout(1, kMaxSurge, "1"), R"({"maxSurge":1,"maxUnavailable":0})");
  EXPECT_EQ(rollout(1, kMaxSurge, "0"), R"({"maxSurge":0,"maxUnavailable":1})");
  EXPECT_EQ(rollout(5, kMaxUnavailable, "50%"), R"({"maxSurge":2,"maxUnavailable":2})");
  EXPECT_EQ(rollout(3, kStrategy, "Recreate"), R"({"maxSurge":0,"maxUnavailable":3})");
  for (const char* wrong : {"many", "-1", "%", "", "1.5", "99999999999"})
    EXPECT_THAT(rollout(1, kMaxSurge, wrong), HasSubstr("must be a number or a percentage"));
}

class ExtensionTest : public GraphOperatorTest {
 protected:
  ExtensionTest() { install_kinds(); }

  void install(const kube::ResourceType& type) {
    json::value crd = decode_yaml(R"(
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {annotations: {api-approved.kubernetes.io: unapproved}}
spec:
  scope: Namespaced
  versions:
  - {name: v1, served: true, storage: true, subresources: {status: {}},
     schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
)")
                          .value();
    crd.at("metadata").as_object()["name"] = type.resource_name();
    json::object& spec = crd.at("spec").as_object();
    spec["group"] = type.group;
    spec["names"] = json::object{{"plural", type.plural}, {"kind", type.kind}};
    const auto answer = ask("POST", kube::kDefinitions.collection_path(), encode_json(crd));
    EXPECT_EQ(answer.status, 201) << answer.text;
    settle();
  }

  // The graph g, with further fields of its worker W, and the type of its component F.
  void apply_graph(std::string_view worker, std::string_view front = "frontend") {
    apply(fmt::format(R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {{name: g, namespace: default}}
spec:
  backendFramework: sglang
  components:
  - {{name: F, type: {}, podTemplate: {{spec: {{containers: [{{name: main, image: x}}]}}}}}}
  - {{name: W, type: worker, {},
     podTemplate: {{spec: {{containers: [{{name: main, image: x, args: [--model-path, m]}}]}}}}}}
)",
                      front, worker));
    run();
  }

  // The set has two leaders.
  void report_groups(int ready, int updated, std::string_view condition) {
    patch(set_ + "/status",
          fmt::format(R"({{"status":{{"observedGeneration":{},"replicas":2,"readyReplicas":{},)"
                      R"("updatedReplicas":{},"conditions":[{{"type":"{}","status":"True"}}]}}}})",
                      at(set_, "metadata.generation"), ready, updated, condition));
    serve_pods();
  }

  // As JSON, and "" if it is absent.
  std::string at(const std::string& path, std::string_view field) {
    const json::value object = get(path);
    const json::value* value = find_json(object, field);
    return value == nullptr ? "" : encode_json(*value);
  }

  std::string graph_message() { return at(graph_path("g"), "status.conditions[0].message"); }

  const std::string set_ = kLeaderWorkerSets.object_path({"default", "g-w-0"});
  const std::string pool_ = kInferencePools.object_path({"default", "g-pool"});
};

TEST_F(ExtensionTest, WaitsForTheCrdWithoutARestart) {
  const OperatorLife& life = start();
  apply_graph("multinode: {nodeCount: 3}");
  run(std::chrono::minutes(2));
  EXPECT_THAT(graph_message(), HasSubstr("install the LeaderWorkerSet controller"));
  EXPECT_THAT(objects(), IsEmpty());
  EXPECT_EQ(life.writes.count(), 1U);
  install(kLeaderWorkerSets);
  run(std::chrono::seconds(10));
  EXPECT_EQ(at(set_, "spec.leaderWorkerTemplate.size"), "3");
  EXPECT_EQ(at(path_of("v1", "services", "g-w"), "spec.selector.role"), R"("leader")");
  EXPECT_THAT(graph_message(), HasSubstr("g-w: waiting for the LeaderWorkerSet controller"));
}

TEST_F(ExtensionTest, IsReadyOnlyWhenAllGroupsAreCurrent) {
  install(kLeaderWorkerSets);
  start();
  apply_graph("replicas: 2, multinode: {}");
  report_groups(0, 1, "Progressing");
  EXPECT_THAT(graph_message(), HasSubstr("g-w: 0 of 2 groups are ready, 1 up to date"));
  EXPECT_THAT(events(), Not(Contains("RollingUpdateStarted g")));
  report_groups(2, 2, "Available");
  EXPECT_THAT(graph_message(), HasSubstr("All resources are ready"));
  EXPECT_EQ(at(graph_path("g"), "status.components.W.componentKind"), R"("LeaderWorkerSet")");
  EXPECT_EQ(at(graph_path("g"), "status.components.W.availableReplicas"), "");

  apply_graph("replicas: 2, multinode: {nodeCount: 4}");
  EXPECT_THAT(graph_message(), HasSubstr("waiting for the LeaderWorkerSet controller"));
  report_groups(2, 1, "UpdateInProgress");
  EXPECT_THAT(graph_message(), HasSubstr("Rolling update in progress"));
  report_groups(2, 2, "Available");
  EXPECT_THAT(events(), Contains("RollingUpdateCompleted g"));
}

TEST_F(ExtensionTest, KeepsTheGroupsOverAnUpgradeAndScaling) {
  install(kLeaderWorkerSets);
  start();
  apply_graph("multinode: {}");
  const json::value before = object_at(get(set_), "spec.leaderWorkerTemplate");
  const OperatorLife& newer = start({.infrastructure = {.nats_server = "nats://new"}});
  run();
  EXPECT_EQ(newer.writes.count(), 0U);
  apply_graph("multinode: {}, replicas: 3");
  EXPECT_EQ(at(set_, "spec.replicas"), "3");
  EXPECT_TRUE(equal_json(object_at(get(set_), "spec.leaderWorkerTemplate"), before));
  patch(graph_path("g"), R"({"spec":{"restart":{"id":"1","strategy":{"type":"Parallel"}}}})");
  run();
  for (const std::string_view path : pod_template_paths(kLeaderWorkerSets))
    EXPECT_THAT(at(set_, path), HasSubstr("nats://new"));
}

TEST_F(ExtensionTest, DeletesTheOldWorkloadOnceTheNewOneExists) {
  install(kLeaderWorkerSets);
  OperatorLife& life = start();
  apply_graph("replicas: 1");
  life.writes.refused = "POST leaderworkersets/g-w-0";
  apply_graph("multinode: {}");
  EXPECT_TRUE(exists(deployment_path("g-w")));
  life.writes.refused = "";
  run(std::chrono::seconds(30));
  EXPECT_TRUE(exists(set_));
  EXPECT_FALSE(exists(deployment_path("g-w")));

  stop();  // the next operator sees no graph that needs the kind
  apply_graph("replicas: 1");
  start();
  run();
  EXPECT_FALSE(exists(set_));
  EXPECT_TRUE(exists(deployment_path("g-w")));
  EXPECT_EQ(at(path_of("v1", "services", "g-w"), "spec.selector.role"), "");
}

TEST_F(ExtensionTest, PutsLeadersIntoThePoolWhileThereIsAPicker) {
  install(kLeaderWorkerSets);
  install(kInferencePools);
  start();
  apply_graph("multinode: {}", "epp");
  const auto in_pool = HasSubstr(std::string(kComponentClassLabel));
  EXPECT_THAT(at(set_, "spec.leaderWorkerTemplate.leaderTemplate"), in_pool);
  EXPECT_THAT(at(set_, "spec.leaderWorkerTemplate.workerTemplate"), Not(in_pool));
  EXPECT_THAT(at(deployment_path("g-f"), "spec.template"), Not(in_pool));
  EXPECT_EQ(at(deployment_path("g-f"), "spec.template.spec.containers[0].args"), "");
  EXPECT_EQ(ask("DELETE", pool_).status, 200);
  run();
  EXPECT_EQ(at(pool_, "spec.endpointPickerRef.name"), R"("g-f")");
  apply_graph("multinode: {}");
  EXPECT_FALSE(exists(pool_));
  EXPECT_THAT(at(set_, "spec"), Not(in_pool));
}

TEST_F(ExtensionTest, GraphsThatJoinASharedAccountTogetherDoNotFail) {
  install(kInferencePools);
  start();
  apply_graph("replicas: 1", "epp");
  stop();
  json::object graph = get(graph_path("g"));
  for (const char* name : {"a", "b", "c"}) {
    graph["metadata"] = json::object{{"name", name}};
    EXPECT_EQ(ask("POST", graph_path(""), encode_json(graph)).status, 201);
  }
  start();
  run();
  EXPECT_THAT(events(), Not(Contains(HasSubstr("ReconcileError"))));
  const json::object account = get(path_of("v1", "serviceaccounts", "epp-serviceaccount"));
  EXPECT_EQ(array_at(account, "metadata.ownerReferences").size(), 4U);
}

TEST_F(ExtensionTest, MountsTheKeyOfAPickersConfigMap) {
  install(kInferencePools);
  start();
  apply_graph("replicas: 1", "epp, eppConfig: {configMapRef: {name: mine, key: a.yaml}}");
  const json::value pod = object_at(get(deployment_path("g-f")), "spec.template.spec");
  EXPECT_EQ(string_at(pod, "volumes[0].configMap.name"), "mine");
  EXPECT_EQ(string_at(pod, "volumes[0].configMap.items[0].key"), "a.yaml");
  EXPECT_EQ(string_at(pod, "containers[0].volumeMounts[0].mountPath") + "/" +
                string_at(pod, "volumes[0].configMap.items[0].path"),
            string_at(pod, "containers[0].args[15]"));
}

}  // namespace
}  // namespace dynamod::controllers::graph
