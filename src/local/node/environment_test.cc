// Variables of containers, in the words and the order of kubelet.
#include "local/node/environment.h"

#include "base/document/json.h"
#include "local/node/shared_ports.h"

namespace dynamod::node {
namespace {

using ::testing::ElementsAre;

json::object parse(std::string_view text) {
  return decode_json(text).value().as_object();
}

PodObject pod() {
  PodObject pod;
  pod.metadata.name = "web-0";
  pod.metadata.ns = "default";
  pod.metadata.uid = "u-1";
  pod.metadata.labels = {{"app", "web"}, {"tier", "a\"b"}};
  pod.spec = json::object{{"nodeName", "here"}, {"serviceAccountName", "default"}};
  return pod;
}

const PodPlace kPlace{"127.64.1.1", "127.0.0.1", 4, 1 << 30};

Result<Variables> variables(std::string_view container, const ConfigSources& sources = {}) {
  const ContainerSpec spec{.name = "main", .json = parse(container)};
  return container_variables(pod(), spec, sources, kPlace, {{"PATH", "/bin"}});
}

TEST(Environment, LaterVariablesSeeEarlierOnes) {
  const auto found = variables(R"x({"env":[{"name":"A","value":"1"},{"name":"B","value":"$(A)2"},
      {"name":"C","value":"$$(A) $(NONE) $A $"},{"name":"PATH","value":"/x:$(PATH)"}]})x");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->at("B"), "12");
  EXPECT_EQ(found->at("C"), "$(A) $(NONE) $A $");
  EXPECT_EQ(found->at("PATH"), "/x:/bin");
}

TEST(SharedPorts, AreDifferentInEachPod) {
  const auto port_at = [](std::string_view pod_ip, std::string port = "20380") {
    Variables variables{{"DYN_FORWARDPASS_METRIC_PORT", std::move(port)}};
    separate_ports(variables, pod_ip);
    return variables.at("DYN_FORWARDPASS_METRIC_PORT");
  };
  EXPECT_NE(port_at("127.64.1.1"), port_at("127.64.1.2"));
  EXPECT_NE(port_at("127.64.1.1"), port_at("127.65.1.1"));
  EXPECT_EQ(port_at("127.64.1.1", "1234"), "1234");
  EXPECT_EQ(port_at("127.0.0.1"), "20380");  // it shares the host's on purpose
}

TEST(Environment, TakesConfigMapsAndSecrets) {
  const ConfigSources sources{{{"c", {{"K", "v"}}}}, {{"s", {{"P", "secret"}}}}};
  const auto found = variables(R"({"envFrom":[{"prefix":"X_","configMapRef":{"name":"c"}},
      {"secretRef":{"name":"none","optional":true}}],
      "env":[{"name":"S","valueFrom":{"secretKeyRef":{"name":"s","key":"P"}}}]})",
                               sources);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->at("X_K"), "v");
  EXPECT_EQ(found->at("S"), "secret");
}

TEST(Environment, SaysWhatIsMissing) {
  EXPECT_EQ(variables(R"({"envFrom":[{"configMapRef":{"name":"c"}}]})").error().message,
            "configmap \"c\" not found");
  const ConfigSources sources{{}, {{"s", {}}}};
  const auto missing = variables(
      R"({"env":[{"name":"S","valueFrom":{"secretKeyRef":{"name":"s","key":"P"}}}]})", sources);
  EXPECT_EQ(missing.error().message, "couldn't find key P in Secret default/s");
}

TEST(Environment, KnowsTheDownwardApi) {
  const struct {
    std::string_view path;
    std::string_view value;
  } cases[] = {{"metadata.name", "web-0"},      {"metadata.labels['app']", "web"},
               {"metadata.labels['none']", ""}, {"metadata.labels", "app=\"web\"\ntier=\"a\\\"b\""},
               {"spec.nodeName", "here"},       {"status.podIP", "127.64.1.1"},
               {"status.hostIP", "127.0.0.1"}};

  for (const auto& one : cases) EXPECT_EQ(pod_field(pod(), kPlace, one.path), one.value);
  EXPECT_EQ(pod_field(pod(), kPlace, "spec.x").error().message, "unsupported fieldPath: spec.x");
}

TEST(Environment, RoundsResourcesUp) {
  const json::object container =
      parse(R"({"resources":{"limits":{"cpu":"1500m","memory":"100Mi"}}})");
  const auto ask = [&](std::string_view reference) {
    return resource_field(container, kPlace, parse(reference)).value_or("?");
  };
  EXPECT_EQ(ask(R"({"resource":"limits.cpu"})"), "2");
  EXPECT_EQ(ask(R"({"resource":"limits.cpu","divisor":"1m"})"), "1500");
  EXPECT_EQ(ask(R"({"resource":"limits.memory","divisor":"1Mi"})"), "100");
  EXPECT_EQ(ask(R"({"resource":"requests.cpu"})"), "4");
}

TEST(Environment, NamesWhatMustBeFetched) {
  const ContainerSpec spec{.json = parse(R"({"envFrom":[{"configMapRef":{"name":"c"}}],
      "env":[{"name":"A","valueFrom":{"configMapKeyRef":{"name":"c","key":"k"}}},
             {"name":"B","valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}]})")};
  EXPECT_THAT(config_names(spec).config_maps, ElementsAre("c"));
  EXPECT_THAT(config_names(spec).secrets, ElementsAre("s"));
}

}  // namespace
}  // namespace dynamod::node
