// Objects of the graph kinds through JSON and back, also such as others left in the store.
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/graph_scaling_adapter.h"
#include "kinds/graph/graph_worker_metadata.h"
#include "kinds/graph/pod_template.h"
#include "kube/decode.h"
#include "kube/encode.h"

namespace dynamod::kinds {

namespace {

constexpr std::string_view kGraph =
    R"({"apiVersion":"nvidia.com/v1beta1","kind":"DynamoGraphDeployment",)"
    R"("metadata":{"name":"lora","namespace":"demo"},)"
    R"("spec":{"components":[{"name":"Frontend","type":"frontend","replicas":0},)"
    R"({"name":"VllmWorker","type":"worker",)"
    R"("podTemplate":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"main","image":"x:1.3.0"}]}},)"
    R"("replicas":2,"sharedMemorySize":"1Gi","modelRef":{"name":"Qwen/Qwen3-0.6B"},"scalingAdapter":{}}],)"
    R"("env":[{"name":"HF_HOME","value":"/cache"}],"backendFramework":"vllm",)"
    R"("restart":{"id":"1","strategy":{"type":"Parallel"}}},)"
    R"("status":{"observedGeneration":2,"state":"pending",)"
    R"("components":{"Frontend":{"componentKind":"Deployment","replicas":1,"updatedReplicas":0}}}})";

TEST(DynamoGraphDeployment, IsWrittenAsItIsRead) {
  const auto graph = kube::from_json<DynamoGraphDeployment>(decode_json(kGraph).value());
  ASSERT_TRUE(graph) << graph.error().message;
  EXPECT_EQ(encode_json(kube::to_json(*graph)), kGraph);
  const Component& worker = graph->spec.components.at(1);
  EXPECT_EQ(text_in(main_container(worker.pod_template), "image"), "x:1.3.0");
  EXPECT_EQ(template_labels(worker.pod_template), (kube::Labels{{"a", "b"}}));
  EXPECT_TRUE(template_annotations(worker.pod_template).empty());
  EXPECT_TRUE(worker.scaling_adapter.has_value());
}

TEST(DynamoComponentDeployment, HoldsOneComponent) {
  constexpr std::string_view kComponentText =
      R"({"apiVersion":"nvidia.com/v1beta1","kind":"DynamoComponentDeployment",)"
      R"("metadata":{"name":"x"},"spec":{"backendFramework":"vllm","name":"x","type":"worker"}})";
  const auto component =
      kube::from_json<DynamoComponentDeployment>(decode_json(kComponentText).value());
  ASSERT_TRUE(component) << component.error().message;
  EXPECT_EQ(component->spec.type, kWorker);
  EXPECT_EQ(encode_json(kube::to_json(*component)), kComponentText);
}

TEST(DynamoGraphDeploymentScalingAdapter, AlwaysWritesTheReplicas) {
  const DynamoGraphDeploymentScalingAdapter adapter{
      .spec = {.dgd_ref = {.name = "g", .component_name = "W"}}};
  EXPECT_EQ(encode_json(kube::to_json(adapter.spec)),
            R"({"replicas":0,"dgdRef":{"name":"g","componentName":"W"}})");
}

TEST(PodTemplate, ReadsWhatIsAbsentAsEmpty) {
  for (const std::string_view text :
       {"null", "{}", R"({"spec":null})", R"({"spec":{"containers":[1,{}]}})"}) {
    const json::value pod_template = decode_json(text).value();
    EXPECT_TRUE(main_container(pod_template).empty()) << text;
    EXPECT_EQ(find_container(pod_template, "x"), nullptr) << text;
    EXPECT_TRUE(template_labels(pod_template).empty()) << text;
  }
}

}  // namespace

}  // namespace dynamod::kinds
