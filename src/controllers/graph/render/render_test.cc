// Whole graphs into all of their objects, compared with files.
#include <algorithm>

#include <gtest/gtest.h>

#include "controllers/graph/render/env.h"
#include "controllers/graph/render/render_component.h"
#include "controllers/graph/render/render_fixture.h"
#include "kube/decode.h"
#include "testing/golden.h"
#include "testing/short_yaml.h"

namespace dynamod::controllers::graph {
namespace {

std::string manifest_text(const kinds::DynamoGraphDeployment& graph) {
  std::string text;
  for (const RenderedComponent& component : render_graph(graph, {}).components) {
    for (const Addition& addition : component.additions)
      text += "# " + addition.reason + ": " + addition.message + "\n";
  }
  for (const Wanted& wanted : objects_of_new_graph(graph))
    text += "---\n" + testing::short_yaml(wanted.object);
  return text;
}

class Golden : public ::testing::TestWithParam<std::string> {};

TEST_P(Golden, IsRenderedAsCommitted) {
  EXPECT_EQ(testing::differs_from_committed("testdata/" + GetParam() + ".objects.yaml",
                                            manifest_text(graph_of(GetParam() + ".yaml"))),
            "");
}

INSTANTIATE_TEST_SUITE_P(Graphs, Golden,
                         ::testing::Values("lora", "disagg", "mocker", "page", "planner", "agent",
                                           "gateway", "gateway_dynamo", "picker", "weights"));

class StockManifest : public ::testing::TestWithParam<const char*> {};

TEST_P(StockManifest, IsRenderedAsCommittedInBothVersions) {
  const std::string folder = std::string("stock/") + GetParam() + "/";
  const auto graph = graph_of(folder + "v1beta1.yaml");
  EXPECT_EQ(
      testing::differs_from_committed("testdata/" + folder + "objects.yaml", manifest_text(graph)),
      "");
  const std::vector<Wanted> objects = all_objects(graph);
  const std::vector<Wanted> of_old_version = all_objects(graph_of(folder + "v1alpha1.yaml"));
  ASSERT_EQ(objects.size(), of_old_version.size());
  for (std::size_t i = 0; i < objects.size(); ++i) {
    EXPECT_TRUE(equal_json(objects[i].object, of_old_version[i].object))
        << testing::short_yaml(objects[i].object) << testing::short_yaml(of_old_version[i].object);
  }
}

INSTANTIATE_TEST_SUITE_P(Graphs, StockManifest, ::testing::ValuesIn(kStockManifests),
                         [](const auto& manifest) {
                           std::string name = manifest.param;
                           std::ranges::replace(name, '-', '_');
                           return name;
                         });

// "<object>: <host> <class> <secret>" of each.
std::vector<std::string> ingresses_of(const std::string& graph, const FrontendIngress& usual) {
  std::vector<std::string> ingresses;
  for (const RenderedComponent& component : render_graph(graph_of(graph), {}).components) {
    const auto deployment =
        kube::from_json<kinds::DynamoComponentDeployment>(component.object.object);
    for (const Wanted& wanted : *render_component(*deployment, {.ingress = usual})) {
      if (wanted.type != kIngresses) continue;
      const json::value object = wanted.object;
      ingresses.push_back(wanted.key().name + ": " + string_at(object, "spec.rules[0].host") + " " +
                          string_at(object, "spec.ingressClassName") + " " +
                          string_at(object, "spec.tls[0].secretName"));
    }
  }
  return ingresses;
}

TEST(DisableLoraAllocation, KeepsTheUsersChoiceAndFrontendsWithoutLora) {
  const json::value enabled = json::object{{"name", "DYN_LORA_ENABLED"}, {"value", "true"}};
  const json::value chosen = json::object{{"name", "DYN_LORA_ALLOCATION_ENABLED"}, {"value", "1"}};
  const std::vector<std::pair<json::array, std::string>> rows = {
      {json::array(), "unset"}, {json::array(1, enabled), "false"}, {{chosen, enabled}, "1"}};
  for (auto [env, expected] : rows) {
    disable_lora_allocation(env);
    EXPECT_EQ(literal_env(env, "DYN_LORA_ALLOCATION_ENABLED").value_or("unset"), expected);
    EXPECT_LE(env.size(), 2U);
  }
}

TEST(RenderComponent, GivesFrontendsTheIngressOfTheInstallation) {
  const FrontendIngress usual{"nginx", "example.com", "wildcard"};
  const auto expected = [](const char* text) { return std::vector<std::string>{text}; };
  EXPECT_EQ(ingresses_of("page.yaml", usual),
            expected("my-deployment-frontend: my-deployment.example.com nginx wildcard"));
  EXPECT_EQ(ingresses_of("page.yaml", {}), std::vector<std::string>());
  EXPECT_EQ(ingresses_of("planner.yaml", usual),
            expected("planned-frontend: chat.local nginx chat-tls"));
}

}  // namespace
}  // namespace dynamod::controllers::graph
