// What the annotation dynamod.dev/weights makes of a worker, and what it refuses.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/admission/admission_plan.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/render_component.h"
#include "controllers/graph/status/pod_trouble.h"
#include "controllers/graph/weights/weights_choice.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::HasSubstr;

constexpr const char* kPlainVllm = "command: [vllm, serve, org/m]";
constexpr const char* kStockVllm = "command: [python3, -m, dynamo.vllm, --model, org/m]";
constexpr const char* kMockAgent = "command: [dynamod, agent, --engine, mock]";

// All texts are YAML fields; those that may be empty end with a comma.
struct WeightsWorker {
  std::string main = kPlainVllm;
  std::string annotations = {};
  std::string pod = {};
  std::string component = "modelRef: {name: org/m},";
  std::string containers = {};
  std::string weights = "m";

  [[nodiscard]] kinds::DynamoComponentDeployment completed() const {
    auto worker = *kube::from_json<kinds::DynamoComponentDeployment>(
        decode_yaml(
            fmt::format("{{apiVersion: nvidia.com/v1beta1, kind: DynamoComponentDeployment, "
                        "metadata: {{name: w, namespace: team, annotations: "
                        "{{dynamod.dev/weights: '{}'}}}}, spec: {{{} name: W, type: worker, "
                        "podTemplate: {{metadata: {{annotations: {{{}}}}}, spec: {{{} "
                        "containers: [{} {{name: main, {}}}]}}}}}}}}",
                        weights, component, annotations, pod, containers, main))
            .value());
    inherit_weights(worker.spec, worker.metadata);
    (void)complete_worker(worker.spec, "");
    const json::value once = worker.spec.pod_template;
    (void)complete_worker(worker.spec, "");
    EXPECT_EQ(worker.spec.pod_template, once);
    return worker;
  }

  [[nodiscard]] Result<std::vector<Wanted>> objects() const {
    return render_component(completed(), {.agent_image = "dynamod:1", .agent_auth = {"ns/op"}});
  }

  [[nodiscard]] json::object workload() const { return objects().value().front().object; }

  [[nodiscard]] json::object spec() const { return object_at(workload(), "spec.template.spec"); }

  [[nodiscard]] json::object engine() const {
    return *named(array_in(spec(), "containers"), "main");
  }

  [[nodiscard]] json::object agent() const {
    json::object fields = spec();
    return *find_agent(fields);
  }

  [[nodiscard]] std::string warning() const {
    return review_worker(completed().spec, "").value_or(Addition{}).message;
  }
};

std::string variable_of(const json::object& container, std::string_view name) {
  return literal_env(array_in(container, "env"), name).value_or("-");
}

std::string names_in(const json::object& spec, std::string_view list) {
  std::vector<std::string> names;
  for (const json::value& element : array_in(spec, list))
    names.push_back(string_at(element, "name"));
  return fmt::format("{}", fmt::join(names, " "));
}

TEST(Weights, EveryKindOfWorkerGetsAnAgentWithTokensThatStartsFirst) {
  const std::string gateway = "dynamod.dev/gateway: 'true',";
  const std::pair<WeightsWorker, std::string> rows[] = {
      {{}, "--engine=vllm"},
      {{.annotations = gateway}, "--engine=vllm"},
      {{.component = ""}, "--engine=vllm"},
      {{.main = "image: lmsysorg/sglang, args: [--model-path, org/m]"}, "--engine=sglang"},
      {{.main = kStockVllm}, "--engine=dynamo"},
      {{.main = kStockVllm, .annotations = gateway}, "--engine=dynamo"},
      {{.main = kStockVllm, .annotations = "dynamod.dev/agent: inject"}, "--engine=dynamo"},
      {{.main = kStockVllm, .component = ""}, "--engine=dynamo"},
      {{.main = "image: mirror/vllm-runtime, args: [--model, org/m]"}, "--engine=dynamo"},
      {{.main = "command: [python3, -m, dynamo.trtllm, --model-path, org/m]"}, "--engine=dynamo"}};
  for (const auto& [worker, engine] : rows) {
    SCOPED_TRACE(worker.main + worker.annotations);
    const json::object agent = worker.agent();
    EXPECT_EQ(names_in(worker.spec(), "initContainers"), "dynamod-agent");
    EXPECT_EQ(names_in(worker.spec(), "containers"), "main");
    EXPECT_EQ(text_in(agent, "restartPolicy"), "Always");
    EXPECT_EQ(text_at(agent, "startupProbe.httpGet.path"), weights::kReadyPath);
    EXPECT_EQ(texts_in(agent, "args").at(1), engine);
    EXPECT_EQ(variable_of(agent, "DYNAMOD_WEIGHTS"), "m");
    EXPECT_EQ(variable_of(agent, "DYNAMOD_WEIGHTS_MODEL"), "org/m");
    EXPECT_EQ(variable_of(agent, "DYNAMOD_AGENT_AUTH"), "true");
    EXPECT_THAT(encode_json(agent), ::testing::Not(HasSubstr("HF_HUB")));
    EXPECT_EQ(variable_of(worker.engine(), "HF_HUB_OFFLINE"), "1");
    EXPECT_EQ(variable_of(worker.engine(), "DYN_SYSTEM_PORT"),
              engine == "--engine=dynamo" ? "9091" : "-");
  }
}

TEST(Weights, AnAgentThatIsTheMainContainerStaysInPlace) {
  for (const char* annotations : {"", "dynamod.dev/gateway: 'true'", "dynamod.dev/agent: inject"}) {
    const WeightsWorker worker{.main = kMockAgent, .annotations = annotations};
    const json::object main = worker.engine();
    EXPECT_EQ(names_in(worker.spec(), "initContainers"), "");
    EXPECT_EQ(text_at(main, "startupProbe.httpGet.path"), weights::kReadyPath);
    EXPECT_EQ(variable_of(main, "DYNAMOD_HUB_DIR"), "/dynamod/hub");
    EXPECT_EQ(variable_of(main, "DYNAMOD_AGENT_AUTH"), "true");
    EXPECT_EQ(variable_of(main, "HF_HUB_OFFLINE"), "-");
  }
}

TEST(Weights, AWorkerCanOptOut) {
  for (const char* value : {"''", "'false'"}) {
    const json::object workload =
        WeightsWorker{.annotations = fmt::format("dynamod.dev/weights: {}", value)}.workload();
    EXPECT_THAT(encode_json(object_at(workload, "spec.template.spec")),
                ::testing::Not(HasSubstr("dynamod-")));
    EXPECT_FALSE(object_at(workload, "spec.template.metadata.labels").contains(weights::kPodLabel));
  }
}

TEST(Weights, TheAgentStartsBeforeTheFirstInitContainerThatReadsThem) {
  const WeightsWorker worker{
      .pod =
          "volumes: [{name: dynamod-weights, hostPath: {path: /w}}, {name: dynamod-adapters, "
          "hostPath: {path: /a}}], initContainers: [{name: vault}, {name: compile, "
          "volumeMounts: [{name: dynamod-hub, mountPath: /dynamod/hub}]}, {name: last}],",
      .containers = "{name: dynamod-agent, image: own},"};
  EXPECT_EQ(names_in(worker.spec(), "initContainers"),
            "dynamod-share-weights dynamod-share-cache vault dynamod-agent compile last");
  EXPECT_EQ(text_in(worker.agent(), "image"), "own");
}

TEST(Weights, FollowersFetchThemToo) {
  const json::object set =
      WeightsWorker{.main =
                        "command: [vllm, serve, org/m, -tp, '2'], resources: {limits: "
                        "{nvidia.com/gpu: 1}}",
                    .component = "modelRef: {name: org/m}, multinode: {nodeCount: 2},"}
          .workload();
  for (const char* role : {"leaderTemplate", "workerTemplate"}) {
    const json::object& pod = object_in(object_at(set, "spec.leaderWorkerTemplate"), role);
    const json::object& agent = array_at(pod, "spec.initContainers").at(0).as_object();
    EXPECT_EQ(text_in(object_at(pod, "metadata.labels"), weights::kPodLabel), "true");
    EXPECT_EQ(text_at(agent, "startupProbe.httpGet.path"), weights::kReadyPath);
    EXPECT_NE(variable_of(agent, "DYNAMOD_PEER_TOKEN_FILE"), "-");
  }
  EXPECT_EQ(encode_json(object_at(set, "spec.rolloutStrategy.rollingUpdateConfiguration")),
            R"({"maxSurge":1,"maxUnavailable":0})");
}

TEST(Weights, BothEmptyDirsFitIntoThePod) {
  const std::string limited =
      fmt::format("{}, resources: {{limits: {{ephemeral-storage: 8Gi}}}}", kPlainVllm);
  const std::string sized = "dynamod.dev/weights-size: 20Gi";
  const std::string claim = "volumes: [{name: dynamod-weights, persistentVolumeClaim: {}}],";
  const auto agent = [](const char* resources) {
    return fmt::format("{{name: dynamod-agent, resources: {}}},", resources);
  };
  // The agent's request and limit, and the MiB of the weights and of the cache.
  const std::pair<WeightsWorker, std::string> rows[] = {
      {{}, "  - -"},
      {{.annotations = sized}, "20Gi  20480 -"},
      {{.annotations = sized, .pod = claim}, "  - -"},
      {{.pod = "volumes: [{name: dynamod-weights, emptyDir: {sizeLimit: 5Gi}}],"}, "5Gi  5120 -"},
      {{.main = limited}, " 4Gi 2048 1843"},
      {{.main = limited, .annotations = sized}, "24Gi 24Gi 20480 3686"},
      {{.main = limited, .pod = claim}, " 4Gi - 3686"},
      {{.main = limited,
        .annotations = sized,
        .pod = "volumes: [{name: dynamod-adapters, persistentVolumeClaim: {}}],"},
       "20608Mi 20608Mi 20480 -"},
      {{.annotations = sized, .containers = agent("{limits: {ephemeral-storage: 1Gi}}")},
       "21Gi 21Gi 20480 921"},
      {{.annotations = sized, .containers = agent("{limits: {ephemeral-storage: 50Gi}}")},
       "30Gi 50Gi 20480 27648"},
      {{.annotations = sized,
        .pod = "volumes: [{name: dynamod-weights, emptyDir: {medium: Memory}}],",
        .containers = agent("{limits: {memory: 4Gi}}")},
       "  3584 -"}};
  for (const auto& [worker, expected] : rows) {
    const json::object container = worker.agent();
    const auto mebibytes = [&](const char* name) {
      const std::string text = variable_of(container, name);
      return text == "-" ? text : std::to_string(std::stoll(text) >> 20);
    };
    EXPECT_EQ(fmt::format("{} {} {} {}", text_at(container, "resources.requests.ephemeral-storage"),
                          text_at(container, "resources.limits.ephemeral-storage"),
                          mebibytes("DYNAMOD_WEIGHTS_SIZE"), mebibytes("DYNAMOD_CACHE_SIZE")),
              expected)
        << worker.main << worker.annotations << worker.pod << worker.containers;
  }
}

TEST(Weights, OnlyPlainVllmGetsAServedName) {
  const std::pair<const char*, const char*> rows[] = {
      {kPlainVllm, "vllm serve org/m --served-model-name org/m"},
      {"command: [vllm, serve, org/m, --served-model-name, x]",
       "vllm serve org/m --served-model-name x"},
      {"command: [sh, -c, 'vllm serve org/m --port 1']",
       "sh -c vllm serve org/m --served-model-name org/m --port 1"},
      {"command: [vllm, serve, $(M)], envFrom: [{configMapRef: {name: c}}]",
       "vllm serve $(M) --served-model-name $(M)"},
      {"command: [vllm, serve, org/m, --config, c]", "vllm serve org/m --config c"},
      {"command: [sglang, serve, org/m]", "sglang serve org/m --host 0.0.0.0"},
      {kStockVllm, "python3 -m dynamo.vllm --model org/m"}};
  for (const auto& [main, expected] : rows) {
    const json::object engine = WeightsWorker{.main = main, .component = ""}.engine();
    EXPECT_THAT(fmt::format("{}", fmt::join(words_of(engine), " ")), ::testing::EndsWith(expected));
  }
}

TEST(Weights, SettingsThatBypassTheCacheAreRefused) {
  const auto with = [](const char* fields) { return fmt::format("{}, {}", kPlainVllm, fields); };
  const std::pair<WeightsWorker, const char*> rows[] = {
      {{.weights = "Qwen/Qwen3"}, "dynamod.dev/weights must have the metadata.name"},
      {{.weights = "m@sha256:1"}, "64 hexadecimal digits"},
      {{.annotations = "dynamod.dev/weights-size: 20GB"}, "weights-size must be a size"},
      {{.annotations = "dynamod.dev/weights-size: '20'"}, "weights-size must be a size"},
      {{.annotations = "dynamod.dev/agent: 'false'"}, "an agent fetches the weights"},
      {{.main = "command: [vllm, serve, /models/m]"}, "not a path or a URL"},
      {{.main = "command: [vllm, serve, /models/$(M)]"}, "not a path or a URL"},
      {{.main = "command: [sglang, serve, --model-path, 's3://b/m']"}, "not a path or a URL"},
      {{.main = with("args: [--download-dir, /d]")}, "remove --download-dir"},
      {{.main = with("env: [{name: HF_HUB_CACHE, value: /c}]")}, "remove HF_HUB_CACHE"},
      {{.main = with("env: [{name: TRANSFORMERS_CACHE, value: /c}]")}, "remove TRANSFORMERS_CACHE"},
      {{.main = "command: [sh, -c, 'HF_HUB_OFFLINE=0 vllm serve m']"}, "remove HF_HUB_OFFLINE"},
      {{.main = with("env: [{name: VLLM_USE_MODELSCOPE, value: 'True'}]")}, "MODELSCOPE"},
      {{.main = with("volumeMounts: [{name: x, mountPath: /dynamod/hub}]")}, "remove the volumeM"},
      {{.main = "command: [sh, -c, 'dynamod agent --engine vllm & vllm serve m']"}, "share a cont"},
      {{.main = with("env: [{name: HF_HOME, value: /h}, {name: HF_HUB_OFFLINE, value: '1'}]")},
       "allowed"}};
  for (const auto& [worker, expected] : rows) {
    const auto objects = worker.objects();
    EXPECT_THAT(objects ? "allowed" : objects.error().message, HasSubstr(expected)) << worker.main;
  }
}

TEST(Weights, FlagsThatNeedOtherFilesGetAWarning) {
  const std::tuple<const char*, const char*, const char*> rows[] = {
      {"--tokenizer, org/t", "m", "also needs org/t (--tokenizer)"},
      {"--tokenizer, org/t", "m,t", ""},
      {"--tokenizer=org/m", "m", ""},
      {"--tokenizer, /files/t", "m", ""},
      {R"(-sc, '{"model": "org/d"}', --tokenizer, org/t)", "m,t", "org/d (-sc) and org/t"},
      {R"(--speculative_config, '{"method": "ngram"}')", "m", ""},
      {"--speculative-config.model, org/d", "m", "also needs org/d"},
      {"--code-revision, abc", "m", "remove --code-revision"},
      {"--revision, abc, --tokenizer-revision, abc", "m", ""},
      {"--config, c", "m", "give it --served-model-name"}};
  for (const auto& [args, names, expected] : rows) {
    const std::string warning =
        WeightsWorker{.main = fmt::format("{}, args: [{}]", kPlainVllm, args),
                      .component = "",
                      .weights = names}
            .warning();
    EXPECT_THAT(warning, HasSubstr(expected)) << args;
    EXPECT_EQ(warning.empty(), *expected == '\0') << warning;
  }
}

TEST(Weights, ARolloutKeepsServingWorkersUnlessTheUserSaysOtherwise) {
  const std::pair<const char*, const char*> rows[] = {
      {"", R"({"maxSurge":"25%","maxUnavailable":0})"},
      {"nvidia.com/deployment-rolling-update-max-unavailable: '1'",
       R"({"maxSurge":"25%","maxUnavailable":1})"},
      {"nvidia.com/deployment-rolling-update-max-surge: '0'",
       R"({"maxSurge":0,"maxUnavailable":"25%"})"},
      {"nvidia.com/deployment-strategy: Recreate", "{}"}};
  for (const auto& [annotations, expected] : rows) {
    const json::object workload = WeightsWorker{.annotations = annotations}.workload();
    EXPECT_EQ(encode_json(object_at(workload, "spec.strategy.rollingUpdate")), expected);
    EXPECT_EQ(integer_in(object_in(workload, "spec"), "progressDeadlineSeconds"), INT32_MAX);
  }
}

json::value weights_graph(std::string_view weights, std::string_view first_type = "prefill",
                          std::string_view annotations = "", int replicas = 1) {
  const auto worker = [&](std::string_view type) {
    return fmt::format(
        "{{name: {0}, type: {0}, replicas: {1}, podTemplate: {{spec: {{containers: [{{name: main, "
        "image: x, {2}}}]}}}}}}",
        type, replicas, kStockVllm);
  };
  return decode_yaml(
             fmt::format("{{apiVersion: nvidia.com/v1beta1, kind: DynamoGraphDeployment, "
                         "metadata: {{name: g, annotations: {{dynamod.dev/weights: '{}'}}}}, "
                         "spec: {{annotations: {{{}}}, components: [{}, {}]}}}}",
                         weights, annotations, worker(first_type), worker("decode")))
      .value();
}

TEST(Weights, APrefillGraphChangesThemOnlyAfterItsWorkersHaveStopped) {
  const std::tuple<json::value, json::value, std::size_t> rows[] = {
      {weights_graph("a"), weights_graph("b"), 2},
      {weights_graph(""), weights_graph("b"), 2},
      {nullptr, weights_graph("b"), 0},
      {weights_graph("a"), weights_graph("a@sha256:" + std::string(64, 'a')), 0},
      {weights_graph("a", "worker"), weights_graph("b", "worker"), 0},
      {weights_graph("a", "prefill", "", 0), weights_graph("b"), 0},
      {weights_graph("a"),
       weights_graph("b", "prefill", "nvidia.com/deployment-strategy: Recreate"), 0}};
  for (const auto& [stored, graph, problems] : rows) {
    const AdmissionPlan plan =
        plan_admission({.ns = "team", .object = graph, .old_object = stored}, {.agent_image = "d"});
    EXPECT_EQ(plan.verdict.problems.size(), problems) << kube::problems_text(plan.verdict.problems);
  }
}

TEST(Weights, TheStatusTellsAFailureFromADownload) {
  const auto pods = [](const char* reason) {
    kube::Pod pod;
    pod.metadata.name = "w-0";
    pod.status.conditions.push_back({.type = std::string(weights::kPodCondition),
                                     .status = kube::ConditionStatus::kFalse,
                                     .reason = reason,
                                     .message = "text"});
    pod.status.init_container_statuses.emplace_back().last_state.terminated.emplace();
    return std::vector{std::make_shared<const kube::Pod>(std::move(pod))};
  };
  EXPECT_EQ(pod_trouble(pods("NoSpace")), "pod w-0: cannot get its weights: NoSpace: text");
  EXPECT_EQ(weights_progress(pods("NoSpace")), "");
  EXPECT_EQ(pod_trouble(pods("Downloading")), "");
  EXPECT_EQ(weights_progress(pods("Downloading")),
            "pod w-0 waits for its weights: Downloading: text");
}

}  // namespace
}  // namespace dynamod::controllers::graph
