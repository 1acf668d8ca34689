// Frontends and workers, as their pods show them.
#include "kinds/worker/dynamo_pod.h"

#include <gtest/gtest.h>

#include "base/document/yaml.h"
#include "kube/decode.h"

namespace dynamod::kinds {
namespace {

kube::PodSpec pod_with(const std::string& container) {
  std::vector<kube::Problem> problems;
  auto spec = kube::from_json<kube::PodSpec>(
      decode_yaml("{containers: [{name: main, " + container + "}]}").value(), problems);
  EXPECT_TRUE(problems.empty()) << container;
  return spec;
}

TEST(FrontendFault, FollowsTheVariablesTheRouterModeAndTheVersion) {
  using enum FrontendFault;
  const std::string on = "{name: DYN_LORA_ENABLED, value: 'true'}";
  const std::string both = "env: [" + on + ", {name: DYN_LORA_ALLOCATION_ENABLED, value: 'false'}]";
  const std::pair<std::string, FrontendFault> cases[] = {
      {"args: []", kVariables},
      {"env: [" + on + "]", kVariables},
      {both, kNone},
      {"env: [{name: DYN_LORA_ENABLED}, {name: DYN_LORA_ALLOCATION_ENABLED}]", kNone},
      {"args: [DYN_LORA_ENABLED=1 DYN_LORA_ALLOCATION_ENABLED=0 frontend]", kNone},
      {"args: [--router-mode=kv], " + both, kNone},
      {"args: [--router-mode=least-loaded]", kRouterMode},
      {"args: [--router-mode=least-loaded], " + both, kRouterMode},
      {"image: 'vllm-runtime:1.2.1'", kNone}};
  for (const auto& [container, fault] : cases)
    EXPECT_EQ(frontend_fault(pod_with(container)), fault) << container;
}

TEST(PredatesHolderRouting, NeedsAnOldVersionThatRunsDynamo) {
  const std::pair<std::string, bool> cases[] = {
      {"image: 'vllm-runtime:1.2.1'", true},
      {"image: 'vllm-runtime:0.9.1', args: [python3, -m, dynamo.vllm]", true},
      {"image: 'vllm-runtime:1.3.0'", false},
      {"image: 'vllm-runtime:latest'", false},
      {"image: 'vllm-runtime:1.2.1', args: [vllm, serve, m]", false},
      {"image: 'vllm-runtime:1.2.1'}, {name: a, args: [agent, --engine=vllm]", false},
      {"image: own, env: [{name: DYNAMOD_RUNTIME_VERSION, value: 1.0.2}]", true}};
  for (const auto& [container, predates] : cases)
    EXPECT_EQ(predates_holder_routing(pod_with(container)), predates) << container;
}

TEST(DynamoNamespaceOf, IsEmptyForThePlainEnginesOfAGraph) {
  const std::string env = "env: [{name: DYN_NAMESPACE, value: prod-east}";
  EXPECT_EQ(dynamo_namespace_of(pod_with(env + "]")), "");
  EXPECT_EQ(dynamo_namespace_of(pod_with(env + ", {name: DYN_COMPONENT, value: worker}]")),
            "prod-east");
}

}  // namespace
}  // namespace dynamod::kinds
