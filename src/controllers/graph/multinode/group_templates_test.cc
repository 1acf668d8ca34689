// The commands, probes, labels and agents of a group's leader and followers.
#include <gmock/gmock.h>

#include "controllers/graph/multinode/group_fixture.h"
#include "controllers/graph/multinode/group_pod.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr const char* kWithAgent = "dynamod.dev/agent: inject";
constexpr const char* kWithRay = "nvidia.com/vllm-distributed-executor-backend: ray";

std::string launch_of(const json::object& pod) {
  const json::object& main = first_container(pod);
  return fmt::format("{} {}", fmt::join(texts_in(main, "command"), " "),
                     fmt::join(texts_in(main, "args"), " "));
}

const json::object& group_agent(const json::object& pod) {
  return array_at(pod, "spec.containers").at(1).as_object();
}

std::string group_setting(const json::object& pod, std::string_view name) {
  return literal_env(array_in(group_agent(pod), "env"), name).value_or("");
}

TEST(GroupTemplates, ReadsSizesInEverySpellingAndWithoutGpus) {
  const std::string flags =
      "--distributed-executor-backend mp --nnodes 2 --master-addr $(LWS_LEADER_ADDRESS) "
      "--master-port 29500 --node-rank ";
  const GroupWorker workers[] = {{"args: [--tensor-parallel-size, '16']", 8},
                                 {"args: [--tensor_parallel_size=16]", 8},
                                 {"command: [python3, -m, dynamo.vllm, -tp, '8', -pp, '2']", 8},
                                 {"args: [-tp, $(TP)], env: [{name: TP, value: '16'}]", 8},
                                 {"args: [-tp, $(FROM_CONFIG_MAP)]", 8},
                                 {"args: [--config, c.yaml]", 8},
                                 {"args: [-tp=2]"}};
  for (const GroupWorker& worker : workers) {
    const GroupTemplates group = worker.templates().value();
    EXPECT_THAT(launch_of(group.leader), EndsWith(flags + "0"));
    EXPECT_THAT(launch_of(group.follower), EndsWith(flags + "$(LWS_WORKER_INDEX) --headless"));
    EXPECT_FALSE(group.followers_serve);
    EXPECT_TRUE(
        has_env(array_in(first_container(group.follower), "env"), "VLLM_NIXL_SIDE_CHANNEL_HOST"));
    EXPECT_EQ(worker.warning(), "");
  }
}

TEST(GroupTemplates, AddsOnlyTheFlagsThatTheUserLeftOut) {
  struct Row {
    GroupWorker worker;
    const char* follower;  // the end of its command
    bool followers_serve;
  };

  const Row rows[] = {
      {{"args: [-tp=2, --distributed-executor-backend=mp, --master_addr=a, --master-port=1]", 1,
        kWithRay},
       "--master-port=1 --nnodes 2 --node-rank $(LWS_WORKER_INDEX) --headless",
       false},
      {{"args: [-tp=2, -n=2, -r, $(R)]", 8}, "--master-port 29500 --headless", false},
      {{"args: [-dp=16, -dpl=8, -dpr, $(R), -dpa=a, -dpp=1]", 8},
       "-dpp=1 --data-parallel-hybrid-lb",
       true},
      {{"args: [-dp=2, -dpe, -dpa=a, -dpp=1]", 1},
       "-dpp=1 --data-parallel-rank $(LWS_WORKER_INDEX)",
       true},
      {{"command: [python3, -m, dynamo.sglang]"},
       "sglang --dist-init-addr $(LWS_LEADER_ADDRESS):29500 --nnodes 2 --node-rank "
       "$(LWS_WORKER_INDEX)",
       false},
      {{"command: [python3, -m, dynamo.sglang], args: [--nccl-init-addr=a, --nnodes=2]"},
       "--nnodes=2 --node-rank $(LWS_WORKER_INDEX)",
       false},
      {{"command: [python3, -m, dynamo.mocker], args: [-tp=2]"}, "dynamo.mocker -tp=2", true}};
  for (const Row& row : rows) {
    const GroupTemplates group = row.worker.templates().value();
    EXPECT_THAT(launch_of(group.follower), EndsWith(row.follower));
    EXPECT_EQ(group.followers_serve, row.followers_serve) << row.worker.main;
  }
}

TEST(GroupTemplates, PlainDataParallelismHasOneApiServer) {
  const GroupTemplates group = GroupWorker{"args: [m, -dp=2]", 0, kWithAgent}.templates().value();
  EXPECT_THAT(launch_of(group.leader),
              AllOf(HasSubstr("--api-server-count 1 "), HasSubstr("--data-parallel-size-local 1"),
                    Not(HasSubstr("start-rank")), Not(HasSubstr("hybrid"))));
  EXPECT_THAT(launch_of(group.follower),
              AllOf(HasSubstr("--api-server-count 0"), EndsWith("--headless"),
                    HasSubstr("--data-parallel-start-rank $(LWS_WORKER_INDEX)")));
}

TEST(GroupTemplates, TheAnnotationChoosesRayInsideTheShellsText) {
  const GroupTemplates group =
      GroupWorker{"args: [python3 -m dynamo.vllm -tp 2]", 1, kWithRay}.templates().value();
  EXPECT_THAT(texts_in(first_container(group.leader), "args"),
              ::testing::ElementsAre(AllOf(HasSubstr("ray start --head"),
                                           EndsWith("--distributed-executor-backend ray -tp 2"))));
}

TEST(GroupTemplates, RayWaitsForWhatVllmNeeds) {
  const GroupTemplates elastic = GroupWorker{"args: [--enable-elastic-ep]"}.templates().value();
  EXPECT_THAT(launch_of(elastic.follower), HasSubstr("http://$(LWS_LEADER_ADDRESS):9090/live"));
  const GroupTemplates fixed = GroupWorker{"args: [-dp=2, -dpb=ray]"}.templates().value();
  EXPECT_THAT(launch_of(fixed.leader), HasSubstr("len(ray.nodes()) < 2"));
}

TEST(GroupTemplates, OnlyPodsThatServeLoadsAreEndpoints) {
  const std::string annotations = fmt::format("{}, dynamod.dev/gateway: 'true', {}: 'true'",
                                              kWithAgent, kinds::kAdapterGateAnnotation);
  for (const bool is_hybrid : {false, true}) {
    const GroupWorker worker{is_hybrid ? "args: [m, -dp=2, -dph]" : "args: [m, -tp=2]", 1,
                             annotations, true, "hostNetwork: true"};
    const GroupTemplates group = worker.templates().value();
    for (const json::object* pod : {&group.leader, &group.follower}) {
      const bool serves = is_hybrid || pod == &group.leader;
      const json::object& labels = object_at(*pod, "metadata.labels");
      EXPECT_EQ(text_in(labels, "role"), pod == &group.leader ? "leader" : "worker");
      EXPECT_EQ(labels.contains(kinds::kBaseModelHashLabel), serves);
      EXPECT_EQ(labels.contains(kFollowerLabel), !serves);
      EXPECT_EQ(array_at(*pod, "spec.readinessGates").empty(), !serves);
      EXPECT_EQ(text_at(*pod, "spec.dnsPolicy"), "ClusterFirstWithHostNet");
      EXPECT_EQ(first_container(*pod).contains("livenessProbe"), serves);
      EXPECT_EQ(group_agent(*pod).contains("readinessProbe"), serves);
      EXPECT_FALSE(group_agent(*pod).contains("livenessProbe"));
      EXPECT_EQ(group_setting(*pod, "DYNAMOD_SUPERVISE"), "true");
      EXPECT_EQ(group_setting(*pod, "DYNAMOD_GROUP_LEADER"), is_hybrid ? "" : kLwsLeader);
      EXPECT_EQ(group_setting(*pod, "DYNAMOD_GROUP_RANK"), serves ? "" : kLwsRank);
    }
  }
}

TEST(GroupTemplates, SaysWhatToWrite) {
  const std::pair<GroupWorker, const char*> warnings[] = {
      {{"args: [-tp=8]", 8}, "fits into one pod"},
      {{"args: [-dp=2]", 1}, "only mixture-of-experts"},
      {{"args: [-tp=3]", 2}, "cannot divide 3 ranks among 2 nodes"},
      {{"args: [-tp=4, --nnodes=4]"}, "--nnodes is 4, and nodeCount is 2"},
      {{"args: [-tp=2, --node-rank=0]"}, "all get your --node-rank"},
      {{"args: ['ray start --head; python3 -m dynamo.vllm']"}, "where LWS_WORKER_INDEX is 0"},
      {{"command: [/start.sh]"}, "--node-rank $(LWS_WORKER_INDEX) --headless on the followers"}};
  for (const auto& [worker, text] : warnings) EXPECT_THAT(worker.warning(), HasSubstr(text));

  const std::pair<GroupWorker, const char*> errors[] = {
      {{"args: [m, -dp=4]", 2, kWithAgent}, "write the container's command"},
      {{"args: [-tp=2, -dph]", 1}, "not every pod can have an API server"},
      {{"args: [-dp, $(D), -dph]"}, "write --data-parallel-size-local"},
      {{"command: [python3, -m, vllm.entrypoints.openai.api_server, -tp=2]"}, "`vllm serve`"}};
  for (const auto& [worker, text] : errors) {
    const auto group = worker.templates();
    ASSERT_FALSE(group) << worker.main;
    EXPECT_THAT(group.error().message, AllOf(HasSubstr("component Worker"), HasSubstr(text)));
  }
}

TEST(GroupTemplates, WarnsStockWorkersUntilTheyTakeOneWayOut) {
  const std::string mounted =
      "args: [-tp=2], env: [{name: DYN_LORA_PATH, value: /shared/loras}], "
      "volumeMounts: [{name: v, mountPath: /shared}]";
  EXPECT_THAT((GroupWorker{mounted, 1, "", true, "volumes: [{name: v, emptyDir: {}}]"}.warning()),
              AllOf(HasSubstr("dynamod.dev/gateway"), HasSubstr("ReadWriteMany")));
  const GroupWorker others[] = {
      {mounted, 1, "", true, "volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]"},
      {"args: [-tp=2]", 1, "dynamod.dev/gateway: 'true'", true},
      {"args: [-dp=4]", 2, "", true}};
  for (const GroupWorker& worker : others) EXPECT_EQ(worker.warning(), "");
}

TEST(GroupTemplates, ReportsAnEditedShell) {
  auto worker = GroupWorker{"args: [python3 -m dynamo.vllm -tp 2]", 1, "", true}.written();
  const Addition event = complete_worker(worker.spec, "vllm").back();
  EXPECT_EQ(event.reason, "ShellCommandEdited");
  EXPECT_THAT(event.message, AllOf(HasSubstr("flags for adapters"), HasSubstr("--nnodes 2")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
