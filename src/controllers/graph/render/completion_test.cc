// Specs that Kubernetes would refuse as they are written, and how rendering completes them.
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/operator_fixture.h"
#include "controllers/graph/render/render_fixture.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {
namespace {

struct CompletionCase {
  const char* component;  // fields besides the name and podTemplate
  const char* main;       // fields besides the name and the image
  const char* kind;
  const char* path;
  const char* expected;
};

constexpr CompletionCase kCompletionCases[] = {
    {"type: default,", "", "DynamoComponentDeployment", "spec.type", "absent"},
    {"type: default,", "", "Deployment", "spec.template.spec.containers[0].env[4]",
     "{name: DYN_COMPONENT, value: default}"},
    {"type: main,", "", "Service", "spec.ports[1]",
     "{name: port-8000, port: 8000, protocol: TCP, targetPort: 8000}"},
    {"", "ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}],", "Service",
     "spec.ports[1]", "{name: udp-53, port: 53, protocol: UDP, targetPort: 53}"},
    {"type: worker,", "env: [{name: DYN_SYSTEM_PORT, value: '19090'}],", "Deployment",
     "spec.template.spec.containers[0].ports",
     "[{name: system, containerPort: 19090, protocol: TCP}]"},
    {"", "resources: {requests: {cpu: '1', nvidia.com/gpu: '2'}},", "Deployment",
     "spec.template.spec.containers[0].resources.limits", "{nvidia.com/gpu: '2'}"},
    {"type: worker,", "startupProbe: {failureThreshold: 9},", "Deployment",
     "spec.template.spec.containers[0].startupProbe",
     "{failureThreshold: 9, httpGet: {path: /live, port: system, scheme: HTTP}}"},
    {"sharedMemorySize: 0,", "volumeMounts: [{name: a, mountPath: /a}, {name: a, mountPath: /a}],",
     "Deployment", "spec.template.spec.containers[0].volumeMounts", "[{name: a, mountPath: /a}]"},
    {"sharedMemorySize: 0,", "volumeMounts: [{name: a.b, mountPath: /a}],", "Deployment",
     "spec.template.spec.volumes",
     "[{name: a-b-2e7336dc, persistentVolumeClaim: {claimName: a.b}}]"},
    {"type: worker,", "command: [vllm, serve, m],", "Deployment",
     "spec.template.spec.enableServiceLinks", "false"},
    {"type: worker,", "command: [vllm, serve, m, $(STORE_SERVICE_HOST)],", "Deployment",
     "spec.template.spec.enableServiceLinks", "absent"},
    {"type: worker,", "command: [other],", "Deployment", "spec.template.spec.enableServiceLinks",
     "absent"},
};

TEST(Completion, MakesTheClearIntentValid) {
  for (const CompletionCase& c : kCompletionCases) {
    const std::string text = std::string("{metadata: {name: g, namespace: demo}, ") +
                             "spec: {components: [{name: W, " + c.component +
                             " podTemplate: {spec: {containers: [{name: main, " + c.main +
                             " image: x}]}}}]}}";
    const auto objects = all_objects(
        kube::from_json<kinds::DynamoGraphDeployment>(decode_yaml(text).value()).value());
    const auto object =
        std::ranges::find(objects, c.kind, [](const Wanted& wanted) { return wanted.type.kind; });
    ASSERT_NE(object, objects.end()) << text;
    const json::value whole = object->object;
    const json::value* found = find_json(whole, c.path);
    const json::value actual = found == nullptr ? json::value("absent") : *found;
    EXPECT_TRUE(equal_json(actual, decode_yaml(c.expected).value())) << text << ": " << actual;
  }
}

TEST_F(GraphOperatorTest, ReplacesAServiceThatLosesItsLastPort) {
  install_kinds();
  start();
  for (const std::string ports : {"[{containerPort: 80}]", "[]"}) {
    apply(R"({apiVersion: nvidia.com/v1beta1, kind: DynamoGraphDeployment,
      metadata: {name: g, namespace: default},
      spec: {components: [{name: W, podTemplate: {spec: {containers: [{name: main, image: x,
        ports: )" +
          ports + "}]}}}]}}");
    run();
    const json::object service = get(path_of("v1", "services", "g-w"));
    EXPECT_EQ(text_at(service, "spec.clusterIP") == "None", ports == "[]");
  }
  EXPECT_THAT(events(), ::testing::Not(::testing::Contains("ReconcileError g")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
