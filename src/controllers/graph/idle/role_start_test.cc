#include "controllers/graph/idle/role_start.h"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::controllers::graph {
namespace {

using enum PodProgress;

constexpr WallTime kNow = WallTime() + std::chrono::hours(1);

kube::Pod starting(Duration age = std::chrono::minutes(10)) {
  kube::Pod pod;
  pod.metadata.creation_timestamp = kNow - age;
  pod.spec.node_name = "node";
  pod.status.container_statuses = {{.name = "main"}};
  return pod;
}

kube::Pod ready() {
  kube::Pod pod = starting();
  pod.status.conditions = {{.type = "Ready", .status = kube::ConditionStatus::kTrue}};
  return pod;
}

kube::Pod unplaced() {
  return {};
}

kube::Pod unpulled(Duration age) {
  kube::Pod pod = starting(age);
  pod.status.container_statuses[0].state.waiting.emplace().reason = "ImagePullBackOff";
  return pod;
}

kube::Pod restarted(int restarts) {
  kube::Pod pod = starting();
  pod.status.container_statuses[0].restart_count = restarts;
  pod.status.container_statuses[0].last_state.terminated.emplace().exit_code = 1;
  return pod;
}

kube::Pod crashed(int crashes) {
  kube::Pod pod = restarted(crashes - 1);
  pod.status.container_statuses[0].state.waiting.emplace().reason = "CrashLoopBackOff";
  return pod;
}

struct Row {
  const char* name;
  std::vector<kube::Pod> pods;
  PodProgress expected;
  int nodes = 1;
  std::string refusal = {};
  bool is_available = false;
};

RoleStart judge(const Row& row) {
  kinds::Component wanted;
  wanted.replicas = 2;
  if (row.nodes > 1) wanted.multinode.emplace().node_count = row.nodes;
  const auto stored = std::make_shared<kinds::DynamoComponentDeployment>();
  if (row.is_available)
    stored->status.conditions = {{.type = "Available", .status = kube::ConditionStatus::kTrue}};
  ObservedComponent role{.stored = stored};
  for (const kube::Pod& pod : row.pods) role.pods.push_back(std::make_shared<kube::Pod>(pod));
  if (!row.refusal.empty()) {
    const json::object condition{
        {"type", "ReplicaFailure"}, {"status", "True"}, {"message", row.refusal}};
    role.workload = std::make_shared<Child>(
        Child{.status = json::object{{"conditions", json::array{condition}}}});
  }
  return judge_start(wanted, role, kNow);
}

TEST(JudgeStart, GivesUpOnlyOnTroubleThatLasts) {
  const std::vector<Row> rows{
      {"no pod yet", {}, kAwaitRoom},
      {"no GPU", {unplaced(), unplaced()}, kAwaitRoom},
      {"a quota", {}, kAwaitRoom, 1, "pods is forbidden: exceeded quota: gpus"},
      {"a policy", {}, kHopeless, 1, "pods is forbidden: violates PodSecurity"},
      {"a long start", {starting(std::chrono::minutes(50)), ready()}, kStarting},
      {"a first failed pull", {unpulled(std::chrono::seconds(20))}, kStarting},
      {"a missing image", {unpulled(std::chrono::minutes(2))}, kHopeless},
      {"two crashes", {crashed(2)}, kStarting},
      {"the third attempt", {restarted(2)}, kStarting},
      {"three crashes", {crashed(3)}, kHopeless},
      {"the fourth attempt", {restarted(3)}, kHopeless},
      {"one of two fails", {crashed(3), ready()}, kSomeFail},
      {"one of two has a GPU", {unplaced(), ready()}, kServing},
      {"ready and not counted", {ready(), ready()}, kStarting},
      {"ready and counted", {ready(), ready()}, kServing, 1, "", true},
      {"half a group", {starting(), unplaced()}, kAwaitRoom, 2},
      {"groups that are not counted", {ready(), ready(), ready(), ready()}, kStarting, 2}};
  for (const Row& row : rows) {
    const RoleStart start = judge(row);
    EXPECT_EQ(start.progress, row.expected) << row.name;
    EXPECT_TRUE(start.progress != kHopeless || !start.trouble.empty()) << row.name;
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
