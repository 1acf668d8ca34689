// The model that the tests of `why` break, and the check of what is then reported.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"
#include "base/text/timestamp.h"
#include "ui/diagnosis/why/chain.h"

namespace dynamod::diagnosis::why_tests {

using ::testing::HasSubstr;
using ::testing::Not;
using enum Verdict;
using namespace std::chrono_literals;

inline constexpr const char* kBase = "Qwen/Qwen3-0.6B";
inline constexpr WallTime kNow{1'800'000'000s};

inline json::object yaml(const std::string& text) {
  return decode_yaml(text).value().as_object();
}

// A ready adapter on two stock workers of a graph, which the cases break.
struct World {
  ModelFacts facts{.ns = "team", .name = "my-lora", .now = kNow};

  World() {
    model().metadata = {.name = "my-lora", .ns = "team", .generation = 2};
    model().spec = {"my-custom-lora", kBase, kinds::ModelType::kLora,
                    kinds::ModelSource{.uri = "s3://bucket/lora?token=planted-secret"}};
    model().status = {.ready_endpoints = 2, .total_endpoints = 2, .observed_generation = 2};
    facts.installation.form = InstallForm::kOneMachine;
    facts.workloads.items = {yaml(R"(
kind: DynamoGraphDeployment
metadata: {name: g}
spec:
  components:
  - {name: Frontend, type: frontend, podTemplate: {spec: {containers: [{name: main}]}}}
  - name: Worker
    type: worker
    replicas: 2
    modelRef: {name: Qwen/Qwen3-0.6B}
    podTemplate:
      spec:
        containers:
        - name: main
          args: [--model, Qwen/Qwen3-0.6B, --max-lora-rank, "16", --max-cpu-loras=4]
          resources: {limits: {memory: 16Gi, cpu: 500m}})")};
    for (const char* name : {"w-0", "w-1"}) {
      facts.workers.items.push_back(make_pod(name));
      model().status.endpoints.push_back(
          {.pod_name = name, .ready = true, .reason = "Loaded", .since = kNow - 1h});
    }
    condition("Ready", "EndpointsDiscovered", "", kube::ConditionStatus::kTrue);
  }

  static json::object make_pod(const std::string& name, const std::string& ns = "team") {
    return yaml(fmt::format(R"(
metadata:
  name: {}
  namespace: {}
  labels: {{nvidia.com/dynamo-base-model-hash: {}, nvidia.com/dynamo-graph-deployment-name: g,
           nvidia.com/dynamo-component: Worker}}
  annotations: {{nvidia.com/dynamo-base-model: {}}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: r, uid: u, controller: true}}]
spec:
  serviceAccountName: workers
  containers:
  - {{name: main, env: [{{name: DB_PASSWORD, value: planted-password}}],
     resources: {{limits: {{memory: 16Gi}}}}}}
status: {{conditions: [{{type: ContainersReady, status: "True"}}]}})",
                            name, ns, lora::base_model_hash(kBase), kBase));
  }

  kinds::DynamoModel& model() { return *facts.model; }

  json::object& graph() { return facts.workloads.items.front(); }

  json::object& component() { return graph().at("spec").at("components").at(1).as_object(); }

  json::array& containers() {
    return facts.workers.items[0].at("spec").at("containers").as_array();
  }

  void condition(const std::string& type, const std::string& reason,
                 const std::string& message = "",
                 kube::ConditionStatus status = kube::ConditionStatus::kFalse) {
    auto& conditions = model().status.conditions;
    kube::set_condition(conditions, {type, status, 2, {}, reason, message}, kNow - 1h);
    if (type == "Ready") condition("EndpointsReady", reason, message, status);
  }

  void endpoint(const std::string& reason, const std::string& message = "", Duration age = 1min) {
    model().status.endpoints[0] = {
        .pod_name = "w-0", .reason = reason, .message = message, .since = kNow - age};
    model().status.ready_endpoints = 1;
    condition("Ready", "NotReady");
  }

  void pod_status(const std::string& status) {
    facts.workers.items[0]["status"] = yaml(status);
    endpoint("PodNotReady");
  }

  void container_status(const std::string& fields) {
    pod_status("containerStatuses: [{name: main, ready: false, restartCount: 1, " + fields + "}]");
  }

  void starting_for(Duration age) {
    pod_status(fmt::format(R"(conditions: [{{type: ContainersReady, status: "False",
                              lastTransitionTime: "{}"}}])",
                           format_time(kNow - age)));
  }

  void no_endpoints() {
    model().status.endpoints.clear();
    model().status.ready_endpoints = 0;
    condition("Ready", "NoEndpoints", "No endpoint slices found");
  }

  void no_pods() {
    no_endpoints();
    facts.workers.items.clear();
  }

  void base(const std::string& name) {
    no_endpoints();
    model().spec.base_model_name = name;
  }

  void add_agent() { containers().emplace_back(yaml("name: dynamod-agent")); }

  [[nodiscard]] Report report() const {
    return diagnose_model(facts, {.ns = "team", .context = "my cluster"});
  }
};

struct Case {
  const char* name;
  std::function<void(World&)> arrange;
  Verdict verdict;
  const char* check;
  const char* reason;
  std::vector<const char*> shows;
};

inline void expect_cases(const std::vector<Case>& cases) {
  for (const Case& one : cases) {
    World world;
    one.arrange(world);
    const Report report = world.report();
    const std::string text = report_text(report);
    SCOPED_TRACE(std::string(one.name) + "\n" + text);
    EXPECT_EQ(report.verdict(), one.verdict);
    EXPECT_EQ(report.worst()->check, one.check);
    EXPECT_EQ(report.worst()->reason, one.reason);
    for (const char* part : one.shows) EXPECT_THAT(text, HasSubstr(part));
    EXPECT_THAT(text, Not(HasSubstr("planted")));
    for (const std::string& command : report.worst()->remedy.fix)
      EXPECT_THAT(command, HasSubstr("--context 'my cluster'"));
  }
}

}  // namespace dynamod::diagnosis::why_tests
