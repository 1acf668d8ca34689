// Admission by dry runs, against the embedded API server.
#include "controllers/graph/admission/dry_run.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "controllers/graph/operator_fixture.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// `main` and `service` are further fields, each with a comma at its end.
json::value alpha_graph(std::string_view main, std::string_view service = "") {
  return decode_yaml(fmt::format("{{apiVersion: nvidia.com/v1alpha1, kind: DynamoGraphDeployment, "
                                 "metadata: {{name: g}}, spec: {{services: {{W: {{{} "
                                 "extraPodSpec: {{mainContainer: {{{} image: x}}}}}}}}}}}}",
                                 service, main))
      .value();
}

class DryRunTest : public GraphOperatorTest {
 protected:
  kube::AdmissionResponse admit(json::value object, json::value stored = nullptr) {
    const auto transport = net_.client("webhook");
    client::ClusterAccess access;
    access.server = {.scheme = "http", .host = "api", .port = 80, .target = "/"};
    access.credentials = client::fixed_token(std::string(apiserver::kAdminToken));
    client::KubeClient client(*transport, loop_, access);
    DryRunAdmission admission(loop_.executor(), loop_, client, {.agent_image = "dynamod"});
    auto response = loop_.await(admission.admit(
        {.ns = "default", .object = std::move(object), .old_object = std::move(stored)}));
    loop_.await(admission.stop());
    return std::move(response).value();
  }

  std::string refusal(json::value object, json::value stored = nullptr) {
    return string_at(admit(std::move(object), std::move(stored)).status, "message");
  }
};

constexpr std::string_view kTwoValues =
    "env: [{name: TOKEN, value: a, valueFrom: {secretKeyRef: {name: s, key: k}}}],";

TEST_F(DryRunTest, AllowsAValidGraphAndCreatesNothing) {
  install_kinds();
  const auto response = admit(alpha_graph("", "componentType: worker,"));
  EXPECT_TRUE(response.allowed);
  EXPECT_THAT(response.warnings, IsEmpty());
  EXPECT_THAT(objects(), IsEmpty());
}

TEST_F(DryRunTest, WarnsIfTheUsersSharedMemoryIsReplaced) {
  install_kinds();
  const auto warnings = [this](const char* service, const char* volume) {
    json::value graph = alpha_graph("volumeMounts: [{name: own, mountPath: /dev/shm}],", service);
    graph.at_pointer("/spec/services/W/extraPodSpec").as_object()["volumes"] =
        decode_yaml(fmt::format("[{{name: own, {}}}]", volume)).value();
    return admit(graph).warnings;
  };
  EXPECT_THAT(warnings("", "emptyDir: {medium: Memory, sizeLimit: 32Gi}"),
              ElementsAre(HasSubstr("the volume own at /dev/shm is replaced by 8Gi in memory")));
  EXPECT_THAT(warnings("", "emptyDir: {medium: Memory, sizeLimit: 8Gi}"), IsEmpty());
  EXPECT_THAT(warnings("sharedMemory: {disabled: true},", "hostPath: {path: /dev/shm}"), IsEmpty());
}

// `fields` are further fields of the worker, each with a comma at its end.
std::string worker_of_model(std::string_view model, std::string_view fields) {
  return fmt::format(
      "{{{} type: worker, podTemplate: {{spec: {{containers: [{{name: main, image: x, "
      "command: [python3, -m, dynamo.vllm, --model, {}]}}]}}}}}}",
      fields, model);
}

json::value beta_object(std::string_view kind, std::string_view spec, std::string_view weights) {
  return decode_yaml(fmt::format("{{apiVersion: nvidia.com/v1beta1, kind: {}, spec: {}, metadata: "
                                 "{{name: g, annotations: {{dynamod.dev/weights: '{}'}}}}}}",
                                 kind, spec, weights))
      .value();
}

TEST(AdmissionPlan, WarnsOfOtherWeightsUnderTheSameModelRef) {
  const auto graph = [](const char* model, const char* fields, const char* weights = "") {
    return beta_object("DynamoGraphDeployment",
                       "{components: [" + worker_of_model(model, fields) + "]}", weights);
  };
  const auto component = [](const char* model, const char* fields) {
    return beta_object("DynamoComponentDeployment", worker_of_model(model, fields), "");
  };
  const char* linked = "name: W, modelRef: {name: m},";
  const std::tuple<json::value, json::value, std::size_t> rows[] = {
      {graph("a", linked), graph("b", linked), 1},
      {graph("a", linked, "one"), graph("a", linked, "two"), 1},
      {graph("a", linked), graph("b", "name: Renamed, modelRef: {name: m},"), 1},
      {component("a", linked), component("b", linked), 1},
      {nullptr, graph("b", linked), 0},
      {graph("a", linked), graph("a", linked, "one"), 0},
      {graph("a", linked), graph("b", "name: W, modelRef: {name: other},"), 0},
      {graph("a", "name: W,"), graph("b", "name: W,"), 0}};
  for (const auto& [stored, object, count] : rows) {
    const AdmissionPlan plan = plan_admission(
        {.ns = "default", .object = object, .old_object = stored}, {.agent_image = "dynamod"});
    EXPECT_THAT(plan.verdict.warnings,
                ::testing::Contains(HasSubstr("new-base-model.md")).Times(count))
        << encode_json(object);
  }
}

TEST_F(DryRunTest, NamesTheComponentTheObjectAndTheField) {
  EXPECT_THAT(refusal(alpha_graph(kTwoValues)),
              ::testing::EndsWith(
                  "spec.services[W]: Forbidden: Kubernetes refuses its Deployment g-w: "
                  "spec.template.spec.containers[main].env[TOKEN].valueFrom: Invalid value: \"\": "
                  "may not be specified when `value` is not empty"));
}

TEST_F(DryRunTest, RefusesWhatADeploymentAloneWouldNotShow) {
  EXPECT_THAT(refusal(alpha_graph("", "volumeMounts: [{name: c, useAsCompilationCache: true}],")),
              HasSubstr("compilationCache.mountPath is required"));
  EXPECT_THAT(refusal(alpha_graph("", "frontendSidecar: {image: 'y '},")),
              HasSubstr("leading or trailing whitespace"));
  EXPECT_THAT(refusal(alpha_graph("volumeMounts: [{name: a, mountPath: /dev/shm}],",
                                  "volumeMounts: [{name: b, mountPoint: /dev/shm}],")),
              HasSubstr(R"(two volumes are mounted at "/dev/shm")"));
  EXPECT_THAT(
      refusal(alpha_graph("", "annotations: {nvidia.com/vllm-distributed-executor-backend: uni},")),
      HasSubstr(R"(must be "mp" or "ray")"));
}

TEST_F(DryRunTest, LetsAStoredInvalidGraphBeChangedAndDeleted) {
  const json::value stored = alpha_graph(kTwoValues);
  const auto edited = admit(alpha_graph(kTwoValues, "labels: {a: b},"), stored);
  EXPECT_TRUE(edited.allowed);
  EXPECT_THAT(edited.warnings, ElementsAre(HasSubstr("Kubernetes refuses its Deployment g-w")));
  EXPECT_THAT(admit(alpha_graph(kTwoValues, "replicas: 3,"), stored).warnings, IsEmpty());
  json::value deleted = stored;
  deleted.at("metadata").as_object()["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  EXPECT_TRUE(admit(deleted, alpha_graph("")).allowed);
  EXPECT_FALSE(admit(stored, alpha_graph("")).allowed);
}

TEST_F(DryRunTest, ChecksAComponentUnlessAGraphMadeIt) {
  json::value component = decode_yaml(R"({apiVersion: nvidia.com/v1beta1,
    kind: DynamoComponentDeployment, metadata: {name: c},
    spec: {podTemplate: {spec: {restartPolicy: Never, containers: [{name: main, image: x}]}}}})")
                              .value();
  EXPECT_THAT(refusal(component), HasSubstr("spec.template.spec.restartPolicy"));
  make_object(component.at("metadata").as_object(), "annotations")[kSource] = "hash";
  EXPECT_TRUE(admit(component).allowed);
}

TEST_F(DryRunTest, NamesAMissingCrdUnlessTheStoredGraphNeedsItToo) {
  const json::value groups = alpha_graph("", "multinode: {nodeCount: 2},");
  EXPECT_THAT(refusal(groups), HasSubstr("spec.services[W]: Forbidden: multinode needs the CRD"));
  EXPECT_THAT(refusal(alpha_graph("", "componentType: epp,")),
              HasSubstr("install the Gateway API Inference Extension"));
  const auto edited = admit(alpha_graph("", "multinode: {nodeCount: 3},"), groups);
  EXPECT_TRUE(edited.allowed);
  EXPECT_THAT(edited.warnings, ElementsAre(HasSubstr("install the LeaderWorkerSet controller")));
  EXPECT_THAT(admit(alpha_graph(""), groups).warnings,
              ElementsAre(HasSubstr("a Deployment replaces its LeaderWorkerSet")));
}

TEST_F(DryRunTest, ChecksThePodsOfAGroup) {
  EXPECT_THAT(refusal(alpha_graph(kTwoValues, "multinode: {nodeCount: 2},")),
              HasSubstr("Kubernetes refuses the pods of its LeaderWorkerSet g-w-0: "
                        "spec.template.spec.containers[main].env[TOKEN].valueFrom"));
}

TEST_F(DryRunTest, WarnsAndAllowsWhenTheApiServerDoesNotAnswer) {
  net_.set_fault(kApiAddress, {.kind = testing::SimFault::Kind::kHang});
  const auto response = admit(alpha_graph(kTwoValues));
  EXPECT_TRUE(response.allowed);
  EXPECT_THAT(response.warnings, ElementsAre(HasSubstr("could not be validated")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
