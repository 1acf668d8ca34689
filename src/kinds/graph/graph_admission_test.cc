// Reviews of both versions, and what their users are told.
#include "kinds/graph/graph_admission.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/files.h"

namespace dynamod::kinds {

namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

kube::AdmissionRequest create(json::value object) {
  kube::AdmissionRequest request;
  request.operation = kube::Operation::kCreate;
  request.name = "g";
  request.object = std::move(object);
  return request;
}

json::value alpha(std::string_view spec) {
  return decode_yaml(fmt::format("{{apiVersion: nvidia.com/v1alpha1, kind: DynamoGraphDeployment, "
                                 "metadata: {{name: g}}, spec: {}}}",
                                 spec))
      .value();
}

std::vector<std::string> fields_of(const kube::AdmissionResponse& response) {
  std::vector<std::string> fields;
  for (const json::value& cause : array_at(response.status, "details.causes"))
    fields.push_back(string_at(cause, "field"));
  return fields;
}

TEST(GraphAdmission, RefusesAnUnknownAnnotationOnlyWhenItIsAdded) {
  const auto graph_with = [](const char* key, const char* on_pods = "a") {
    json::value graph = alpha(fmt::format(
        "{{services: {{W: {{componentType: worker, annotations: {{{}: v}}, extraPodSpec: "
        "{{mainContainer: {{image: i}}}}}}}}}}",
        on_pods));
    make_object(graph.as_object(), "metadata")["annotations"] = json::object{{key, "v"}};
    return graph;
  };
  const char* misspelt = "dynamod.dev/gateway-api-key-secret";
  kube::AdmissionRequest request = create(graph_with(misspelt));
  EXPECT_THAT(string_at(admit_graph_deployment(request).status, "message"),
              HasSubstr("did you mean dynamod.dev/gateway-api-keys-secret?"));
  EXPECT_FALSE(admit_graph_deployment(create(graph_with("a", misspelt))).allowed);
  request.operation = kube::Operation::kUpdate;
  request.old_object = graph_with("a");
  EXPECT_FALSE(admit_graph_deployment(request).allowed);
  request.old_object = request.object;
  EXPECT_TRUE(admit_graph_deployment(request).allowed);
  for (const char* key : {"dynamo.dev/gateway", "dynamod.dev/expected-digest", "dynamod.dev/probe"})
    EXPECT_TRUE(admit_graph_deployment(create(graph_with(key))).allowed) << key;
}

TEST(GraphAdmission, AcceptsTheManifestsOfTheReferences) {
  for (const std::string file : {"page", "v1alpha1", "v1beta1"}) {
    const auto objects = decode_yaml_stream(
        make_real_files()->read(fmt::format("testdata/graphs/{}.yaml", file)).value());
    for (const auto& object : *objects) {
      const std::string kind = string_at(object, "kind");
      const auto request = create(object);
      const auto response = kind == "DynamoGraphDeployment" ? admit_graph_deployment(request)
                            : kind == "DynamoComponentDeployment"
                                ? admit_component_deployment(request)
                                : kube::AdmissionResponse();
      EXPECT_TRUE(response.allowed) << encode_json(response.status);
    }
  }
}

TEST(GraphAdmission, HasNothingToSayOfThePagesExample) {
  const auto page = decode_yaml(make_real_files()->read("testdata/graphs/page.yaml").value());
  EXPECT_THAT(admit_graph_deployment(create(*page)).warnings, IsEmpty());
}

TEST(GraphAdmission, NamesTheFieldsOfTheVersionThatWasWritten) {
  const auto response = admit_graph_deployment(create(alpha(R"(
{services: {
  A: {componentType: worker},
  B: {componentType: worker, multinode: {nodeCount: 999}, sharedMemory: {size: -1},
      ingress: {enabled: true}, gpuMemoryService: {enabled: true},
      resources: {limits: {gpu: one}}, extraPodSpec: {mainContainer: {image: "x:1.0.0"}}}}}
)")));
  EXPECT_FALSE(response.allowed);
  EXPECT_THAT(
      fields_of(response),
      ElementsAre("spec.services[A].extraPodSpec.mainContainer",
                  "spec.services[B].gpuMemoryService", "spec.services[B].multinode.nodeCount",
                  "spec.services[B].resources.limits[nvidia.com/gpu]",
                  "spec.services[B].sharedMemory.size", "spec.services[B].ingress.host"));
  EXPECT_THAT(fields_of(admit_graph_deployment(create(alpha("{}")))), ElementsAre("spec.services"));
}

// What v1beta1 has no words for.
TEST(GraphAdmission, ChecksWhatOnlyTheOldVersionHas) {
  const auto response = admit_graph_deployment(create(alpha(R"(
{services: {
  A: {volumeMounts: [{name: v}], frontendSidecar: {image: "f:1.0.0"}, extraPodSpec: {
      containers: [{name: sidecar-frontend, image: "y:1"}], mainContainer: {image: "x:1.0.0"}}}}}
)")));
  EXPECT_THAT(fields_of(response), ElementsAre("spec.services[A].volumeMounts[0].mountPoint",
                                               "spec.services[A].frontendSidecar"));
  EXPECT_THAT(string_at(response.status, "message"),
              HasSubstr(R"(a container named "sidecar-frontend" already exists)"));
}

TEST(GraphAdmission, SaysWhichFieldsAreUnsupported) {
  const auto admit = [](std::string_view fields, std::string_view of_graph = "") {
    return admit_graph_deployment(create(alpha(
        fmt::format("{{{}services: {{A: {{{}, extraPodSpec: {{mainContainer: {{image: x}}}}}}}}}}",
                    of_graph, fields))));
  };
  EXPECT_THAT(fields_of(admit("componentType: lpx, lpx: {buildId: b}, roles: [{name: leader}], "
                              "extraPodSpecMergeStrategy: strategic, failover: {enabled: true}",
                              "scheduling: {}, ")),
              ElementsAre("spec.scheduling", "spec.services[A].componentType",
                          "spec.services[A].lpx", "spec.services[A].extraPodSpecMergeStrategy",
                          "spec.services[A].failover", "spec.services[A].roles"));
  const auto off = admit("extraPodSpecMergeStrategy: override, failover: {enabled: false}");
  EXPECT_TRUE(off.allowed);
  EXPECT_THAT(off.warnings, IsEmpty());
  EXPECT_THAT(
      admit("failover: {}, ingress: {enabled: true, host: h, useVirtualService: true}").warnings,
      ElementsAre(HasSubstr("failover: has no effect"), HasSubstr("creates no VirtualService")));
  EXPECT_THAT(admit("ingress: {enabled: true, host: h}").warnings,
              ElementsAre(HasSubstr("so no Ingress is created")));
}

TEST(GraphAdmission, LetsTheOperatorAndThePlannerScale) {
  const auto scaled = [](int replicas) {
    return alpha(
        fmt::format("{{services: {{A: {{replicas: {}, scalingAdapter: {{enabled: true}}, "
                    "extraPodSpec: {{mainContainer: {{image: \"x:1.0.0\"}}}}}}}}}}",
                    replicas));
  };
  kube::AdmissionRequest request = create(scaled(2));
  request.operation = kube::Operation::kUpdate;
  request.old_object = scaled(1);
  request.user_info.username = "jane";
  EXPECT_THAT(fields_of(admit_graph_deployment(request)), ElementsAre("spec.services[A].replicas"));
  for (const std::string name : {"dynamo-operator", "planner-serviceaccount"}) {
    request.user_info.username = "system:serviceaccount:ns:" + name;
    EXPECT_TRUE(admit_graph_deployment(request).allowed) << name;
  }
}

TEST(GraphAdmission, LooksAtSpecsOnly) {
  kube::AdmissionRequest request = create(alpha("{}"));
  request.sub_resource = "status";
  EXPECT_TRUE(admit_graph_deployment(request).allowed);
  request.sub_resource = "";
  request.operation = kube::Operation::kDelete;
  request.object = nullptr;
  EXPECT_TRUE(admit_graph_deployment(request).allowed);
}

TEST(GraphAdmission, RefusesWhatHasTheWrongType) {
  const auto object = alpha("{services: {A: {replicas: many}}}");
  EXPECT_THAT(fields_of(admit_graph_deployment(create(object))),
              Contains("spec.services[A].replicas"));
  EXPECT_FALSE(admit_graph_deployment(create(alpha("1"))).allowed);
  EXPECT_THAT(admit_component_deployment(create(alpha("{}"))).warnings, IsEmpty());
}

}  // namespace

}  // namespace dynamod::kinds
