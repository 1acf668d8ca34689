// The manifests and image mappings of each engine.
#include "local/demo/scenario.h"

#include <gmock/gmock.h>

#include "base/document/yaml.h"
#include "local/bundle/bundle.h"

namespace dynamod::local {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;

DemoSetup setup_of(std::string_view engine) {
  return {.scenario = &scenario(engine),
          .directory = "/demo",
          .hub_cache = "/hub",
          .store_url = "http://store",
          .kubeconfig = "/kubeconfig"};
}

TEST(DemoManifests, TheMockAddsOnlyAGatewayToTheQuickStart) {
  DemoSetup setup = setup_of("mock");
  setup.has_gateway = true;
  const auto manifests = demo_manifests(setup);
  ASSERT_EQ(manifests.size(), 3U);
  EXPECT_THAT(manifests[0].yaml, HasSubstr(R"(dynamod.dev/gateway: "true")"));
  for (const DemoManifest& manifest : std::span(manifests).first(2)) {
    EXPECT_TRUE(
        equal_json(decode_yaml(manifest.yaml)->at("spec"),
                   decode_yaml(bundled_file("examples/quickstart/" + manifest.name))->at("spec")));
  }
}

TEST(DemoManifests, RealEnginesGetTheRealModelAndThePlannedWorkers) {
  for (const char* engine : {"vllm", "plain-vllm"}) {
    DemoSetup setup = setup_of(engine);
    setup.workers = 1;
    for (const DemoManifest& manifest : demo_manifests(setup)) {
      EXPECT_THAT(manifest.yaml, HasSubstr(kDemoModel));
      EXPECT_THAT(manifest.yaml, Not(HasSubstr("Qwen")));
      EXPECT_THAT(manifest.yaml, Not(HasSubstr("replicas: 2")));
    }
  }
}

TEST(DemoManifests, OnDemandHasAGatewayAndAThousandModels) {
  for (const char* engine : {"vllm", "plain-vllm", "dynamo", "mock"}) {
    DemoSetup setup = setup_of(engine);
    setup.on_demand = true;
    const auto manifests = demo_manifests(setup);
    ASSERT_EQ(manifests.size(), 2U);
    EXPECT_THAT(manifests[0].yaml, HasSubstr(R"(dynamod.dev/gateway: "true")"));
    EXPECT_THAT(manifests[0].yaml, HasSubstr(setup.scenario->base_model));
    const std::string& models = manifests[1].yaml;
    const json::value last = decode_yaml(models.substr(models.rfind("---"))).value();
    EXPECT_EQ(string_at(last, "spec.modelName"), "customer-1000");
    EXPECT_EQ(string_at(last, "spec.baseModelName"), setup.scenario->base_model);
  }
}

TEST(DemoManifests, OnlyAGatewayGetsTheFixedPort) {
  DemoSetup setup = setup_of("plain-vllm");
  setup.has_fixed_port = true;
  EXPECT_THAT(demo_manifests(setup)[0].yaml, Not(HasSubstr("gateway")));
  setup.on_demand = true;
  EXPECT_THAT(demo_manifests(setup)[0].yaml, HasSubstr("--extra-address=127.0.0.1:8800"));
  setup.has_fixed_port = false;
  EXPECT_THAT(demo_manifests(setup)[0].yaml, Not(HasSubstr("gateway-args")));
}

TEST(DemoManifests, OnlyPlainVllmGetsTheFlagForItsAccessLog) {
  for (const Scenario& each : scenarios()) {
    const auto has_flag = [](const DemoManifest& one) { return one.yaml.contains("-access-log"); };
    EXPECT_EQ(std::ranges::any_of(demo_manifests(setup_of(each.engine)), has_flag),
              each.engine == "plain-vllm");
  }
}

TEST(CanaryEngine, IsRealOnlyWhereARealOneCanRun) {
  EXPECT_EQ(canary_engine(setup_of("dynamo")), "mock");
  DemoSetup setup = setup_of("vllm");
  EXPECT_EQ(canary_engine(setup), "plain-vllm");
  setup.can_mount = false;
  EXPECT_EQ(canary_engine(setup), "mock");
}

TEST(Scenarios, SayMockExactlyWhenNoRealModelAnswers) {
  for (const Scenario& each : scenarios())
    EXPECT_EQ(each.label.contains("MOCK"), each.weights != Weights::kReal) << each.engine;
}

TEST(DemoImages, UseOnlyTheRuntimeOfTheScenario) {
  const std::vector<node::ImageMapping> defaults = {
      {.pattern = "*/vllm-runtime*",
       .virtualenv = "/r/vllm",
       .variables = {{"HF_HUB_CACHE", "/x"}}},
      {.pattern = "*/dynamo-frontend*", .virtualenv = "/r/dynamo"},
      {.pattern = "dynamod*"}};
  const char* image = "nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest";
  for (const auto& [engine, virtualenv] :
       {std::pair{"vllm", "/r/vllm"}, {"dynamo", "/r/dynamo"}, {"mock", ""}}) {
    const auto images = demo_images(setup_of(engine), defaults);
    const node::ImageMapping& mapping = *node::find_mapping(images, image);
    EXPECT_EQ(mapping.virtualenv, virtualenv);
    EXPECT_THAT(mapping.variables, Not(Contains(Pair("HF_HUB_CACHE", "/x"))));
    EXPECT_THAT(mapping.variables, Not(Contains(Key("KUBECONFIG"))));
    EXPECT_THAT(node::find_mapping(images, "dynamod:1")->variables,
                Contains(Pair("AWS_ENDPOINT_URL", "http://store")));
  }
}

}  // namespace
}  // namespace dynamod::local
