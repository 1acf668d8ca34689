#include "ui/view/pod_start.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/document/yaml.h"
#include "kube/decode.h"
#include "kube/pod.h"
#include "kube/validation.h"

namespace dynamod::view {
namespace {

TEST(KeepsCrashing, NeedsASecondEndAndNoRunningAttempt) {
  const std::pair<const char*, bool> rows[] = {
      {"restartCount: 1, state: {waiting: {reason: CrashLoopBackOff}}", true},
      {"restartCount: 1, state: {terminated: {exitCode: 2}}", true},
      {"restartCount: 0, state: {terminated: {exitCode: 2}}", false},
      {"restartCount: 1, state: {terminated: {exitCode: 0}}", false},
      {"restartCount: 7, state: {running: {}}, lastState: {terminated: {exitCode: 2}}", false},
      {"restartCount: 0, state: {waiting: {reason: ContainerCreating}}", false}};
  for (const auto& [fields, expected] : rows) {
    for (const std::string list : {"containerStatuses", "initContainerStatuses"}) {
      std::vector<kube::Problem> ignored;
      const auto pod = kube::from_json<kube::Pod>(
          decode_yaml("status: {" + list + ": [{name: c, " + fields + "}]}").value(), ignored);
      EXPECT_EQ(keeps_crashing(pod), expected) << fields;
    }
  }
}

}  // namespace
}  // namespace dynamod::view
