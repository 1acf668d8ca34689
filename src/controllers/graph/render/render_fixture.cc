// Reading, converting, and rendering in two steps as the controllers do.
#include "controllers/graph/render/render_fixture.h"

#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/files.h"
#include "controllers/graph/apply/ownership.h"
#include "controllers/graph/gateway/render_gateway.h"
#include "controllers/graph/generations/generation_plan.h"
#include "controllers/graph/render/accounts.h"
#include "controllers/graph/render/render_component.h"
#include "kinds/conversion/conversion.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {

kinds::DynamoGraphDeployment graph_of(const std::string& path) {
  const auto text = make_real_files()->read("testdata/" + path);
  EXPECT_TRUE(text) << text.error().message;
  const auto document = decode_yaml(text.value_or(""));
  EXPECT_TRUE(document) << document.error().message;
  json::object object = document->as_object();
  make_object(object, "metadata").emplace("namespace", "demo");
  const auto converted = kinds::convert_graph_object(object, "nvidia.com/v1beta1");
  EXPECT_TRUE(converted) << converted.error().message;
  auto graph = kube::from_json<kinds::DynamoGraphDeployment>(object);
  EXPECT_TRUE(graph) << graph.error().message;
  graph->metadata.uid = "graph-uid";
  return *std::move(graph);
}

std::vector<Wanted> all_objects(const kinds::DynamoGraphDeployment& graph,
                                const Generation& generation) {
  RenderedGraph rendered = render_graph(
      graph, {.planners = {owner_of(graph, OwnerRole::kSharer)}, .generation = generation});
  std::vector<Wanted> objects = std::move(rendered.first);
  for (const RenderedComponent& component : rendered.components) {
    objects.push_back(component.object);
    const auto deployment =
        kube::from_json<kinds::DynamoComponentDeployment>(component.object.object);
    const auto made = render_component(
        *deployment, {.agent_image = "dynamod:0.1.0", .agent_auth = {"ops/dynamo-operator"}});
    EXPECT_TRUE(made) << made.error().message;
    if (made) objects.insert(objects.end(), made->begin(), made->end());
  }
  objects.insert(objects.end(), rendered.adapters.begin(), rendered.adapters.end());
  EXPECT_TRUE(rendered.gateway) << rendered.gateway.error().message;
  if (const auto plan = rendered.gateway.value_or(std::nullopt)) {
    std::ranges::move(render_gateway(*plan, {.agent_image = "dynamod:0.1.0"}),
                      std::back_inserter(objects));
    std::ranges::move(gateway_account(plan->key, {plan->args.creates_models(), plan->watches_idling}),
                      std::back_inserter(objects));
  }
  return objects;
}

std::vector<Wanted> objects_of_new_graph(const kinds::DynamoGraphDeployment& graph) {
  ObservedGraph absent{.components = inherited_components(graph)};
  absent.states.resize(absent.components.size());
  return all_objects(graph, plan_generation(graph, absent, {}, {}).generation);
}

}  // namespace dynamod::controllers::graph
