// Which pods are endpoints, and what a pod says about its worker.
#include "controllers/model/workers/members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controllers/model/state/debt_record.h"
#include "kinds/model/dynamo_model.h"
#include "kube/decode.h"

namespace dynamod::controllers::model {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

kube::Pod pod(const std::string& name, const std::string& ip = "10.0.0.1") {
  kube::Pod result;
  result.metadata.name = name;
  result.metadata.ns = "prod";
  result.metadata.uid = name + "-uid";
  result.metadata.annotations = {{std::string(kinds::kBaseModelAnnotation), "qwen"}};
  result.spec.containers.emplace_back();
  result.spec.containers[0].name = "main";
  result.status.phase = "Running";
  result.status.pod_ip = ip;
  result.status.conditions.push_back({.type = "Ready", .status = kube::ConditionStatus::kTrue});
  result.status.conditions.push_back(
      {.type = "ContainersReady", .status = kube::ConditionStatus::kTrue});
  result.status.container_statuses.emplace_back();
  result.status.container_statuses[0].name = "main";
  result.status.container_statuses[0].container_id = "containerd://" + name;
  return result;
}

kube::EndpointSlice slice(const std::vector<kube::Pod>& pods,
                          const std::string& service = "dynamo-model-1") {
  kube::EndpointSlice result;
  result.metadata.labels = {{std::string(kube::kServiceNameLabel), service}};
  for (const kube::Pod& p : pods) {
    kube::SliceEndpoint endpoint;
    endpoint.addresses = {p.status.pod_ip};
    endpoint.target_ref = kube::EndpointTarget{"Pod", "prod", p.metadata.name, p.metadata.uid};
    result.endpoints.push_back(endpoint);
  }
  return result;
}

Members join(const std::vector<kube::Pod>& pods, const std::vector<kube::EndpointSlice>& slices) {
  std::vector<PodPtr> shared_pods;
  std::vector<SlicePtr> shared_slices;
  for (const auto& p : pods) shared_pods.push_back(std::make_shared<kube::Pod>(p));
  for (const auto& s : slices) shared_slices.push_back(std::make_shared<kube::EndpointSlice>(s));
  return join_members("qwen", shared_pods, shared_slices, kWorkerPort);
}

TEST(JoinMembers, KnowsWhetherAnAgentHasStarted) {
  const struct {
    const char* command;
    const char* container_id;
    const char* phase;
    bool has_started;
  } cases[] = {
      {"dynamod agent", "crashed", "Running", true},
      {"dynamod agent", "", "Pending", false},
      {"dynamod agent", "evicted", "Failed", false},
      {"python3 -m dynamo.vllm", "crashed", "Running", false},
  };

  for (const auto& one : cases) {
    kube::Pod down = pod("w-0");
    down.spec.containers[0].command = {"sh", "-c", one.command};
    down.status.phase = one.phase;
    down.status.container_statuses[0].container_id = one.container_id;
    down.status.container_statuses[0].state.waiting.emplace();
    EXPECT_EQ(join({down}, {}).all.at(0).has_started_agent, one.has_started)
        << one.command << " " << one.phase;
  }
}

TEST(JoinMembers, KnowsHowFarAPodHasCome) {
  using Detail = kube::ContainerStateDetail;
  using enum Arrival;

  const struct {
    const char* node;
    const char* ip;
    kube::ContainerState state;
    Arrival arrival;
  } cases[] = {
      {"", "", {}, kUnscheduled},
      {"n", "", {.waiting = Detail{.reason = "ContainerCreating"}}, kScheduled},
      {"n", "10.0.0.1", {.waiting = Detail{.reason = "PodInitializing"}}, kRunning},
      {"n", "10.0.0.1", {.terminated = Detail{.exit_code = 0}}, kRunning},
      {"n", "10.0.0.1", {.terminated = Detail{.exit_code = 1}}, kNotExpected},
      {"n", "10.0.0.1", {.waiting = Detail{.reason = "CrashLoopBackOff"}}, kNotExpected},
      {"n", "", {.waiting = Detail{.reason = "ImagePullBackOff"}}, kNotExpected},
  };

  for (const auto& one : cases) {
    kube::Pod coming = pod("w-0", one.ip);
    coming.spec.node_name = one.node;
    coming.status.init_container_statuses.push_back({.name = "init", .state = one.state});
    EXPECT_EQ(join({coming}, {}).all.at(0).arrival, one.arrival) << &one - cases;
  }
}

TEST(JoinMembers, KnowsWhetherAnAgentSharesFiles) {
  kube::Pod agent = pod("w-0");
  EXPECT_FALSE(join({agent}, {}).all.at(0).shares_files);
  agent.spec.containers[0].env.push_back({.name = "DYNAMOD_PEER_TOKEN_FILE"});
  EXPECT_FALSE(join({agent}, {}).all.at(0).shares_files);
  agent.spec.containers[0].env[0].value = "/token";
  EXPECT_TRUE(join({agent}, {}).all.at(0).shares_files);
  agent.spec.containers[0].env.clear();
  agent.spec.containers[0].args = {"--peer-token-file=/token"};
  EXPECT_TRUE(join({agent}, {}).all.at(0).shares_files);
}

TEST(JoinMembers, QuotesOnlyTheErrorOfACrashedContainer) {
  kube::Pod crashed = pod("w-0");
  crashed.status.conditions.clear();
  crashed.status.container_statuses[0].state.terminated = {
      .reason = "Error", .message = "a\n\x1b[31mOSError: gated\x1b[0m\nb\n", .exit_code = 1};
  const Members members = join_members("qwen", {std::make_shared<kube::Pod>(crashed)}, {}, {});
  EXPECT_EQ(members.all.at(0).pod_message,
            "container main ended with exit code 1: Error: OSError: gated");
}

TEST(JoinMembers, OneEntryForEachPodThatASliceNames) {
  const auto a = pod("w-1");
  const auto b = pod("w-0", "10.0.0.2");
  const auto members = join({a, b}, {slice({a, b}), slice({a}, "component")});
  ASSERT_EQ(members.all.size(), 2);
  EXPECT_EQ(members.all[0].pod_name, "w-0");
  EXPECT_EQ(members.all[0].origin, "http://10.0.0.2:9090");
  EXPECT_TRUE(members.all[0].is_in_service && members.all[1].is_in_service);
  EXPECT_EQ(members.services, 2);
}

TEST(JoinMembers, APodThatNoSliceNamesDoesNotCount) {
  const auto members = join({pod("w-0")}, {});
  ASSERT_EQ(members.all.size(), 1);
  EXPECT_FALSE(members.all[0].is_in_service);
  EXPECT_EQ(members.services, 0);
}

TEST(JoinMembers, ATerminatingPodDoesNotCount) {
  auto leaving = pod("w-0");
  leaving.metadata.deletion_timestamp = WallTime{};
  const auto members = join({leaving}, {slice({leaving})});
  EXPECT_FALSE(members.all[0].is_in_service);
  EXPECT_TRUE(members.all[0].terminating);
}

TEST(JoinMembers, APodOfAnotherBaseModelWithTheSameHashIsLeftAlone) {
  auto other = pod("w-0");
  other.metadata.annotations[std::string(kinds::kBaseModelAnnotation)] = "llama";
  const auto members = join({other}, {slice({other})});
  EXPECT_THAT(members.all, IsEmpty());
  ASSERT_EQ(members.warnings.size(), 1);
  EXPECT_THAT(members.warnings[0].message, HasSubstr("llama"));
}

TEST(JoinMembers, AnAddressThatIsNotThePodsIsNeverCalled) {
  const auto p = pod("w-0");
  auto forged = slice({p});
  forged.endpoints[0].addresses = {"169.254.169.254"};
  const auto members = join({p}, {forged});
  EXPECT_EQ(members.all[0].origin, "http://10.0.0.1:9090");
  ASSERT_EQ(members.warnings.size(), 1);
  EXPECT_THAT(members.warnings[0].message, HasSubstr("169.254.169.254"));
}

TEST(Identify, WritesIpv6InBrackets) {
  const auto members = join({pod("w-0", "fd00::1")}, {});
  EXPECT_EQ(members.all[0].origin, "http://[fd00::1]:9090");
}

TEST(Identify, ARestartIsAnotherIncarnation) {
  auto p = pod("w-0");
  const auto before = identify(p, kWorkerPort);
  p.status.container_statuses[0].restart_count = 1;
  EXPECT_NE(identify(p, kWorkerPort).incarnation, before.incarnation);
}

TEST(Identify, LooksAtTheContainerThatDeclaresThePort) {
  auto p = pod("w-0");
  p.spec.containers.emplace_back();
  p.spec.containers[1].name = "engine";
  p.spec.containers[1].ports.push_back({.name = "system", .container_port = 9090});
  p.status.container_statuses.emplace_back();
  p.status.container_statuses[1].name = "engine";
  p.status.container_statuses[1].container_id = "engine-id";
  EXPECT_EQ(identify(p, kWorkerPort).incarnation, "engine-id#0");
}

TEST(Identify, FollowsAnAgentThatIsANativeSidecar) {
  auto p = pod("w-0");
  p.spec.init_containers.push_back({.name = "agent", .ports = {{.container_port = 9090}}});
  p.status.init_container_statuses.push_back(
      {.name = "agent", .container_id = "agent-id", .restart_count = 2});
  EXPECT_EQ(identify(p, kWorkerPort).incarnation, "agent-id#2");
}

TEST(JoinMembers, FindsAnEngineWithOneBatchSlot) {
  const auto has_one_slot = [](std::vector<std::string> args, std::vector<std::string> agent = {}) {
    auto p = pod("w-1");
    p.spec.containers[0].args = std::move(args);
    p.spec.init_containers.push_back({.name = "agent", .args = std::move(agent)});
    return join({pod("w-0"), p}, {}).has_one_batch_slot;
  };
  EXPECT_TRUE(has_one_slot({"python3", "-m", "dynamo.vllm", "--enable-lora"}));
  EXPECT_FALSE(has_one_slot({"python3", "-m", "dynamo.vllm", "--enable-lora", "--max_loras=4"}));
  EXPECT_TRUE(has_one_slot({"m", "--enable-lora"}, {"agent", "--engine=vllm"}));
  EXPECT_TRUE(has_one_slot({"m", "--enable-lora"}, {"agent", "--engine", "vllm"}));
  EXPECT_FALSE(has_one_slot({"--enable-lora"}, {"agent", "--engine=sglang"}));
  EXPECT_FALSE(has_one_slot({"m", "--enable-lora"}));
}

TEST(Identify, IsCallableWhenItsContainersAreReadyNotBefore) {
  auto p = pod("w-0");
  p.status.conditions[0].status =
      kube::ConditionStatus::kFalse;  // a readiness gate may still be closed
  EXPECT_TRUE(identify(p, kWorkerPort).callable);
  p.status.conditions[1].status = kube::ConditionStatus::kFalse;
  EXPECT_FALSE(identify(p, kWorkerPort).callable);
  p = pod("w-0", "");
  EXPECT_FALSE(identify(p, kWorkerPort).callable);
}

TEST(PrefillGroup, IsOnlyOfVllmPrefillWorkers) {
  auto p = pod("w-0");
  p.spec.containers[0].args = {"-m", "dynamo.vllm"};
  p.metadata.labels = {{"nvidia.com/dynamo-component-type", "prefill"},
                       {"nvidia.com/dynamo-graph-deployment-name", "g"},
                       {"nvidia.com/selector", "s"}};
  EXPECT_EQ(describe_worker(p, {}).prefill_group, "graph:g");
  p.metadata.labels.erase("nvidia.com/dynamo-graph-deployment-name");
  EXPECT_EQ(describe_worker(p, {}).prefill_group, "workload:s");
  p.metadata.labels["nvidia.com/dynamo-component-type"] = "worker";
  EXPECT_EQ(describe_worker(p, {}).prefill_group, std::nullopt);
  p.metadata.labels["nvidia.com/dynamo-sub-component-type"] = "prefill";
  EXPECT_EQ(describe_worker(p, {}).prefill_group, "workload:s");
  p.spec.containers[0].args = {"-m", "dynamo.sglang"};
  EXPECT_EQ(describe_worker(p, {}).prefill_group, std::nullopt);
}

TEST(Debts, AreReadBackFromTheConditionTheyAreWrittenTo) {
  auto p = pod("w-0");
  EXPECT_THAT(debts_of(p), IsEmpty());
  const json::value patch = debt_patch(p, {"a", "b/c"}, WallTime{});
  EXPECT_EQ(string_at(patch, "metadata.uid"), "w-0-uid");
  const json::value* condition = find_json(patch, "status.conditions[0]");
  ASSERT_NE(condition, nullptr);
  const auto decoded = kube::from_json<kube::PodCondition>(*condition);
  ASSERT_TRUE(decoded);
  p.status.conditions.push_back(*decoded);
  EXPECT_THAT(debts_of(p), ElementsAre("a", "b/c"));
  EXPECT_THAT(find_json(debt_patch(p, {}, WallTime{}), "status.conditions")->as_array(), IsEmpty());
}

TEST(Debts, GarbageInTheConditionIsNoDebt) {
  auto p = pod("w-0");
  p.status.conditions.push_back({.type = std::string(kinds::kAdapterDebtCondition),
                                 .status = kube::ConditionStatus::kTrue,
                                 .message = "not json"});
  EXPECT_THAT(debts_of(p), IsEmpty());
}

}  // namespace
}  // namespace dynamod::controllers::model
