// A running graph under autoscalers, drains and restores, against the embedded API server.
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/gateway/render_gateway.h"
#include "controllers/graph/operator_fixture.h"
#include "controllers/graph/render/render_graph.h"
#include "controllers/graph/status/pod_trouble.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::HasSubstr;

constexpr const char* kDayTwoGraph = R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {name: g, namespace: default, annotations: {dynamod.dev/gateway: "true"}}
spec:
  labels: {team: search}
  annotations: {mesh: "on"}
  components:
  - name: A
    type: worker
    scalingAdapter: {}
    modelRef: {name: m}
    podTemplate:
      spec:
        tolerations: [{key: pool, operator: Exists}]
        containers: [{name: main, image: vllm/vllm-openai, args: [m]}]
  - name: B
    type: worker
    scalingAdapter: {}
    modelRef: {name: m}
    podTemplate:
      spec:
        tolerations: [{key: pool, operator: Exists}, {key: gpu, operator: Exists}]
        containers: [{name: main, image: vllm/vllm-openai, args: [m]}]
)";

class DayTwoTest : public GraphOperatorTest {
 protected:
  DayTwoTest() {
    install_kinds();
    start({.agent_image = "dynamod:1"});
    apply(kDayTwoGraph);
    run();
  }

  void annotate(const json::object& annotations) {
    patch(graph_path("g"),
          encode_json(json::object{{"metadata", json::object{{"annotations", annotations}}}}));
    run();
  }

  void scale(const std::string& name, int replicas) {
    patch(path_of("nvidia.com/v1beta1", "dynamographdeploymentscalingadapters", name),
          encode_json(json::object{{"spec", json::object{{"replicas", replicas}}}}));
    run();
  }

  std::string field(const std::string& path, std::string_view name) {
    const json::value object = get(path);
    const json::value* found = find_json(object, name);
    return found == nullptr ? "absent" : encode_json(*found);
  }

  std::string of_gateway(const std::string& name) {
    return field(deployment_path("g-gateway"), "spec.template." + name);
  }
};

TEST_F(DayTwoTest, TwoAutoscaledComponentsKeepTheirCounts) {
  scale("g-a", 3);
  scale("g-b", 4);
  const std::string generation = field(graph_path("g"), "metadata.generation");
  run(std::chrono::minutes(1));
  EXPECT_EQ(field(graph_path("g"), "metadata.generation"), generation);
  EXPECT_EQ(field(graph_path("g"), "spec.components[0].replicas"), "3");
  EXPECT_EQ(field(graph_path("g"), "spec.components[1].replicas"), "4");
}

// This API server has no webhooks, like a cluster with a namespaced operator.
TEST_F(DayTwoTest, AManifestThatIsAppliedAgainStopsNoPod) {
  scale("g-a", 3);
  const std::string generation = field(deployment_path("g-a"), "metadata.generation");
  patch(graph_path("g"), encode_json(decode_yaml(kDayTwoGraph).value()));
  run();
  EXPECT_EQ(field(deployment_path("g-a"), "metadata.generation"), generation);
  EXPECT_EQ(field(graph_path("g"), "spec.components[0].replicas"), "3");
  scale("g-a", 1);
  EXPECT_EQ(field(deployment_path("g-a"), "spec.replicas"), "1");
}

TEST_F(DayTwoTest, BudgetsFollowTheAnnotationAndReplaceNoPod) {
  const auto budget = [](const char* name) {
    return path_of("policy/v1", "poddisruptionbudgets", name);
  };
  annotate({{"dynamod.dev/disruption-budget", "1"}});
  EXPECT_EQ(field(budget("g-a"), "spec.maxUnavailable"), "1");
  for (const char* name : {"g-a", "g-b", "g-gateway"}) {
    const json::object made = get(budget(name));
    const json::object deployment = get(deployment_path(name));
    ASSERT_EQ(object_at(made, "spec.selector.matchLabels").size(), 2U);
    for (const auto& label : object_at(made, "spec.selector.matchLabels"))
      EXPECT_EQ(object_at(deployment, "spec.template.metadata.labels").at(label.key()),
                label.value());
  }
  annotate({{"dynamod.dev/disruption-budget", "25%"}});
  EXPECT_EQ(field(budget("g-gateway"), "spec.maxUnavailable"), R"("25%")");
  annotate({{"dynamod.dev/disruption-budget", "-1"}});
  EXPECT_THAT(field(graph_path("g"), "status.conditions"), HasSubstr("may be unavailable"));
  stop();
  annotate({{"dynamod.dev/disruption-budget", nullptr}});
  start({.agent_image = "dynamod:1"});
  run();
  for (const char* name : {"g-a", "g-b", "g-gateway"}) {
    EXPECT_FALSE(exists(budget(name))) << name;
    EXPECT_EQ(field(deployment_path(name), "metadata.generation"), "1") << name;
  }
}

TEST_F(DayTwoTest, TheGatewayInheritsFromItsGraphAndCanBeScheduled) {
  EXPECT_EQ(of_gateway("metadata.labels.team"), R"("search")");
  EXPECT_EQ(of_gateway("metadata.annotations.mesh"), R"("on")");
  EXPECT_EQ(of_gateway("spec.tolerations[1].key"), R"("gpu")");
  EXPECT_EQ(of_gateway("spec.tolerations[2]"), "absent");
  patch(graph_path("g"), R"({"spec":{"labels":{"team":"ads"}}})");
  run();
  EXPECT_EQ(of_gateway("metadata.labels.team"), R"("ads")");

  annotate({{"dynamod.dev/gateway-scheduling",
             R"({"nodeSelector":{"pool":"cpu"},"tolerations":[],"topologySpreadConstraints":[)"
             R"({"maxSkew":1,"topologyKey":"zone","whenUnsatisfiable":"DoNotSchedule"}]})"}});
  EXPECT_EQ(of_gateway("spec.nodeSelector.pool"), R"("cpu")");
  EXPECT_EQ(of_gateway("spec.tolerations[0]"), "absent");
  EXPECT_THAT(of_gateway("spec.topologySpreadConstraints[0].labelSelector"),
              HasSubstr("g-gateway"));
  for (const char* bad : {"[]", R"({"hostNetwork":true})", R"({"tolerations":{}})"}) {
    annotate({{"dynamod.dev/gateway-scheduling", bad}});
    EXPECT_THAT(field(graph_path("g"), "status.conditions"), HasSubstr("fields nodeSelector"))
        << bad;
  }
}

TEST_F(DayTwoTest, PodsFromTheBackupOfAnotherNamespaceAreRenderedAgain) {
  stop();
  for (const char* name : {"g-a", "g-gateway"}) {
    std::string pods(
        text_in(object_at(get(deployment_path(name)), "metadata.annotations"), kTemplate));
    for (std::size_t at = pods.find("default"); at != std::string::npos; at = pods.find("default"))
      pods.replace(at, std::string_view("default").size(), "elsewhere");
    rewrite_annotation(deployment_path(name), kTemplate, pods);
    patch(deployment_path(name), R"({"metadata":{"ownerReferences":null}})");
  }
  start({.agent_image = "dynamod:1"});
  run();
  for (const char* name : {"g-a", "g-gateway"})
    EXPECT_FALSE(encode_json(get(deployment_path(name))).contains("elsewhere")) << name;
}

TEST_F(DayTwoTest, RestoredComponentsAndAdaptersGetTheirOwnerBack) {
  scale("g-a", 3);
  stop();
  const std::string adapter =
      path_of("nvidia.com/v1beta1", "dynamographdeploymentscalingadapters", "g-a");
  patch(adapter, R"({"metadata":{"ownerReferences":null}})");
  json::object hashed = get(component_path("g-b"));
  json::object& metadata = make_object(hashed, "metadata");
  metadata = {{"name", "g-b-0a1b2c3d"},
              {"labels", metadata["labels"]},
              {"annotations", metadata["annotations"]}};
  ask("DELETE", component_path("g-b"));
  ask("POST", component_path(""), encode_json(hashed));
  start({.agent_image = "dynamod:1"});
  run();
  EXPECT_FALSE(exists(component_path("g-b")));
  for (const std::string& path : {adapter, component_path("g-b-0a1b2c3d")})
    EXPECT_EQ(field(path, "metadata.ownerReferences[0].name"), R"("g")") << path;
  EXPECT_EQ(field(adapter, "spec.replicas"), "3");
}

TEST(StuckUpdateRemedy, IsGivenOnlyIfAnOldPodCouldMakeRoom) {
  const auto pending = std::make_shared<kube::Pod>();
  pending->status.conditions = {{.type = "PodScheduled", .status = kube::ConditionStatus::kFalse}};
  pending->status.conditions[0].message = "1 Insufficient nvidia.com/gpu";
  const auto remedy = [&](int replicas, int updated, int ready, bool is_pending) {
    const Child workload{
        .spec = json::object{{"replicas", 2}},
        .status = json::object{
            {"replicas", replicas}, {"updatedReplicas", updated}, {"readyReplicas", ready}}};
    return stuck_update_remedy(workload, {is_pending ? pending : std::make_shared<kube::Pod>()});
  };
  EXPECT_THAT(remedy(3, 1, 2, true), HasSubstr("rolling-update-max-unavailable: \"1\""));
  EXPECT_EQ(remedy(3, 1, 2, false), "") << "it is starting";
  EXPECT_EQ(remedy(2, 2, 1, true), "") << "no update";
  EXPECT_EQ(remedy(3, 2, 1, true), "") << "an old pod has stopped already";
  pending->status.conditions[0].message = "1 node(s) didn't match Pod's node affinity/selector";
  EXPECT_EQ(remedy(3, 1, 2, true), "");
}

}  // namespace
}  // namespace dynamod::controllers::graph
