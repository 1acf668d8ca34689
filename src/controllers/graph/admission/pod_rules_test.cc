// Pod specs that a Deployment may have and a pod may not.
#include "controllers/graph/admission/pod_rules.h"

#include <gmock/gmock.h>

#include "base/document/yaml.h"

namespace dynamod::controllers::graph {
namespace {

struct PodRuleCase {
  const char* spec;
  const char* problem;  // empty if the spec is valid
};

constexpr PodRuleCase kPodRuleCases[] = {
    {"{initContainers: [{image: ' x'}]}", "leading or trailing whitespace"},
    {"{containers: [{ports: [{containerPort: 1}]}, {ports: [{containerPort: 1}]}]}", ""},
    {"{hostNetwork: true, containers: [{ports: [{containerPort: 1}]}, "
     "{ports: [{containerPort: 1, protocol: TCP}]}]}",
     "only one container may have the port 1"},
    {"{hostNetwork: true, containers: [{ports: [{containerPort: 1, hostPort: 2}]}]}",
     "hostPort must be the same"},
    {"{nodeName: a, schedulingGates: [{name: b}]}", "both nodeName and schedulingGates"},
    {"{priority: 5}", "set priorityClassName instead"},
    {"{preemptionPolicy: Never}", "set priorityClassName instead"},
    {"{priority: 5, priorityClassName: high}", ""},
    {"{priority: 0, preemptionPolicy: PreemptLowerPriority}", ""},
    {"{overhead: {cpu: 1}}", "set runtimeClassName instead"},
    {"{volumes: [{name: v, image: {}}]}", "needs an image.reference"},
    {"{volumes: [{name: v, image: {reference: x}}]}", ""},
};

TEST(PodRules, RefuseWhatKubernetesRefusesOnlyInAPod) {
  for (const auto& [spec, problem] : kPodRuleCases) {
    const auto result = check_pod_rules(json::object{{"spec", decode_yaml(spec).value()}});
    EXPECT_EQ(result.has_value(), std::string_view(problem).empty()) << spec;
    EXPECT_THAT(result ? "" : result.error().message, ::testing::HasSubstr(problem)) << spec;
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
