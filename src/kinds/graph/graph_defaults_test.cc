// What is added, and that nothing a user wrote is.
#include "kinds/graph/graph_defaults.h"

#include <gtest/gtest.h>

#include "base/document/yaml.h"
#include "base/text/hash.h"

namespace dynamod::kinds {

namespace {

json::object graph_of_version(const std::string& version, const std::string& spec,
                              const std::string& annotations = "{}") {
  return decode_yaml("{apiVersion: nvidia.com/" + version +
                     ", metadata: {name: g, annotations: " + annotations + "}, spec: " + spec + "}")
      .value()
      .as_object();
}

std::string spec_after(json::object object, const json::object* before = nullptr) {
  set_graph_defaults(object, before);
  return encode_json(object["spec"]);
}

TEST(GraphDefaults, GiveReplicasWhereThereAreNone) {
  EXPECT_EQ(
      spec_after(graph_of_version("v1beta1", "{components: [{name: a}, {name: b, replicas: 0}]}")),
      R"({"components":[{"name":"a","replicas":1},{"name":"b","replicas":0}]})");
  EXPECT_EQ(
      spec_after(graph_of_version("v1alpha1", "{services: {a: {}, b: {replicas: 2}, c: null}}")),
      R"({"services":{"a":{"replicas":1},"b":{"replicas":2},"c":null}})");
}

// The same manifest applied again must not undo, or be refused for, what an autoscaler did.
TEST(GraphDefaults, LeaveReplicasToTheScalingAdapter) {
  const json::object beta =
      graph_of_version("v1beta1", "{components: [{name: a, replicas: 7, scalingAdapter: {}}]}");
  EXPECT_EQ(spec_after(graph_of_version("v1beta1", "{components: [{name: a, scalingAdapter: {}}]}"),
                       &beta),
            R"({"components":[{"name":"a","scalingAdapter":{},"replicas":7}]})");
  const json::object alpha = graph_of_version(
      "v1alpha1", "{services: {a: {replicas: 7, scalingAdapter: {enabled: true}}}}");
  EXPECT_EQ(
      spec_after(graph_of_version("v1alpha1", "{services: {a: {scalingAdapter: {enabled: true}}}}"),
                 &alpha),
      R"({"services":{"a":{"scalingAdapter":{"enabled":true},"replicas":7}}})");
  EXPECT_EQ(spec_after(
                graph_of_version("v1alpha1", "{services: {a: {scalingAdapter: {enabled: false}}}}"),
                &alpha),
            R"({"services":{"a":{"scalingAdapter":{"enabled":false},"replicas":1}}})");
}

TEST(GraphDefaults, SayWhoMadeANewGraph) {
  json::object made =
      graph_of_version("v1beta1", "{}", R"({"nvidia.com/workload-provider": grove})");
  set_graph_defaults(made, nullptr);
  EXPECT_EQ(encode_json(*find_json(made, "metadata.annotations")),
            R"({"nvidia.com/workload-provider":"grove",)"
            R"("nvidia.com/dynamo-operator-origin-version":"1.5.0"})");
  const json::object old = graph_of_version("v1beta1", "{}");
  json::object changed = old;
  set_graph_defaults(changed, &old);
  EXPECT_EQ(changed, old);
}

TEST(ComponentDefaults, NameItAfterItsObject) {
  json::object component = graph_of_version("v1beta1", "{type: worker}");
  set_component_defaults(component, nullptr);
  EXPECT_EQ(encode_json(component["spec"]), R"({"type":"worker","name":"g"})");
  component = graph_of_version("v1beta1", "{name: Worker}");
  set_component_defaults(component, nullptr);
  EXPECT_EQ(encode_json(component["spec"]), R"({"name":"Worker"})");
}

TEST(GraphDefaults, AreAPatchForAWebhook) {
  kube::AdmissionRequest request;
  request.object = graph_of_version("v1beta1", "{components: [{name: a}]}", "{x: z}");
  const auto response = complete_graph_deployment(request);
  EXPECT_TRUE(response.allowed);
  EXPECT_EQ(encode_json(response.patch),
            R"([{"op":"add","path":"/metadata/annotations","value":{"x":"z",)"
            R"("nvidia.com/workload-provider":"component",)"
            R"("nvidia.com/dynamo-operator-origin-version":"1.5.0"}},)"
            R"({"op":"add","path":"/spec","value":{"components":[{"name":"a","replicas":1}]}}])");
  const std::string review = kube::encode_admission_review("1", response);
  EXPECT_NE(review.find(encode_base64(encode_json(response.patch))), std::string::npos);
  request.old_object = request.object;
  request.object = graph_of_version("v1beta1", "{components: [{name: a, replicas: 1}]}", "{x: z}");
  EXPECT_TRUE(complete_graph_deployment(request).patch.empty());
}

}  // namespace

}  // namespace dynamod::kinds
