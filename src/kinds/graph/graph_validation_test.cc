// The rules, each with the sentence its user reads.
#include "kinds/graph/graph_validation.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"
#include "kube/decode.h"

namespace dynamod::kinds {

namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr std::string_view kMain =
    R"(podTemplate: {spec: {containers: [{name: main, image: "x:1.3.0"}]}})";

DynamoGraphDeployment graph_with(const std::string& spec, const std::string& annotations = "{}") {
  const std::string text =
      fmt::format("metadata: {{name: g, annotations: {}}}\nspec: {}", annotations, spec);
  const auto yaml = decode_yaml(text);
  EXPECT_TRUE(yaml) << yaml.error().message;
  auto read = kube::from_json<DynamoGraphDeployment>(*yaml);
  EXPECT_TRUE(read) << read.error().message;
  return *read;
}

// A graph of one component with these fields.
DynamoGraphDeployment with_component(std::string_view fields) {
  return graph_with(fmt::format("{{components: [{{name: W, {}}}]}}", fields));
}

std::vector<std::string> texts(const kube::Verdict& verdict) {
  std::vector<std::string> out;
  for (const auto& problem : verdict.problems) out.push_back(problem.text());
  return out;
}

std::vector<std::string> problems(std::string_view component_fields) {
  return texts(validate_graph(with_component(component_fields)));
}

// With a main container beside the fields.
std::vector<std::string> problems_with_main(std::string_view fields) {
  return problems(fmt::format("{}, {}", kMain, fields));
}

TEST(ValidateGraph, NeedsAComponentAndAnImage) {
  EXPECT_THAT(texts(validate_graph(graph_with("{}"))),
              ElementsAre("spec.components: Required value: must have at least one component"));
  EXPECT_THAT(problems("type: worker"),
              ElementsAre(R"(spec.components[0].podTemplate.spec.containers: Required value: must )"
                          R"(have a container named "main" with the image to run)"));
  EXPECT_THAT(
      problems("podTemplate: {spec: {containers: [{name: a, image: x}, {name: main}]}}"),
      ElementsAre(
          "spec.components[0].podTemplate.spec.containers[1].image: Required value: is required"));
}

TEST(ValidateGraph, TakesATagThatIsNoVersion) {
  const auto latest = validate_graph(
      with_component(R"(podTemplate: {spec: {containers: [{name: main, image: "x:latest"}]}})"));
  EXPECT_TRUE(latest.ok());
  EXPECT_THAT(latest.warnings, IsEmpty());
}

TEST(ValidateGraph, RefusesWhatDynamodDoesNotDo) {
  struct Case {
    std::string_view fields;
    std::string_view path;
    std::string_view reason;
  };

  for (const Case& c : {
           Case{"multinode: {worker: {providerOverride: {apiVersion: v1, value: {}}}}",
                "multinode.worker.providerOverride", "needs Grove"},
           Case{"multinode: {}, roles: [{name: worker, replicas: 2}]", "roles", "nodeCount - 1"},
           Case{"multinode: {}, roles: [{name: leader, podTemplate: {}}]", "roles", "podTemplate"},
           Case{"eppConfig: {configMapRef: {key: k}}", "eppConfig", "when type is epp"},
           Case{"minAvailable: 1", "minAvailable", "needs Grove"},
           Case{"topologyConstraint: {packDomain: x}", "topologyConstraint", "needs Grove"},
           Case{"providerOverride: {apiVersion: v1, value: {}}", "providerOverride", "needs Grove"},
           Case{"type: epp, multinode: {}", "multinode", "endpoint picker"},
           Case{"experimental: {gpuMemoryService: {}}", "experimental.gpuMemoryService", "preview"},
           Case{"experimental: {failover: {}}", "experimental.failover", "preview"},
           Case{"experimental: {checkpoint: {enabled: true}}", "experimental.checkpoint",
                "preview"},
           Case{"experimental: {grove: {}}", "experimental.grove", "needs Grove"},
       }) {
    const auto found = problems_with_main(c.fields);
    ASSERT_EQ(found.size(), 1u) << c.fields;
    EXPECT_THAT(found[0],
                ::testing::StartsWith(fmt::format("spec.components[0].{}: Forbidden: ", c.path)));
    EXPECT_THAT(found[0], HasSubstr(c.reason));
  }
  EXPECT_THAT(problems_with_main("experimental: {checkpoint: {enabled: false}}"), IsEmpty());
  const auto grove = texts(validate_graph(
      graph_with(fmt::format("{{components: [{{name: a, {}}}], priorityClassName: high}}", kMain),
                 "{nvidia.com/workload-provider: grove}")));
  EXPECT_THAT(grove, Contains(HasSubstr("spec.priorityClassName: Forbidden: needs Grove")));
  EXPECT_THAT(grove, Contains(HasSubstr(R"(must be "component")")));
}

TEST(ValidateGraph, LimitsGroupsAndPickers) {
  EXPECT_THAT(problems_with_main("multinode: {nodeCount: 256}, "
                                 "roles: [{name: leader}, {name: worker, replicas: 255}]"),
              IsEmpty());
  EXPECT_THAT(problems_with_main("multinode: {nodeCount: 257}"),
              ElementsAre(HasSubstr("from 2 to 256")));
  EXPECT_THAT(problems_with_main("type: epp"), IsEmpty());
  EXPECT_THAT(problems_with_main("type: epp, replicas: 2"), ElementsAre(HasSubstr("0 or 1")));
  EXPECT_THAT(problems(fmt::format("multinode: {{}}, {0}}}, {{name: w-0, {0}", kMain)),
              ElementsAre(HasSubstr("would have a Service of the same name")));
  DynamoComponentDeployment alone;
  alone.spec.type = kEpp;
  EXPECT_THAT(texts(validate_component_deployment(alone)),
              Contains(HasSubstr("needs the InferencePool of a graph")));
}

TEST(ValidateGraph, RefusesMultinodeTensorRtLlmByName) {
  const auto check = [](const char* framework, std::string_view args) {
    auto graph = with_component(
        fmt::format("type: worker, multinode: {{}}, podTemplate: {{spec: {{containers: "
                    "[{{name: main, image: x, args: [{}]}}]}}}}",
                    args));
    graph.spec.backend_framework = framework;
    return texts(validate_graph(graph));
  };
  const auto refused = ElementsAre(HasSubstr("does not run TensorRT-LLM on several nodes"));
  EXPECT_THAT(check("trtllm", "--model-path, m"), refused);
  EXPECT_THAT(check("", "cd /x; python3 -m dynamo.trtllm"), refused);
  EXPECT_THAT(check("trtllm", "python3 -m dynamo.vllm"), IsEmpty());
  EXPECT_THAT(check("sglang", "--attention-backend, trtllm_mla"), IsEmpty());
}

TEST(ValidateGraph, NamesWhatIsAllowed) {
  EXPECT_THAT(
      problems_with_main("sharedMemorySize: -1Gi"),
      ElementsAre(HasSubstr("sharedMemorySize: Invalid value: \"-1Gi\": must be non-negative")));
  EXPECT_THAT(problems_with_main("sharedMemorySize: lots"),
              ElementsAre(HasSubstr(R"(such as "8Gi")")));
  EXPECT_THAT(problems_with_main("frontendSidecar: gone"),
              ElementsAre(HasSubstr("must match a podTemplate.spec.containers name")));
  EXPECT_THAT(
      problems("podTemplate: {spec: {containers: [{name: main, image: \"x:1.0.0\", "
               "resources: {limits: {nvidia.com/gpu: one}}, "
               "volumeMounts: [{name: v, mountPath: \"\"}]}]}}"),
      ElementsAre(HasSubstr(R"(resources.limits[nvidia.com/gpu]: Invalid value: "one": must )"
                            R"(be an amount such as "2")"),
                  HasSubstr("volumeMounts[0].mountPath: Required value")));
  const auto sglang = graph_with(
      fmt::format("{{backendFramework: sglang, components: [{{name: a, compilationCache: "
                  "{{pvcName: p}}, {}}}]}}",
                  kMain));
  EXPECT_THAT(texts(validate_graph(sglang)),
              ElementsAre(HasSubstr("compilationCache.mountPath: Required value: is required for "
                                    "backend framework sglang")));
}

TEST(ValidateGraph, SaysThatAnAnnotationCannotBeRead) {
  const auto with_annotation = [](std::string_view text) {
    return validate_graph(graph_with(fmt::format("{{components: [{{name: a, {}}}]}}", kMain),
                                     fmt::format("{{nvidia.com/dgd-spec: '{}'}}", text)))
        .warnings;
  };
  EXPECT_THAT(with_annotation("{"), ElementsAre(HasSubstr("cannot be read and is ignored")));
  EXPECT_THAT(with_annotation("{}"), IsEmpty());
}

TEST(ValidateGraph, WantsNamesThatObjectsCanHave) {
  const auto with_names = [](std::string_view a, std::string_view b) {
    return texts(validate_graph(graph_with(
        fmt::format("{{components: [{{name: {0}, {2}}}, {{name: {1}, {2}}}]}}", a, b, kMain))));
  };
  EXPECT_THAT(with_names("Worker", "worker"),
              ElementsAre(HasSubstr("spec.components[1].name: Duplicate value: \"worker\"")));
  EXPECT_THAT(with_names("a.b", "c_d"), ElementsAre(HasSubstr("must consist of letters, digits"),
                                                    HasSubstr("must consist of letters, digits")));
  EXPECT_THAT(with_names(std::string(62, 'a'), "b"),
              ElementsAre(HasSubstr("shorten it, or the name of the graph")));
}

TEST(ValidateGraph, WantsAllComponentsInARestartsOrder) {
  const auto order = [](std::string_view strategy) {
    return texts(validate_graph(graph_with(
        fmt::format("{{components: [{{name: a, {1}}}, {{name: b, {1}}}], restart: {{id: x, "
                    "strategy: {0}}}}}",
                    strategy, kMain))));
  };
  EXPECT_THAT(order("{order: [b, a]}"), IsEmpty());
  EXPECT_THAT(order("{type: Parallel, order: [a, b]}"),
              ElementsAre(HasSubstr("cannot be specified when strategy is parallel")));
  EXPECT_THAT(order("{order: [a, a]}"), ElementsAre(HasSubstr("must be unique")));
  EXPECT_THAT(order("{order: [a]}"), ElementsAre(HasSubstr("same number of unique components")));
  EXPECT_THAT(order("{order: [a, x]}"),
              ElementsAre(HasSubstr(R"(Unsupported value: "x": supported values: "a", "b")")));
}

std::vector<std::string> update(std::string_view before, std::string_view now,
                                GraphWriter writer = GraphWriter::kUser) {
  return texts(
      validate_graph_update(graph_with(std::string(before)), graph_with(std::string(now)), writer));
}

std::string one(std::string_view fields) {
  return fmt::format("{{components: [{{name: a, {}, {}}}]}}", kMain, fields);
}

TEST(ValidateGraphUpdate, KeepsEngineAndComponents) {
  EXPECT_THAT(
      update(fmt::format("{{backendFramework: vllm, components: [{{name: a, {}}}]}}", kMain),
             fmt::format("{{backendFramework: sglang, components: [{{name: a, {}}}]}}", kMain)),
      ElementsAre(R"(spec.backendFramework: Invalid value: "sglang": is immutable and cannot )"
                  "be changed after creation"));
  EXPECT_THAT(update(one("replicas: 1"), fmt::format("{{components: [{{name: b, {}}}]}}", kMain)),
              ElementsAre(HasSubstr("components added: [b], components removed: [a]")));
}

TEST(ValidateGraphUpdate, LeavesScaledReplicasToTheirAdapter) {
  const auto before = one("replicas: 3, scalingAdapter: {}");
  const auto now = one("replicas: 4, scalingAdapter: {}");
  EXPECT_THAT(update(before, now), ElementsAre(HasSubstr("and write 3 here")));
  EXPECT_THAT(update(before, now, GraphWriter::kScaler), IsEmpty());
  EXPECT_THAT(update(one("replicas: 3"), one("replicas: 4")), IsEmpty());
}

TEST(ValidateGraphUpdate, StartsNoRestartDuringARollingUpdate) {
  auto before = graph_with(one("replicas: 1"));
  auto now = before;
  now.spec.restart = Restart{.id = "1"};
  for (const std::string phase : {"Pending", "InProgress"}) {
    before.status.rolling_update = RollingUpdateStatus{.phase = phase};
    EXPECT_THAT(texts(validate_graph_update(before, now, GraphWriter::kUser)),
                ElementsAre(HasSubstr("spec.restart.id: Invalid value: \"1\": cannot be changed "
                                      "while a rolling update is " +
                                      phase)));
  }
  before.status.rolling_update->phase = "Completed";
  EXPECT_TRUE(validate_graph_update(before, now, GraphWriter::kUser).ok());
}

TEST(ValidateGraphUpdate, DoesNotComplainOfWhatWasThere) {
  EXPECT_THAT(update(one("minAvailable: 1, replicas: 1"),
                     one("minAvailable: 1, replicas: 2")),
              IsEmpty());
  auto deleting = graph_with("{}");
  deleting.metadata.deletion_timestamp = WallTime();
  EXPECT_TRUE(
      validate_graph_update(graph_with(one("replicas: 1")), deleting, GraphWriter::kUser).ok());
}

}  // namespace

}  // namespace dynamod::kinds
