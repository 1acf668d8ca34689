// A graph's gateway from its annotation to its removal, against the embedded API server.
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/operator_fixture.h"

namespace dynamod::controllers::graph {
namespace {

constexpr const char* kGatewayGraph = R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {name: g, namespace: default, annotations: {dynamod.dev/gateway: "true"}}
spec:
  components:
  - name: Worker
    type: worker
    modelRef: {name: m}
    podTemplate: {spec: {containers: [{name: main, image: vllm/vllm-openai, args: [m]}]}}
)";

class GatewayApplierTest : public GraphOperatorTest {
 protected:
  OperatorLife& start_with_graph() {
    install_kinds();
    OperatorLife& life = start({.agent_image = "dynamod:1"});
    apply(kGatewayGraph);
    run();
    return life;
  }

  void annotate(const std::string& annotations) {
    patch(graph_path("g"), R"({"metadata":{"annotations":{)" + annotations + "}}}");
    run();
  }

  // "<status>: <message>", or "absent".
  std::string condition(std::string_view type) {
    const json::object graph = get(graph_path("g"));
    for (const json::value& entry : array_at(graph, "status.conditions")) {
      if (string_at(entry, "type") == type)
        return string_at(entry, "status") + ": " + string_at(entry, "message");
    }
    return "absent";
  }

  std::string image_of_gateway() {
    return string_at(get(deployment_path("g-gateway")), "spec.template.spec.containers[0].image");
  }
};

TEST_F(GatewayApplierTest, TheGraphIsReadyOnlyWithItsGateway) {
  const OperatorLife& life = start_with_graph();
  EXPECT_THAT(objects(),
              ::testing::IsSupersetOf({"deployments/g-gateway", "services/g-gateway",
                                       "serviceaccounts/g-gateway", "roles/g-gateway-role",
                                       "rolebindings/g-gateway-binding"}));
  EXPECT_EQ(condition("GatewayReady"), "False: Deployment is not ready");
  serve_pods();
  EXPECT_EQ(condition("GatewayReady"), "True: The gateway is at the Service g-gateway");
  EXPECT_EQ(condition("Ready"), "True: All resources are ready");
  const std::size_t writes = life.writes.count();
  patch(graph_path("g"), R"({"metadata":{"labels":{"touched":"yes"}}})");
  run(std::chrono::minutes(2));
  EXPECT_EQ(life.writes.count(), writes);

  patch(deployment_path("g-gateway") + "/status",
        R"({"status":{"availableReplicas":0,"readyReplicas":0}})");
  run();
  EXPECT_EQ(condition("Ready"), "False: Resources not ready: g-gateway: Deployment is not ready");
}

TEST_F(GatewayApplierTest, RemovingTheAnnotationRemovesIt) {
  start_with_graph();
  const std::string role = path_of("rbac.authorization.k8s.io/v1", "roles", "g-gateway-role");
  ask("DELETE", role);
  run();
  // It is restored, and the garbage collector will delete it with the Deployment.
  EXPECT_EQ(string_at(get(role), "metadata.ownerReferences[0].uid"),
            string_at(get(deployment_path("g-gateway")), "metadata.uid"));
  annotate(R"("dynamod.dev/gateway":null)");
  EXPECT_FALSE(exists(deployment_path("g-gateway")));
  EXPECT_FALSE(exists(path_of("v1", "services", "g-gateway")));
  EXPECT_EQ(condition("GatewayReady"), "absent");
}

TEST_F(GatewayApplierTest, AnotherVersionReplacesNoPodUntilARestart) {
  start_with_graph();
  start({.agent_image = "dynamod:2"});
  annotate(R"("dynamod.dev/gateway-replicas":"3")");
  EXPECT_EQ(integer_in(object_in(get(deployment_path("g-gateway")), "spec"), "replicas"), 3);
  EXPECT_EQ(image_of_gateway(), "dynamod:1");
  EXPECT_EQ(integer_in(object_in(get(deployment_path("g-worker")), "metadata"), "generation"), 1);
  patch(graph_path("g"), R"({"spec":{"restart":{"id":"1"}}})");
  run();
  EXPECT_EQ(image_of_gateway(), "dynamod:2");
}

TEST_F(GatewayApplierTest, AgentsRequireTokensFromTheRestartAfterTheOperatorHasAnAccount) {
  const auto worker_pods = [this] {
    return encode_json(object_at(get(deployment_path("g-worker")), "spec.template"));
  };
  start_with_graph();
  EXPECT_THAT(events(), ::testing::Contains(::testing::HasSubstr("AgentAuthUnavailable")));
  const std::string before = worker_pods();
  EXPECT_FALSE(before.contains("DYNAMOD_AGENT_AUTH"));
  start({.agent_image = "dynamod:1", .agent_auth = {"ops/operator"}});
  run();
  EXPECT_EQ(worker_pods(), before);
  patch(graph_path("g"), R"({"spec":{"restart":{"id":"1"}}})");
  run();
  EXPECT_TRUE(worker_pods().contains("ops/operator"));
}

TEST_F(GatewayApplierTest, OnlyANewUseOfPublishingRequiresALastingCache) {
  const auto requires_lasting_cache = [this](const std::string& args) {
    annotate(R"("dynamod.dev/gateway-args":")" + args + "\"");
    const std::string pods =
        encode_json(object_at(get(deployment_path("g-gateway")), "spec.template"));
    EXPECT_THAT(pods, ::testing::HasSubstr(args));
    return pods.contains("DYNAMOD_REQUIRE_LASTING_CACHE");
  };
  start_with_graph();
  EXPECT_TRUE(requires_lasting_cache("--publish-from=/a"));
  EXPECT_TRUE(requires_lasting_cache("--publish-from=/b"));

  // Release 0.5.0 rendered no such variable.
  const std::string earlier =
      R"({"spec":{"containers":[{"name":"gateway","image":"dynamod:0","args":["--publish-from=/b"]}]}})";
  const json::object annotations{{kTemplate, earlier}};
  patch(deployment_path("g-gateway"),
        encode_json(json::object{{"metadata", json::object{{"annotations", annotations}}},
                                 {"spec", json::object{{"template", *decode_json(earlier)}}}}));
  EXPECT_FALSE(requires_lasting_cache("--publish-from=/c"));
  EXPECT_FALSE(requires_lasting_cache("--publish-from=/d"));
  EXPECT_FALSE(requires_lasting_cache("--access-log"));
  EXPECT_TRUE(requires_lasting_cache("--publish-from=/d"));
}

TEST_F(GatewayApplierTest, LeavesTheReplicasToAnAutoscaler) {
  start_with_graph();
  patch(deployment_path("g-gateway"), R"({"spec":{"replicas":5}})");
  annotate(R"("dynamod.dev/gateway-tls-secret":"tls")");
  EXPECT_EQ(integer_in(object_in(get(deployment_path("g-gateway")), "spec"), "replicas"), 5);
  EXPECT_THAT(condition("GatewayReady"), ::testing::EndsWith("tls.key in the Secret tls"));
}

TEST_F(GatewayApplierTest, AnInvalidAnnotationChangesNothing) {
  start_with_graph();
  annotate(R"("dynamod.dev/gateway":"True")");
  EXPECT_THAT(condition("Ready"), ::testing::HasSubstr(R"(must be "true" or "false")"));
  EXPECT_TRUE(exists(deployment_path("g-gateway")));
  EXPECT_EQ(integer_in(object_in(get(deployment_path("g-worker")), "metadata"), "generation"), 1);
}

TEST_F(GatewayApplierTest, NeverTouchesAServiceOfAnotherOwner) {
  const auto created = ask("POST", path_of("v1", "services"),
                           R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"g-gateway"},
                               "spec":{"ports":[{"port":80}]}})");
  ASSERT_EQ(created.status, 201) << created.text;
  start_with_graph();
  serve_pods();
  EXPECT_THAT(condition("OwnershipConflict"), ::testing::StartsWith("True: Service g-gateway"));
  EXPECT_THAT(condition("GatewayReady"), ::testing::StartsWith("False"));
  annotate(R"("dynamod.dev/gateway":"false")");
  EXPECT_TRUE(exists(path_of("v1", "services", "g-gateway")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
