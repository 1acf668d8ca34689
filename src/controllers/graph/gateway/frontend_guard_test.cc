#include "controllers/graph/gateway/frontend_guard.h"

#include <gmock/gmock.h>

#include "controllers/graph/generations/graph_fixture.h"
#include "controllers/graph/operator_fixture.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {
namespace {

class FrontendGuardTest : public GraphOperatorTest {
 protected:
  static constexpr const char* kOpen = R"(dynamod.dev/gateway: "true")";
  static constexpr const char* kWithKeys =
      R"(dynamod.dev/gateway: "true", dynamod.dev/gateway-api-keys-secret: keys)";

  FrontendGuardTest() {
    install_kinds();
    start_operator();
  }

  void start_operator() {
    start({.ingress = {.class_name = "nginx"},
           .frontend_callers = {"system", decode_json(R"([{"podSelector":{}}])")->get_array()},
           .agent_image = "dynamod:1"});
    run();
  }

  void store(const std::string& annotations, const std::string& flags = "") {
    apply(
        TwoRoles{.annotations = annotations, .decode_flags = flags, .takes_adapters = true}.yaml());
    run();
  }

  std::string backend() {
    return string_at(get(path_of("networking.k8s.io/v1", "ingresses", "g-frontend")),
                     "spec.rules[0].http.paths[0].backend.service.name");
  }

  // Returns the names of the Deployments whose pods have all the labels of `selector`.
  std::string selected_by(const json::object& selector) {
    std::string names;
    for (const char* name : {"g-frontend", "g-prefill", "g-decode", "g-gateway"}) {
      const json::object labels =
          object_at(get(deployment_path(name)), "spec.template.metadata.labels");
      const auto has = [&](const auto& label) {
        return text_in(labels, label.key()) == label.value().as_string();
      };
      if (std::ranges::all_of(object_at(selector, "podSelector.matchLabels"), has))
        names += std::string(name) + " ";
    }
    return names;
  }

  const std::string policy_ = path_of("networking.k8s.io/v1", "networkpolicies", "g-frontend");
};

TEST_F(FrontendGuardTest, KeysCloseTheFrontendAndTheirRemovalOpensIt) {
  store(kOpen);
  EXPECT_EQ(backend(), "g-frontend");
  EXPECT_FALSE(exists(policy_));
  const json::value pods = object_at(get(deployment_path("g-frontend")), "spec.template");

  for (const char* keys :
       {kWithKeys,
        R"(dynamod.dev/gateway: "true", dynamod.dev/gateway-args: --api-keys-file=/k)"}) {
    store(keys);
    EXPECT_EQ(backend(), "g-gateway");
    const json::object spec = object_in(get(policy_), "spec");
    EXPECT_EQ(selected_by(spec), "g-frontend ");
    const json::array& peers = array_in(fields_of(array_in(spec, "ingress").at(0)), "from");
    ASSERT_EQ(peers.size(), 3U);
    EXPECT_EQ(encode_json(peers[0]), R"({"podSelector":{}})");
    EXPECT_EQ(selected_by(fields_of(peers[1])), "g-frontend g-prefill g-decode g-gateway ");
    EXPECT_EQ(text_in(object_at(fields_of(peers[2]), "namespaceSelector.matchLabels"),
                      "kubernetes.io/metadata.name"),
              "system");

    store(kOpen);
    EXPECT_EQ(backend(), "g-frontend");
    EXPECT_FALSE(exists(policy_));
  }
  EXPECT_EQ(object_at(get(deployment_path("g-frontend")), "spec.template"), pods);
}

TEST_F(FrontendGuardTest, AFrontendThatMayUseOtherGraphsAdmitsTheirWorkers) {
  store(kWithKeys, "--namespace shared");
  EXPECT_THAT(encode_json(get(policy_)), ::testing::HasSubstr(R"(["worker","prefill","decode"])"));
}

TEST_F(FrontendGuardTest, AMisspeltAnnotationNeitherStartsNorOpensAGateway) {
  constexpr const char* kMisspelt =
      R"(dynamod.dev/gateway: "true", dynamod.dev/gateway-api-key-secret: keys)";
  store(kMisspelt);
  EXPECT_FALSE(exists(deployment_path("g-gateway")));
  EXPECT_THAT(encode_json(object_in(get(graph_path("g")), "status")),
              ::testing::HasSubstr("gateway-api-key-secret"));
  store(kWithKeys);
  const json::value with_keys = object_in(get(deployment_path("g-gateway")), "spec");
  store(kMisspelt);
  EXPECT_EQ(object_in(get(deployment_path("g-gateway")), "spec"), with_keys);
  EXPECT_TRUE(exists(policy_));
}

TEST_F(FrontendGuardTest, ADeletedPolicyReturns) {
  store(kWithKeys);
  serve_pods();
  run();
  ask("DELETE", policy_);
  run();
  EXPECT_TRUE(exists(policy_));
}

TEST_F(FrontendGuardTest, AGraphThatRunsUnguardedIsClosedAtItsNextEditButNotByScaling) {
  store(kWithKeys);
  stop();
  ask("DELETE", policy_);
  patch(component_path("g-frontend"),
        R"({"metadata":{"annotations":{"dynamod.dev/behind-gateway":null}}})");
  start_operator();
  apply(TwoRoles{.annotations = kWithKeys, .replicas = 3, .takes_adapters = true}.yaml());
  run();
  EXPECT_EQ(backend(), "g-frontend");
  EXPECT_FALSE(exists(policy_));

  store(kWithKeys, "--x");
  EXPECT_EQ(backend(), "g-gateway");
  EXPECT_TRUE(exists(policy_));
}

}  // namespace
}  // namespace dynamod::controllers::graph
