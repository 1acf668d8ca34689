#include "ui/view/workloads.h"

#include <memory>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/document/yaml.h"
#include "kube/decode.h"
#include "kube/pod.h"
#include "kube/validation.h"

namespace dynamod::view {
namespace {

std::shared_ptr<const kube::Pod> deployment_pod(std::string_view deployment, std::string_view hash,
                                                int second, bool is_ready) {
  std::vector<kube::Problem> ignored;
  return std::make_shared<const kube::Pod>(kube::from_json<kube::Pod>(
      decode_yaml(fmt::format(R"(
metadata:
  creationTimestamp: "2026-01-01T00:00:{2:02}Z"
  labels: {{pod-template-hash: {1}}}
  ownerReferences: [{{kind: ReplicaSet, name: {0}-{1}, controller: true}}]
status:
  phase: Running
  conditions: [{{type: ContainersReady, status: "{3}"}}]
)",
                              deployment, hash, second, is_ready ? "True" : "False"))
          .value(),
      ignored));
}

TEST(SupersededPods, NeedALaterReadyPodOfAnotherTemplateInTheirWorkload) {
  const auto crashing = deployment_pod("chat", "old", 10, false);

  const struct {
    std::shared_ptr<const kube::Pod> other;
    bool is_superseded;
  } rows[] = {{deployment_pod("chat", "new", 20, true), true},
              {deployment_pod("chat", "new", 20, false), false},
              {deployment_pod("chat", "old", 20, true), false},
              {deployment_pod("chat", "older", 5, true), false},
              {deployment_pod("code", "new", 20, true), false}};

  for (const auto& [other, is_superseded] : rows) {
    const auto found = superseded_pods(std::vector{crashing, other});
    EXPECT_EQ(found.contains(crashing.get()), is_superseded)
        << other->metadata.controller_owner()->name;
    EXPECT_FALSE(found.contains(other.get()));
  }
}

}  // namespace
}  // namespace dynamod::view
