// What injection makes of an engine's flags, keys and volumes, and what it tells the user.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::string_view kSglangCommand = "command: [python3, -m, sglang.launch_server]";
constexpr std::string_view kSecretSource = "valueFrom: {secretKeyRef: {name: s, key: k}}";

struct InjectedPod {
  json::object spec;
  json::object engine;
  json::object agent;
  std::string warning;

  [[nodiscard]] std::string args() const {
    return fmt::format("{}", fmt::join(texts_in(engine, "args"), " "));
  }

  [[nodiscard]] bool loads_at_run_time() const {
    return named(array_in(engine, "env"), "VLLM_ALLOW_RUNTIME_LORA_UPDATING") != nullptr;
  }

  // The value, or the source as JSON; "" if the agent has no such variable.
  [[nodiscard]] std::string agent_variable(std::string_view name) const {
    const json::object* entry = named(array_in(agent, "env"), name);
    if (entry == nullptr) return "";
    const json::value* source = value_in(*entry, "valueFrom");
    return source != nullptr ? encode_json(*source) : std::string(text_in(*entry, "value"));
  }

  [[nodiscard]] std::string agent_mounts() const {
    std::string text;
    for (const json::value& mount : array_in(agent, "volumeMounts")) {
      if (true_in(fields_of(mount), "readOnly")) text += string_at(mount, "mountPath") + ";";
    }
    return text;
  }
};

// Also checks that completing the worker again changes nothing, as both controllers do it. The
// engine keeps its port, so that only the flags for adapters show.
InjectedPod injected(std::string_view engine, std::string_view more_containers = "",
                     std::string_view agent_annotation = "inject") {
  kinds::ComponentDeploymentSpec worker;
  worker.name = "Worker";
  worker.type = "worker";
  worker.backend_framework = "vllm";
  worker.model_ref = kinds::ModelRef{.name = "m"};
  worker.pod_template =
      decode_yaml(fmt::format("{{metadata: {{annotations: {{dynamod.dev/engine-loopback: 'false', "
                              "dynamod.dev/agent: "
                              "'{}'}}}}, spec: {{containers: [{{name: main, {}}}, {}]}}}}",
                              agent_annotation, engine, more_containers))
          .value();
  (void)complete_worker(worker, "vllm");
  const std::string once = encode_json(worker.pod_template);
  (void)complete_worker(worker, "vllm");
  EXPECT_EQ(encode_json(worker.pod_template), once);
  InjectedPod pod{.spec = kinds::template_spec(worker.pod_template),
                  .engine = kinds::main_container(worker.pod_template),
                  .agent = {},
                  .warning = review_worker(worker, "vllm").value_or(Addition{}).message};
  if (!has_agent(worker)) return pod;
  EXPECT_TRUE(add_agent(pod.spec, worker, "dynamod:1"));
  const std::string with_agent = encode_json(pod.spec);
  EXPECT_TRUE(add_agent(pod.spec, worker, "dynamod:1"));
  EXPECT_EQ(encode_json(pod.spec), with_agent);
  pod.agent = fields_of(array_in(pod.spec, "containers").back());
  return pod;
}

struct FlagRow {
  const char* engine;
  const char* args;
  const char* warning = "";  // a part of it
};

void expect_flags(const InjectedPod& pod, const FlagRow& row) {
  EXPECT_EQ(pod.args(), row.args) << row.engine;
  EXPECT_THAT(pod.warning, HasSubstr(row.warning)) << row.engine;
  EXPECT_EQ(pod.warning.empty(), std::string_view(row.warning).empty()) << pod.warning;
}

TEST(Injection, NeverOverridesTheUsersFlags) {
  const FlagRow rows[] = {
      {"args: [m, --enable_lora, --max_lora_rank, '64']", "m --enable_lora --max_lora_rank 64"},
      {"command: [vllm, serve, m, --max-lora-r=64]", "--enable-lora"},
      {"args: [m, --max-lora-rank, $(R)]", "m --max-lora-rank $(R) --enable-lora"},
      {"args: [$(MODEL)]", "$(MODEL) --enable-lora --max-lora-rank 16"},
      {"args: [--, m]", "--enable-lora --max-lora-rank 16 -- m"},
      {"args: [m, --served-model-name, a, $(X)]", "m --enable-lora --served-model-name a $(X)",
       "unresolved variable"},
      {"args: [--config, c.yaml]", "--config c.yaml --enable-lora", "--config file"},
      {"command: [sglang, serve], args: [--config, c.yaml]", "--config c.yaml",
       "set --host 0.0.0.0 --enable-lora --max-lora-rank 16 --lora-target-modules all in it"},
      {"command: [sglang, serve], args: [m, --lora-path, a, '--ho=::']", "m --lora-path a --ho=::"},
      {"command: [sglang, serve], args: [m, --lora-path, a, --dp=2]",
       "m --lora-path a --dp=2 --host 0.0.0.0", "--dp-size"},
      {"args: [bash, -c, vllm serve m]", "bash -c vllm serve m --enable-lora"},
      {"args: [bash, -c, 'A=(vllm serve m)']", "bash -c A=(vllm serve m)",
       "write --enable-lora into"},
      {"args: [sh, -c, vllm serve $ARGS]", "sh -c vllm serve $ARGS --enable-lora", "unresolved"},
      {"command: [sh, -c], args: [vllm serve m --enable_lora]", "vllm serve m --enable_lora"},
      {"command: [/start.sh]", "", "a script starts the engine"},
      {"args: [m, --no_enable_lora]", "m --no_enable_lora", "remove the flag"},
      {"command: [vllm, serve, m, --enable-lora, --port, $(P)]", "--max-lora-rank 16", "--port"},
      {"command: [vllm, serve, m, --enable-lora, --uds=/s]", "--max-lora-rank 16", "127.0.0.1"}};
  for (const FlagRow& row : rows) expect_flags(injected(row.engine), row);
}

TEST(Injection, AddsOnlyTheFlagsThatADynamoWorkerLacks) {
  const FlagRow rows[] = {
      {"args: [--model=org/lora-base]", "--model=org/lora-base --enable-lora"},
      {"args: [--max_loras, '4']", "--max_loras 4 --enable-lora"},
      {"args: [--enable_lora]", "--enable_lora"},
      {"command: [python3, -m, dynamo.sglang], args: [--max-lora-r=64]",
       "--max-lora-r=64 --enable-lora --lora-target-modules all"},
      {"command: [python3, -m, dynamo.sglang], args: [--disagg-config=c]", "--disagg-config=c",
       "configuration file"},
      {"args: [python3 -m dynamo.vllm]", "python3 -m dynamo.vllm --enable-lora"}};
  for (const FlagRow& row : rows) expect_flags(injected(row.engine, "", "false"), row);
}

TEST(Injection, LetsDataParallelVllmStart) {
  const std::pair<FlagRow, bool> rows[] = {
      {{"-dp=2", "--api-server-count 1"}, true},
      {{"--data_parallel_size, $(N)", "--api-server-count 1"}, true},
      {{"-dp=1", ""}, true},
      {{"-dp=2, -asc=1", ""}, true},
      {{"-dp=2, -dpn=0", ""}, true},
      {{"-dp=2, --headless", "", "no API server"}, true},
      {{"--api_server_count=2", "", "write --api-server-count 1"}, false}};
  for (const auto& [row, loads] : rows) {
    const InjectedPod pod = injected(
        fmt::format("command: [vllm, serve, m, --enable-lora, --max-lora-rank=8, {}]", row.engine));
    expect_flags(pod, row);
    EXPECT_EQ(pod.loads_at_run_time(), loads) << row.engine;
  }
  const InjectedPod shell = injected("command: [sh, -c, vllm serve m -dp 2]");
  EXPECT_TRUE(shell.loads_at_run_time());
  EXPECT_EQ(texts_in(shell.engine, "command").back(),
            "vllm serve m --enable-lora --api-server-count 1 -dp 2");
  const InjectedPod any_rank =
      injected("command: [sh, -c, 'leads || H=--headless; vllm serve m -dp 2 $H']");
  EXPECT_FALSE(any_rank.loads_at_run_time());
  EXPECT_THAT(any_rank.warning, HasSubstr("write --api-server-count 1"));
}

TEST(Injection, WarnsOfParallelSettingsByTheImagesVersion) {
  const std::tuple<const char*, const char*, const char*> rows[] = {
      {"vllm/vllm-openai:v0.36.0", "-dp=2", "mixture-of-experts"},
      {"mirror:5000/vllm/vllm-openai", "-dp=2", "mixture-of-experts"},
      {"vllm/vllm-openai:v0.35.1@sha256:0", "-dp=2, -ep, --enable-eplb", ""},
      {"lmcache/vllm-openai:v0.40.0", "-dp=2", ""},
      {"lmcache/vllm-openai:v0.3.0", "-dp=2, --enable_expert_parallel", "mixture-of-experts"},
      {"vllm", "-ep", ""},
      {"vllm", "--enable-eplb", "--enable-eplb"},
      {"vllm", "--enable-eplb, --no-enable-eplb", ""},
      {"vllm", "-dpm", "only the first rank"},
      {"vllm", "--max-loras=64, --max-cpu-loras=32", "fewer slots in host memory"},
      {"sglang", "--tokenizer-worker-num=1, --node-rank=0, --attn-dp-size=1", ""},
      {"sglang", "--tokenizer-worker-num=2", "only one of SGLang's processes"},
      {"sglang", "--node-rank, $(INDEX)", "pods of rank 0"},
      {"sglang", "--tp=2, --attn-dp-size=2", "holds only 7"},
      {"sglang", "--tp=2, --dp=2, --enable-dp-attention", "holds only 7"},
      {"sglang", "--enable-lora-overlap-loading, --max-device-loras=2, --max-host-loras=5",
       "twice"}};
  for (const auto& [image, flags, warning] : rows) {
    const char* program = std::string_view(image) == "sglang" ? "sglang" : "vllm";
    const InjectedPod pod =
        injected(fmt::format("image: '{}', command: [{}, serve, m, {}]", image, program, flags));
    EXPECT_THAT(pod.warning, HasSubstr(warning)) << image << " " << flags;
    EXPECT_EQ(pod.warning.empty(), std::string_view(warning).empty()) << pod.warning;
  }
}

TEST(Injection, AddsNothingWithWhichTheEngineCannotStart) {
  const InjectedPod pod = injected(
      "image: 'vllm/vllm-openai:v0.31.0', args: [m, -tp=8, -ep, --all2all-backend=deepep_v2]");
  EXPECT_EQ(pod.args(), "m -tp=8 -ep --all2all-backend=deepep_v2");
  EXPECT_FALSE(pod.loads_at_run_time());
  EXPECT_THAT(pod.warning, HasSubstr("leave the experts out"));
}

TEST(Injection, GivesSglangWhatItsSettingsNeedForLora) {
  const auto with = [](std::string_view flags) {
    return injected(fmt::format("{}, args: [--model-path, m, {}]", kSglangCommand, flags));
  };
  const auto disables_fusion = [](const InjectedPod& pod) {
    return named(array_in(pod.engine, "env"), "SGLANG_DISABLE_DSA_INDEXER_FUSION") != nullptr;
  };
  EXPECT_THAT(with("--tp=2, --attn-dp-size=2").args(), HasSubstr("--lora-backend triton"));
  EXPECT_THAT(with("--tp=2").args(), Not(HasSubstr("--lora-backend")));
  EXPECT_THAT(with("--max-host-loras=4").args(), HasSubstr("--max-loras-per-batch 4"));
  EXPECT_TRUE(disables_fusion(with("")));
  EXPECT_FALSE(disables_fusion(with("--lora-target-modules, q_proj")));
}

TEST(Injection, GivesOverlappedLoadingAtMostTwiceAsManyHostSlots) {
  const std::pair<const char*, const char*> rows[] = {
      {"", "--max-loras-per-batch 9 --max-loaded-loras 18"},
      {"--max-device-loras=20", "all --max-loaded-loras 32"},
      {"--max-host-loras=33", "all --max-loras-per-batch 17"}};
  for (const auto& [flags, added] : rows) {
    const InjectedPod pod = injected(
        fmt::format("command: [sglang, serve, m, --enable-lora-overlap-loading, {}]", flags));
    EXPECT_THAT(pod.args(), ::testing::EndsWith(added));
    EXPECT_EQ(pod.warning, "");
  }
}

TEST(Injection, TellsTheAgentOnlyWhatIsCertain) {
  const auto agent_args = [](std::string_view engine) {
    return encode_json(array_in(injected(engine).agent, "args"));
  };
  EXPECT_THAT(agent_args("args: [m, --max_lora_rank=064]"), HasSubstr("--max-lora-rank=64"));
  EXPECT_THAT(agent_args("args: [m, --por, $(P)], env: [{name: P, value: '81'}]"),
              HasSubstr("--engine-port=81"));
  EXPECT_THAT(agent_args("args: [m, --max-lora-rank=8, $(X)]"), Not(HasSubstr("rank")));
  EXPECT_THAT(agent_args("args: [--config, c.yaml]"), Not(HasSubstr("rank")));
  EXPECT_THAT(injected(fmt::format("args: [m, --port=$(P)], env: [{{name: P, {}}}]", kSecretSource))
                  .agent_variable("DYNAMOD_ENGINE_PORT"),
              HasSubstr("secretKeyRef"));
}

TEST(Injection, SharesAKeyFromASecretByReference) {
  const std::pair<const char*, const char*> rows[] = {
      {"args: [m]", "VLLM_API_KEY"},
      {"args: [m, --api_key=$(KEY)]", "KEY"},
      {"command: [sh, -c, 'vllm serve m --api-key \"$KEY\"']", "KEY"},
      {"command: [sh, -c, 'VLLM_API_KEY=$KEY vllm serve m']", "KEY"}};
  for (const auto& [command, variable] : rows) {
    const InjectedPod pod =
        injected(fmt::format("{}, env: [{{name: {}, {}}}]", command, variable, kSecretSource));
    EXPECT_EQ(pod.agent_variable("VLLM_API_KEY"), R"({"secretKeyRef":{"name":"s","key":"k"}})")
        << command;
    // After a rotation, only the engine's container knows the key in use.
    EXPECT_THAT(encode_json(pod.engine.at("lifecycle")), HasSubstr(variable));
    EXPECT_THAT(pod.agent_variable("DYNAMOD_ENGINE_API_KEY_FILE"), HasSubstr("/dynamod/keys/"));
  }
}

TEST(Injection, SharesEnvFromUnderAPrefix) {
  const InjectedPod pod =
      injected("args: [m, --api-key, $(A_KEY)], envFrom: [{secretRef: {name: s}, prefix: A_}]");
  EXPECT_EQ(encode_json(array_in(pod.agent, "envFrom")),
            R"([{"secretRef":{"name":"s"},"prefix":"DYNAMOD_ENGINE_ENV_A_"}])");
  EXPECT_EQ(pod.agent_variable("VLLM_API_KEY"), "$(DYNAMOD_ENGINE_ENV_A_KEY)");
}

TEST(Injection, SharesAMountedKeyFile) {
  const InjectedPod pod = injected(
      "command: [sh, -c, 'vllm serve m --api-key $(cat /keys/k)'], "
      "volumeMounts: [{name: keys, mountPath: /keys}]");
  EXPECT_EQ(pod.agent_variable("DYNAMOD_ENGINE_API_KEY_FILE"), "/keys/k");
  EXPECT_EQ(pod.agent_mounts(), "/keys;");
}

TEST(Injection, NeverRepeatsALiteralKey) {
  for (const char* engine : {"args: [m, --api-key, opensesame]", "args: [m, --api_key=opensesame]",
                             "command: [sglang, serve, m, --api-key, opensesame]",
                             "env: [{name: VLLM_API_KEY, value: opensesame}]"}) {
    const InjectedPod pod = injected(engine);
    const std::string text = encode_json(pod.spec);
    EXPECT_THAT(encode_json(array_in(pod.engine, "env")), HasSubstr("opensesame")) << engine;
    EXPECT_EQ(text.find("opensesame"), text.rfind("opensesame")) << engine;
    EXPECT_THAT(encode_json(object_in(pod.engine, "lifecycle")), HasSubstr("/keys/api-key"));
    EXPECT_EQ(pod.agent_variable("DYNAMOD_ENGINE_API_KEY_FILE"), "/dynamod/keys/api-key");
    EXPECT_EQ(pod.warning, "");
  }
}

TEST(Injection, SaysWhenAKeyCannotBePassedOn) {
  for (const char* engine :
       {"command: [sh, -c, vllm serve m --api-key opensesame]",
        "args: [m, --api-key, opensesame], lifecycle: {postStart: {sleep: {seconds: 1}}}"}) {
    const InjectedPod pod = injected(engine);
    EXPECT_THAT(pod.warning, HasSubstr("take it from a Secret")) << engine;
    EXPECT_THAT(pod.warning + encode_json(pod.agent), Not(HasSubstr("opensesame")));
  }
}

TEST(Injection, KeepsTheKeyThatTheUserGaveTheAgent) {
  const InjectedPod pod =
      injected("args: [m, --api-key, k]", "{name: dynamod-agent, env: [{name: VLLM_API_KEY}]}");
  EXPECT_THAT(encode_json(pod.agent), ::testing::AllOf(HasSubstr(R"({"name":"VLLM_API_KEY"})"),
                                                       Not(HasSubstr("ENGINE_ENV"))));
}

TEST(Injection, GeneratesSglangsAdminKeyInThePod) {
  const std::pair<std::string_view, const char*> rows[] = {
      {kSglangCommand, "command"},
      {"command: [bash, -c, sglang serve m]", "command"},
      {"args: [python3, -m, sglang.launch_server]", "args"}};
  for (const auto& [engine, list] : rows) {
    const InjectedPod pod = injected(engine);
    EXPECT_THAT(texts_in(pod.engine, list).at(2), HasSubstr("export SGLANG_ADMIN_API_KEY"));
    EXPECT_EQ(pod.agent_variable("DYNAMOD_ENGINE_ADMIN_KEY_FILE"), "/dynamod/keys/admin-api-key");
    EXPECT_EQ(pod.agent_mounts(), "/dynamod/keys;");
    EXPECT_EQ(text_at(*named(array_in(pod.spec, "volumes"), "dynamod-keys"), "emptyDir.medium"),
              "Memory");
  }
}

TEST(Injection, GeneratesNoAdminKeyWhereItMustNot) {
  const InjectedPod own = injected(
      fmt::format("{}, env: [{{name: SGLANG_ADMIN_API_KEY, {}}}]", kSglangCommand, kSecretSource));
  EXPECT_EQ(texts_in(own.engine, "command").front(), "python3");
  EXPECT_THAT(own.agent_variable("SGLANG_ADMIN_API_KEY"), HasSubstr("secretKeyRef"));
  EXPECT_THAT(injected("image: sglang, args: [--model, m]").warning,
              HasSubstr("set SGLANG_ADMIN_API_KEY from a Secret"));
  EXPECT_THAT(injected("command: [sglang, serve, m, --grpc-port=1]").warning,
              HasSubstr("remove --grpc-port"));
}

TEST(Injection, SharesTheBaseModelsVolumesReadOnly) {
  struct Row {
    const char* engine;
    const char* mount;
    const char* shared;
    const char* cache = "";
  };

  const Row rows[] = {
      {"args: [/models/m]", "mountPath: /models", "/models;"},
      {"args: [/models2/m]", "mountPath: /models", ""},
      {"args: [/models/../m]", "mountPath: /models", ""},
      {"args: [/models/m]", "mountPath: /models, subPathExpr: $(POD)", ""},
      {"args: [/usr/share/m]", "mountPath: /usr", ""},
      {"env: [{name: HF_HOME, value: /data/hf}]", "mountPath: /data", "/data;", "/data/hf/hub"},
      {"args: [org/m]", "mountPath: /user/.cache", "/user/.cache;", "/user/.cache/huggingface/hub"},
      {"args: [org/m]", "mountPath: /user/.cache/vllm", ""}};
  for (const auto& [engine, mount, shared, cache] : rows) {
    const InjectedPod pod =
        injected(fmt::format("{}, volumeMounts: [{{name: v, {}}}]", engine, mount));
    EXPECT_EQ(pod.agent_mounts(), shared) << engine << " " << mount;
    EXPECT_EQ(pod.agent_variable("DYNAMOD_ENGINE_ENV_HF_HUB_CACHE"), cache) << engine;
  }
}

TEST(Injection, SharesAHubTokenOnlyWithItsHub) {
  const auto with_endpoint = [](std::string_view endpoint) {
    return injected(fmt::format("env: [{{name: HF_ENDPOINT, value: '{}'}}, {{name: HF_TOKEN, {}}}]",
                                endpoint, kSecretSource));
  };
  const InjectedPod mirror = with_endpoint("http://mirror");
  EXPECT_EQ(mirror.agent_variable("DYNAMOD_ENGINE_ENV_HF_ENDPOINT"), "http://mirror");
  EXPECT_THAT(mirror.agent_variable("DYNAMOD_ENGINE_ENV_HF_TOKEN"), HasSubstr("secretKeyRef"));
  EXPECT_EQ(with_endpoint("http://$(HOST)").agent_variable("DYNAMOD_ENGINE_ENV_HF_TOKEN"), "");
  EXPECT_THAT(encode_json(injected("env: [{name: HF_TOKEN, value: literal}]").agent),
              Not(HasSubstr("HF_TOKEN")));
}

TEST(Injection, GivesTheAgentTheAdapterSourcesOfDynamosWorkerAlone) {
  const auto worker = [](std::string_view module, std::string_view endpoint) {
    return injected(
        fmt::format("command: [python3, -m, {}], env: [{{name: AWS_ENDPOINT, value: '{}'}}, "
                    "{{name: AWS_SECRET_ACCESS_KEY, {}}}, {{name: HF_TOKEN, value: literal}}]",
                    module, endpoint, kSecretSource),
        "", "inject', dynamod.dev/gateway: 'true");
  };
  const InjectedPod dynamo = worker("dynamo.vllm", "http://minio");
  EXPECT_EQ(dynamo.agent_variable("DYNAMOD_ENGINE_ENV_AWS_ENDPOINT"), "http://minio");
  EXPECT_THAT(dynamo.agent_variable("DYNAMOD_ENGINE_ENV_AWS_SECRET_ACCESS_KEY"),
              HasSubstr("secretKeyRef"));
  EXPECT_EQ(dynamo.agent_variable("DYNAMOD_ENGINE_ENV_HF_TOKEN"), "literal");
  EXPECT_THAT(encode_json(worker("dynamo.vllm", "http://$(HOST)").agent),
              Not(HasSubstr("secretKeyRef")));
  EXPECT_THAT(encode_json(worker("vllm.entrypoints.openai.api_server", "http://minio").agent),
              Not(HasSubstr("AWS_")));
}

TEST(Injection, CompletesAnAgentOfAnotherName) {
  const InjectedPod pod = injected("args: [m]", "{name: ours, args: [agent, --engine, vllm]}");
  EXPECT_EQ(array_in(pod.spec, "containers").size(), 2U);
  EXPECT_EQ(text_in(pod.agent, "image"), "dynamod:1");
  EXPECT_EQ(integer_in(fields_of(array_in(pod.agent, "ports").at(0)), "containerPort"), 9090);
}

}  // namespace
}  // namespace dynamod::controllers::graph
