// What a rendered worker pod does about its cache volume, its QoS class, a proxy and the platform.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/injection/agent_resources.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/render_component.h"

namespace dynamod::controllers::graph {
namespace {

constexpr const char* kWithOwnPort =
    "dynamod.dev/agent: inject, dynamod.dev/engine-loopback: 'false'";

struct PlatformPod {
  std::string engine = "args: [m]";
  std::string volume = "emptyDir: {}";
  std::string more_containers = {};
  std::string annotation = "dynamod.dev/agent: inject";
  Platform platform = {};

  [[nodiscard]] json::object spec() const {
    kinds::DynamoComponentDeployment worker;
    worker.metadata = {.name = "w", .ns = "team"};
    worker.spec.type = "worker";
    worker.spec.backend_framework = "vllm";
    worker.spec.model_ref = kinds::ModelRef{.name = "m"};
    worker.spec.pod_template =
        decode_yaml(fmt::format("{{metadata: {{annotations: {{{}}}}}, spec: {{volumes: [{{name: "
                                "dynamod-adapters, {}}}], containers: [{{name: main, {}}}, {}]}}}}",
                                annotation, volume, engine, more_containers))
            .value();
    (void)complete_worker(worker.spec, "vllm");
    const auto objects =
        render_component(worker, {.agent_image = "dynamod:1", .platform = platform});
    json::object result = object_at(objects.value().front().object, "spec.template.spec");
    const std::string once = encode_json(result);
    move_engine_behind_agent(worker.spec);
    if (!platform.has_ipv6_pods) EXPECT_TRUE(add_agent(result, worker.spec, "dynamod:1"));
    EXPECT_EQ(encode_json(result), once);
    return result;
  }

  [[nodiscard]] json::object container(std::string_view name) const {
    return *named(array_in(spec(), "containers"), name);
  }

  [[nodiscard]] std::string agent_variable(std::string_view name) const {
    return literal_env(array_in(container(kAgentContainer), "env"), name).value_or("");
  }

  [[nodiscard]] std::string agent_resources() const {
    return encode_json(object_in(container(kAgentContainer), "resources"));
  }
};

TEST(CacheVolume, TheCacheStaysWithinWhatTheKubeletTolerates) {
  const std::string limited = "args: [m], resources: {limits: {ephemeral-storage: 2000}}";
  const std::string own = "{name: dynamod-agent, ";
  const std::tuple<PlatformPod, const char*, const char*> rows[] = {
      {{}, "", "20"},
      {{.volume = "emptyDir: {sizeLimit: 1k}"}, "900", "20"},
      {{.volume = "emptyDir: {sizeLimit: '0'}"}, "", "20"},
      {{.engine = limited}, "900", "20"},
      {{.engine = limited, .volume = "emptyDir: {sizeLimit: 3k}"}, "2700", "20"},
      {{.more_containers = own + "resources: {limits: {ephemeral-storage: 100}}}"}, "90", "20"},
      {{.engine = limited,
        .more_containers = own + "env: [{name: DYNAMOD_CACHE_SIZE, value: 5GB}]}"},
       "5GB",
       "20"},
      {{.volume = "emptyDir: {medium: Memory}",
        .more_containers = own + "resources: {limits: {memory: 2k}}}"},
       "900",
       ""},
      {{.engine = limited, .volume = "hostPath: {path: /c}"}, "", "20"},
      {{.engine = limited, .volume = "persistentVolumeClaim: {claimName: c}"}, "", ""},
  };
  for (const auto& [pod, size, keep_free] : rows) {
    EXPECT_EQ(pod.agent_variable("DYNAMOD_CACHE_SIZE"), size) << pod.engine << pod.volume;
    EXPECT_EQ(pod.agent_variable("DYNAMOD_CACHE_KEEP_FREE"), keep_free) << pod.volume;
  }
  EXPECT_EQ(PlatformPod{.engine = limited}.agent_resources(),
            R"({"limits":{"ephemeral-storage":"1k"}})");
  const PlatformPod large{.engine = limited, .volume = "emptyDir: {sizeLimit: 200Gi}"};
  EXPECT_EQ(large.agent_resources(),
            R"({"limits":{"ephemeral-storage":"200Gi"},"requests":{"ephemeral-storage":"10Gi"}})");
}

TEST(CacheVolume, AHostPathThatTheKubeletCreatesIsSharedFirst) {
  const json::object made = PlatformPod{.volume = "hostPath: {path: /c}"}.spec();
  EXPECT_EQ(string_at(made, "initContainers[0].name"), kCacheInitContainer);
  EXPECT_EQ(encode_json(object_in(made, "securityContext")),
            R"({"supplementalGroups":[65532],"fsGroup":1000})");
  EXPECT_THAT(cache_volume_warnings(made), ::testing::IsEmpty());
  const json::object prepared =
      PlatformPod{.volume = "hostPath: {path: /c, type: Directory}"}.spec();
  EXPECT_FALSE(prepared.contains("initContainers"));
  EXPECT_THAT(cache_volume_warnings(prepared), ::testing::SizeIs(1));
  json::object with_group = prepared;
  make_object(with_group, "securityContext")["supplementalGroups"] = json::array{65532};
  EXPECT_THAT(cache_volume_warnings(with_group), ::testing::IsEmpty());
}

TEST(AgentResources, AGuaranteedPodStaysGuaranteed) {
  PlatformPod pod{
      .engine = "args: [m], resources: {requests: {cpu: 4000m}, limits: {cpu: 4, memory: 8Gi}}"};
  EXPECT_THAT(pod.agent_resources(), ::testing::HasSubstr(R"("cpu":"900m")"));
  pod.annotation = kWithOwnPort;
  EXPECT_EQ(pod.agent_resources(), R"({"requests":{"cpu":"500m","memory":"512Mi"},)"
                                   R"("limits":{"cpu":"500m","memory":"512Mi"}})");
  pod.more_containers = "{name: burstable}";
  EXPECT_THAT(pod.agent_resources(), ::testing::HasSubstr(R"("cpu":"10m")"));
}

TEST(AgentResources, ACarrierInAGuaranteedPodAsksForNoWholeCpu) {
  const json::object engine{
      {"resources", {{"limits", json::object{{"cpu", "16"}, {"memory", "8Gi"}}}}}};
  const json::object pod{{"containers", json::array(1, engine)}};
  EXPECT_EQ(text_at(agent_resources(pod, engine, AgentRole::kCarrier), "limits.cpu"), "900m");
}

TEST(AgentProxy, IsTheEngines) {
  const PlatformPod pod{
      .engine = "args: [m], env: [{name: P, value: 'http://p'}, {name: HTTPS_PROXY, value: $(P)}]"};
  EXPECT_EQ(pod.agent_variable("DYNAMOD_ENGINE_ENV_HTTPS_PROXY"), "http://p");
}

TEST(Platform, OpenShiftAssignsTheGroup) {
  EXPECT_TRUE(object_in(PlatformPod().spec(), "securityContext").contains("fsGroup"));
  EXPECT_FALSE(PlatformPod{.platform = {.assigns_ids = true}}.spec().contains("securityContext"));
}

TEST(Platform, AnEngineListensOnThePodsFamilyAndItsAgentFollows) {
  const std::string sglang = "command: [sglang, serve], args: [m, --port, '81']";
  const Platform ipv6{.has_ipv6_pods = true};
  const std::tuple<PlatformPod, const char*, const char*> rows[] = {
      {{.platform = ipv6}, "--host 127.0.0.1", ""},
      {{.annotation = kWithOwnPort, .platform = ipv6}, "--host ::", ""},
      {{.engine = sglang, .annotation = kWithOwnPort}, "--host 0.0.0.0", ""},
      {{.engine = sglang, .annotation = kWithOwnPort, .platform = ipv6},
       "--host ::",
       "http://[::1]:81"},
      {{.engine = "command: [sglang, serve, m, '--host=::']", .annotation = kWithOwnPort},
       "--host=::",
       "http://[::1]:30000"},
      {{.engine = "command: [vllm, serve, m]",
        .annotation = "dynamod.dev/agent: inject, dynamod.dev/gateway: 'true'",
        .platform = ipv6},
       "--host 127.0.0.1",
       ""},
  };
  for (const auto& [pod, host, url] : rows) {
    EXPECT_THAT(fmt::format("{}", fmt::join(words_of(pod.container("main")), " ")),
                ::testing::HasSubstr(host));
    EXPECT_EQ(pod.agent_variable("DYNAMOD_ENGINE_URL"), url) << pod.engine;
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
