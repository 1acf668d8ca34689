// What `dynamod inject` makes of LeaderWorkerSets, and of StatefulSets whose pods share an engine.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/render/env.h"
#include "install/inject.h"
#include "install/workload_layout.h"

namespace dynamod::install {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr std::string_view kLeaderCall = "vllm serve m --nnodes 2 --node-rank 0";
constexpr std::string_view kFollowerCall = "vllm serve m --nnodes 2 --node-rank 1 --headless";
constexpr std::string_view kAnyRankCall =
    "sglang serve m --host 0.0.0.0 --nnodes 2 --node-rank ${HOSTNAME##*-}";

std::string shell_pod(std::string_view text) {
  return fmt::format(
      "{{spec: {{containers: [{{name: e, image: vllm/vllm-openai:v0.31.0, command: [sh, -c], args: "
      "['{}']}}]}}}}",
      text);
}

std::string leader_worker_set(std::string_view leader, std::string_view follower) {
  return fmt::format(
      "kind: LeaderWorkerSet\nmetadata: {{name: wide}}\n"
      "spec: {{leaderWorkerTemplate: {{size: 2, workerTemplate: {}{}}}}}\n",
      shell_pod(follower), leader.empty() ? "" : ", leaderTemplate: " + shell_pod(leader));
}

std::string stateful_set(std::string_view text, std::string_view policy = "Parallel") {
  return fmt::format(
      "kind: StatefulSet\nmetadata: {{name: wide}}\nspec: {{replicas: 2, "
      "serviceName: ranks, podManagementPolicy: {}, template: {}}}\n",
      policy, shell_pod(text));
}

std::string edited(std::string text, std::string_view from, std::string_view to) {
  return text.replace(text.find(from), from.size(), to);
}

struct InjectedGroup : Injected {
  // Also checks that a second run changes nothing.
  explicit InjectedGroup(const std::string& manifest, const InjectOptions& given = {})
      : Injected(inject_agent(manifest, given).value()),
        object(decode_yaml(yaml.substr(yaml.rfind("---\n"))).value().as_object()) {
    const Injected again = inject_agent(yaml, {}).value();
    EXPECT_EQ(again.yaml, yaml);
    EXPECT_THAT(again.notes, ElementsAre(HasSubstr("already has the agent")));
  }

  [[nodiscard]] const json::object& container(PodRole role, std::size_t index) const {
    return array_at(pod_template_of(object, role), "spec.containers").at(index).as_object();
  }

  [[nodiscard]] std::string variable(PodRole role, std::string_view name) const {
    return controllers::graph::literal_env(array_in(container(role, 1), "env"), name).value_or("");
  }

  [[nodiscard]] bool is_labelled(PodRole role) const {
    return object_at(pod_template_of(object, role), "metadata.labels")
        .contains(kinds::kBaseModelHashLabel);
  }

  json::object object;
};

TEST(InjectGroup, FollowersGetFilesAndFlagsButNoLabel) {
  const std::pair<std::string, bool> rows[] = {
      {leader_worker_set(kLeaderCall, kFollowerCall), true},
      {leader_worker_set("", kAnyRankCall), true},
      {leader_worker_set("vllm serve m -dp 2 -dpl 1", "vllm serve m -dp 2 -dpr 1 --headless"),
       true},
      {leader_worker_set("ray start --head; vllm serve m", "ray start --address=a --block"),
       false}};
  for (const auto& [manifest, calls_engine] : rows) {
    for (const bool for_gateway : {false, true}) {
      SCOPED_TRACE(manifest);
      const InjectedGroup group(manifest, {.for_gateway = for_gateway});
      EXPECT_THAT(group.warnings, IsEmpty());
      EXPECT_TRUE(group.is_labelled(PodRole::kLeader));
      EXPECT_FALSE(group.is_labelled(PodRole::kFollower));
      EXPECT_EQ(group.variable(PodRole::kLeader, "DYNAMOD_GROUP_SIZE"), "$(LWS_GROUP_SIZE)");
      EXPECT_EQ(group.variable(PodRole::kFollower, "DYNAMOD_GROUP_RANK"), "$(LWS_WORKER_INDEX)");
      EXPECT_FALSE(group.container(PodRole::kLeader, 1).contains("livenessProbe"));
      const std::string follower = encode_json(group.container(PodRole::kFollower, 0));
      EXPECT_EQ(follower.contains("--enable-lora"), calls_engine);
      EXPECT_THAT(follower, AllOf(HasSubstr("/dynamod/adapters"), Not(HasSubstr("server-count"))));
    }
  }
}

TEST(InjectGroup, HybridPodsAreAllEndpoints) {
  const InjectedGroup group(leader_worker_set("", "vllm serve m -dp 4 -dpl 2 -dph -dpr $START"));
  EXPECT_FALSE(has_two_templates(group.object));
  EXPECT_TRUE(group.is_labelled(PodRole::kFollower));
  EXPECT_EQ(group.variable(PodRole::kFollower, "DYNAMOD_SUPERVISE"), "true");
  EXPECT_THAT(group.yaml, Not(HasSubstr("DYNAMOD_GROUP")));
}

TEST(InjectGroup, UpdatesBothAgentsAndUndoesWhatNoLongerApplies) {
  const InjectedGroup first(leader_worker_set(kLeaderCall, kFollowerCall), {.image = "old:1"});
  const InjectedGroup hybrid(edited(first.yaml, "--headless", "-dph"), {.image = "new:1"});
  EXPECT_TRUE(hybrid.is_labelled(PodRole::kFollower));
  EXPECT_THAT(hybrid.yaml, AllOf(Not(HasSubstr("old:1")), Not(HasSubstr("DYNAMOD_GROUP")),
                                 Not(HasSubstr("dynamod.dev/follower"))));

  const InjectedGroup wide(stateful_set(kAnyRankCall));
  EXPECT_THAT(InjectedGroup(edited(wide.yaml, "--nnodes 2", "--nnodes 1")).yaml,
              AllOf(Not(HasSubstr("DYNAMOD_GROUP")), Not(HasSubstr("group-leader"))));
}

TEST(InjectGroup, TheFirstPodOfAStatefulSetLeads) {
  const InjectedGroup group("kind: Service\nmetadata: {name: ranks}\n---\n" +
                            stateful_set(kAnyRankCall));
  EXPECT_THAT(group.warnings, IsEmpty());
  EXPECT_EQ(group.variable(PodRole::kLeader, "DYNAMOD_GROUP_LEADER"), "wide-0.ranks");
  EXPECT_EQ(group.variable(PodRole::kLeader, "DYNAMOD_GROUP_FOLLOWERS"), "wide-{rank}.ranks");
  EXPECT_THAT(group.yaml, AllOf(HasSubstr("publishNotReadyAddresses: true"), HasSubstr("pod-index"),
                                HasSubstr("group-leader: wide-0"), HasSubstr("readinessProbe")));
  EXPECT_THAT(InjectedGroup(stateful_set(kAnyRankCall, "OrderedReady")).yaml,
              Not(HasSubstr("readinessProbe")));
}

TEST(InjectGroup, IndependentReplicasAreNoGroup) {
  for (const char* text : {"vllm serve m -tp 8", "[ -n \"$A\" ] && ./start.sh --model m",
                           "ray start --head; ray status --address a; vllm serve m"}) {
    const InjectedGroup group(stateful_set(text));
    EXPECT_THAT(group.yaml, Not(HasSubstr("DYNAMOD_GROUP"))) << text;
    EXPECT_THAT(group.warnings, Not(Contains(HasSubstr("spans nodes")))) << text;
  }
}

TEST(InjectGroup, SaysWhatTheUserHasToDo) {
  const std::pair<std::string, const char*> warnings[] = {
      {stateful_set(kLeaderCall), "ReadWriteMany"},
      {edited(stateful_set(kAnyRankCall), "replicas", "ordinals: {start: 1}, replicas"),
       "no ordinals.start"},
      {stateful_set(kAnyRankCall),
       "set publishNotReadyAddresses: true on the headless Service ranks"},
      {leader_worker_set("vllm serve m --max-lora-rank 64", kFollowerCall), "same --max-lora-rank"},
      {leader_worker_set(kLeaderCall, "./join.sh"), "give it the leader's LoRA flags"}};
  for (const auto& [manifest, text] : warnings)
    EXPECT_THAT(InjectedGroup(manifest).warnings, Contains(HasSubstr(text)));

  const std::string set = leader_worker_set(kLeaderCall, kFollowerCall);
  const std::pair<std::string, const char*> errors[] = {
      {edited(set, "size: 2", "size: 257"), "at most 256 pods"},
      {edited(set, "workerTemplate", "other"), "which container is the engine"},
      {edited(set, "name: e", "ports: [{containerPort: 9090}]"), "workerTemplate: container"}};
  for (const auto& [manifest, text] : errors) {
    const auto injected = inject_agent(manifest, {});
    ASSERT_FALSE(injected) << text;
    EXPECT_THAT(injected.error().message,
                AllOf(HasSubstr("LeaderWorkerSet wide"), HasSubstr(text)));
  }
}

TEST(InjectGroup, TakesAShellThatMakesOnlyFollowersHeadless) {
  const std::string call =
      "R=${HOSTNAME##*-}; H=; [ $R != 0 ] && H=--headless; vllm serve m -n 2 -r $R $H";
  EXPECT_THAT(InjectedGroup(stateful_set(call)).yaml, HasSubstr("DYNAMOD_GROUP_SIZE"));
  // This leader has two API servers, and would not start with the variable.
  const InjectedGroup parallel(leader_worker_set("", call + " -dp 2"));
  EXPECT_THAT(parallel.yaml, Not(HasSubstr("VLLM_ALLOW_RUNTIME_LORA_UPDATING")));
  EXPECT_THAT(parallel.warnings, Contains(HasSubstr("no --api-server-count for pods with")));
}

TEST(InjectGroup, ReadsTheLeadersCallAmongSeveral) {
  const std::pair<std::string_view, std::string_view> rows[] = {
      {"vllm serve m -n 2 -r 0 --port 8080", kFollowerCall},
      {kFollowerCall, "vllm serve m -n 2 -r 0 --port 8080"},
      {"vllm serve m -dp 2 -dpl 1 --port 8080", "vllm serve m -dp 2 -dpr 1 --headless"},
      {"sglang serve m --nnodes 2 --node-rank 0 --port 8080", kAnyRankCall}};
  for (const auto& [first, second] : rows) {
    const std::string text = fmt::format("if [ $R = 0 ]; then {}; else {}; fi", first, second);
    for (const std::string& manifest : {leader_worker_set("", text), stateful_set(text)}) {
      SCOPED_TRACE(manifest);
      const InjectedGroup group(manifest);
      EXPECT_THAT(encode_json(group.container(PodRole::kLeader, 1)),
                  AllOf(HasSubstr("--engine-port=8080"), HasSubstr("DYNAMOD_GROUP_SIZE")));
      EXPECT_THAT(group.warnings, Contains(HasSubstr("in several calls: write")));
      EXPECT_THAT(group.warnings, Not(Contains(HasSubstr("command line as well"))));
    }
  }
}

TEST(InjectGroup, SaysWhereItLooksForTheModel) {
  const auto injected = inject_agent(stateful_set("vllm serve --host 0.0.0.0 a/m"), {});
  ASSERT_FALSE(injected);
  EXPECT_THAT(injected.error().message,
              AllOf(HasSubstr("as the first argument"), HasSubstr("--base-model")));
}

TEST(InjectGroup, AsksForFlagsThatCouldBreakAShellsCommand) {
  const std::pair<const char*, const char*> rows[] = {
      {R"(sglang serve "${ALL[@]}")", "--max-lora-rank 16"},
      {"sglang serve m $ADAPTERS", "--max-lora-rank 16"},
      {"vllm serve $MODEL_ARGS", "--max-loras 8"},
      {"vllm serve m --fully-sharded-loras $EXTRA", "--max-cpu-loras 32"},
      {"vllm serve m --enable-eplb", "--enable-lora"},
      {"vllm serve m -dp 2 --enable-expert-parallel", "--api-server-count 1"},
      {"vllm serve m -dp 2 -dpl 1 $ROLE", "--api-server-count 1"}};
  InjectOptions options;
  options.base_model = "m";
  options.for_gateway = true;
  for (const auto& [call, flag] : rows) {
    const Injected injected =
        inject_agent(edited(stateful_set(call), "v0.31.0", "latest"), options).value();
    EXPECT_THAT(injected.yaml, Not(HasSubstr(flag))) << call;
    EXPECT_THAT(injected.warnings, Contains(HasSubstr(flag))) << call;
  }
}

}  // namespace
}  // namespace dynamod::install
