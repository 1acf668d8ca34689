#include "controllers/graph/generations/update_plan.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "controllers/graph/generations/handover.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "kinds/worker/next_to_stop.h"
#include "protocol/lora/base_model.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Cause = kinds::MissingCopy::Cause;
using namespace std::chrono_literals;

class PlanUpdate : public ::testing::Test {
 protected:
  using PodPtr = std::shared_ptr<kube::Pod>;

  PlanUpdate() {
    scene_.roles.reserve(2);
    scene_.now = WallTime() + 1h;
  }

  // Adds a role whose Deployment is held, with ready old pods that are named "<name>0" and so on.
  UpdatedRole& add_role(const std::string& name, int replicas, std::string_view type = "worker") {
    UpdatedRole& role = scene_.roles.emplace_back();
    role.wanted.name = name;
    role.wanted.type = type;
    role.wanted.replicas = replicas;
    role.wanted.model_ref = kinds::ModelRef{.name = "base"};
    json::object spec;
    hold_old_pods(spec, {.annotations = {{std::string(kReleasedPods), "0"}}});
    role.workload = std::make_shared<Child>(Child{.spec = spec});
    role.has_newest_template = true;
    for (int number = 0; number < replicas; ++number)
      role.old_pods.push_back(make_pod(name + std::to_string(number), role, "old", 10min));
    return role;
  }

  PodPtr add_new_pod(UpdatedRole& role, const std::string& name, Duration ready_for = 5s) {
    const bool is_apart = scene_.coupling == Coupling::kNewGeneration;
    PodPtr pod = make_pod(name, role, is_apart ? "new" : "old", ready_for);
    role.new_pods.push_back(pod);
    return pod;
  }

  PodPtr make_pod(const std::string& name, const UpdatedRole& role, const std::string& suffix,
                  Duration ready_for) {
    auto pod = pods_[name] = std::make_shared<kube::Pod>();
    pod->metadata.name = name;
    pod->metadata.creation_timestamp = scene_.now - ready_for;
    pod->metadata.labels.emplace(kinds::kBaseModelHashLabel, lora::base_model_hash("base"));
    pod->metadata.owner_references = {{.uid = suffix, .controller = true}};
    pod->status.conditions = {{.type = "Ready",
                               .status = kube::ConditionStatus::kTrue,
                               .last_transition_time = scene_.now - ready_for}};
    kube::Container& main = pod->spec.containers.emplace_back();
    main.name = "main";
    main.args = {"--model", "acme/base", "--disaggregation-mode", role.wanted.type};
    if (scene_.frontends) {
      main.env = {{.name = "DYN_NAMESPACE", .value = "g"},
                  {.name = "DYN_COMPONENT", .value = "worker"},
                  {.name = "DYN_NAMESPACE_WORKER_SUFFIX", .value = suffix}};
    }
    return pod;
  }

  void use_dynamo(Coupling coupling) {
    scene_.coupling = coupling;
    scene_.frontends = Pods{make_pod("frontend", {}, "", 10min)};
  }

  kinds::ServedAdapter& add_adapter(const std::string& name, std::set<std::string> holders) {
    known_->has_models = true;
    return known_->adapters.emplace_back(kinds::ServedAdapter{
        .name = "acme/" + name, .model = name, .base = "base", .holders = std::move(holders)});
  }

  UpdatePlan plan() {
    return plan_update(scene_, {[this](const Pods&) { return known_; },
                                [this](const kube::Pod&, const std::string& name, std::size_t) {
                                  return kinds::FrontendReply{reply_, counted_[name], lowest_};
                                }});
  }

  int released(const std::string& role = "w") { return plan().paces.at(role).released; }

  std::vector<std::string> toggle_marks() {
    std::vector<std::string> names;
    for (const auto& pod : plan().marks_to_toggle) {
      names.push_back(pod->metadata.name);
      kube::Labels& annotations = pods_.at(pod->metadata.name)->metadata.annotations;
      const json::value patch = toggle_mark(*pod);
      for (const auto& [key, value] : object_at(patch.get_object(), "metadata.annotations")) {
        annotations.erase(std::string(key));
        if (value.is_string()) annotations.emplace(key, value.get_string());
      }
    }
    return names;
  }

  UpdateScene scene_;
  std::map<std::string, PodPtr> pods_;
  std::optional<kinds::AdapterFacts> known_ = kinds::AdapterFacts();
  kinds::FrontendReply::Kind reply_ = kinds::FrontendReply::Kind::kCounts;
  std::map<std::string, worker::CountedWorkers> counted_;
  worker::CountedWorkers lowest_;
};

TEST_F(PlanUpdate, WaitsForLoadsHoweverLongTheyTake) {
  UpdatedRole& role = add_role("w", 2);
  EXPECT_EQ(released(), 0);
  add_new_pod(role, "new", 50min);
  kinds::ServedAdapter& adapter = add_adapter("a", {"w0", "w1"});
  adapter.missing["new"] = {};
  EXPECT_EQ(released(), 0);
  EXPECT_EQ(plan().report.waits.at("w"), "waiting for new to load acme/a");
  EXPECT_FALSE(plan().report.pause);

  adapter.missing.clear();
  adapter.holders.insert("new");
  EXPECT_EQ(released(), 1);
  EXPECT_THAT(toggle_marks(), IsEmpty());
}

TEST_F(PlanUpdate, PausesForAnAdapterThatANewPodCannotServe) {
  add_new_pod(add_role("w", 4), "new");
  add_adapter("big", {"w0", "w1"}).missing["new"] = {Cause::kWorker, "RankTooHigh: it is 64."};
  const UpdatePlan paused = plan();
  EXPECT_EQ(paused.paces.at("w").released, 0);
  EXPECT_EQ(paused.report.pause.value().reason, "ModelNotServed");
  EXPECT_EQ(paused.report.pause.value().message,
            "The new workers cannot serve acme/big (DynamoModel big): RankTooHigh: it is 64. The "
            "old workers keep serving. Revert the edit, correct it, or suspend that model.");
  EXPECT_THAT(paused.report.pause.value().models, ElementsAre("big"));
}

TEST_F(PlanUpdate, APauseThatADefaultAgentMayCauseNamesTheWayOut) {
  UpdatedRole& role = add_role("w", 2);
  const PodPtr pod = add_new_pod(role, "new");
  pod->spec.containers.emplace_back().name = "dynamod-agent";
  pod->status.conditions.clear();
  kube::ContainerStatus& agent = pod->status.container_statuses.emplace_back();
  agent.name = "dynamod-agent";
  agent.state.waiting.emplace().reason = "ContainerCreating";
  EXPECT_FALSE(plan().report.pause);

  agent.state.waiting->reason = "ErrImagePull";
  EXPECT_EQ(released(), 0);
  EXPECT_EQ(plan().report.pause.value().message,
            "The agent cannot start in pod new: container dynamod-agent waits: ErrImagePull. "
            "To do without it, give "
            "the graph or the podTemplate of w the annotation dynamod.dev/agent: \"false\".");

  agent.state.waiting.reset();
  add_adapter("a", {"w0"}).missing["new"] = {Cause::kWorker, "SourceDenied"};
  EXPECT_EQ(plan().report.pause.value().reason, "ModelNotServed");
  EXPECT_THAT(plan().report.pause.value().message, HasSubstr("dynamod.dev/agent"));
  pods_.at("w1")->spec.containers.emplace_back().name = "dynamod-agent";
  EXPECT_THAT(plan().report.pause.value().message, ::testing::EndsWith("suspend that model."));
  agent.state.waiting.emplace().reason = "ErrImagePull";
  EXPECT_EQ(plan().report.pause.value().reason, "AgentFailing");
}

TEST_F(PlanUpdate, ACrashOfTheOldHolderDoesNotEndAPause) {
  add_new_pod(add_role("w", 2), "new");
  kinds::ServedAdapter& adapter = add_adapter("big", {});
  adapter.missing["new"] = {Cause::kWorker, "RankTooHigh"};
  adapter.has_lost_holders = true;
  EXPECT_EQ(released(), 0);
  EXPECT_TRUE(plan().report.pause);
}

TEST_F(PlanUpdate, AFailingSourceIsAWaitAndNoPause) {
  add_new_pod(add_role("w", 1), "new");
  add_adapter("a", {"w0"}).missing["new"] = {Cause::kSource, "SourceNotFound"};
  EXPECT_EQ(released(), 0);
  EXPECT_FALSE(plan().report.pause);
  EXPECT_THAT(plan().report.waits.at("w"), HasSubstr("up to 5 minutes for new to load acme/a"));
}

TEST_F(PlanUpdate, AnAdapterThatNoOldPodServesOrTheSpecNoLongerAsksForHoldsNothingUp) {
  UpdatedRole& role = add_role("w", 2);
  add_new_pod(role, "new");
  add_new_pod(role, "other");
  kinds::ServedAdapter& adapter = add_adapter("a", {"other"});
  adapter.missing["new"] = {Cause::kWorker, "NoSpace"};
  EXPECT_EQ(released(), 2);
  adapter.holders = {"w0"};
  EXPECT_EQ(released(), 0);
  role.wanted.model_ref->name = "another base";
  EXPECT_EQ(released(), 2);
}

TEST_F(PlanUpdate, ReleasesNothingWhileTheAdaptersAreUnknown) {
  add_new_pod(add_role("w", 4), "new");
  known_.reset();
  EXPECT_EQ(released(), 0);
  EXPECT_TRUE(plan().report.lacks_answers);
}

TEST_F(PlanUpdate, MovesASingleCopyBeforeEvenTheUsersAllowanceIsReleased) {
  UpdatedRole& role = add_role("w", 4);
  pods_["w2"]->metadata.annotations.emplace(kDeletionCost, "-5");
  kinds::ServedAdapter& adapter = add_adapter("a", {"w2"});
  adapter.is_placed = true;
  EXPECT_EQ(released(), 0);
  EXPECT_THAT(toggle_marks(), ElementsAre("w2"));
  EXPECT_THAT(plan().report.waits.at("w"), HasSubstr("can take acme/a from w2"));
  adapter.missing["w1"] = {};
  EXPECT_EQ(released(), 0);
  EXPECT_EQ(plan().report.waits.at("w"), "waiting for the workers that stay to load acme/a");
  adapter.missing.clear();
  adapter.holders.insert("w1");
  adapter.has_new_holder = true;
  EXPECT_EQ(released(), 0);
  adapter.has_new_holder = false;
  EXPECT_EQ(released(), 1);

  // A revert gives the pod its own cost back.
  std::swap(role.old_pods, role.new_pods);
  EXPECT_THAT(toggle_marks(), ElementsAre("w2"));
  EXPECT_EQ(pods_["w2"]->metadata.annotations, (kube::Labels{{std::string(kDeletionCost), "-5"}}));
}

TEST_F(PlanUpdate, AChosenGapIsNotHeldUp) {
  UpdatedRole& role = add_role("w", 1);
  add_adapter("a", {"w0"});
  EXPECT_EQ(released(), 0);
  set_annotation(role.wanted.pod_template, kMaxUnavailable, "1");
  EXPECT_EQ(released(), 1);
  known_.reset();
  EXPECT_EQ(released(), 1);
  set_annotation(role.wanted.pod_template, kStrategy, "Recreate");
  EXPECT_THAT(plan().paces, IsEmpty());
}

TEST_F(PlanUpdate, CountsNoNewPodWhileKubernetesStillDoes) {
  UpdatedRole& role = add_role("w", 2);
  add_new_pod(role, "new");
  EXPECT_EQ(released(), 1);
  role.workload = std::make_shared<Child>(
      Child{.spec = role.workload->spec, .status = json::object{{"availableReplicas", 3}}});
  EXPECT_EQ(released(), 0);
}

TEST_F(PlanUpdate, ANewGenerationCountsOnlyAsFarAsTheFrontendUsesIt) {
  use_dynamo(Coupling::kNewGeneration);
  UpdatedRole& role = add_role("w", 2);
  add_new_pod(role, "new0", 10s);
  add_new_pod(role, "new1", 0s);
  counted_["acme/base"] = {{"g-old", {.others = 2}}};
  EXPECT_EQ(released(), 0);
  EXPECT_FALSE(plan().report.pause);
  scene_.now += 1h;
  EXPECT_EQ(released(), 0);
  EXPECT_EQ(plan().report.pause.value().reason, "FrontendRejectsWorkers");
  EXPECT_THAT(plan().report.pause.value().message, HasSubstr("new0 for acme/base"));
  scene_.now -= 1h;
  counted_["acme/base"]["g-new"] = {.others = 1};
  EXPECT_EQ(released(), 1);
  counted_["acme/base"]["g-new"] = {.others = 2};
  EXPECT_EQ(released(), 2);
}

TEST_F(PlanUpdate, ARejectedWorkerIsNotAcceptedBecauseAnotherPartRestarts) {
  use_dynamo(Coupling::kNewGeneration);
  add_new_pod(add_role("w", 1), "new", 5min);
  for (const char* name : {"w0", "frontend"}) {
    kube::PodCondition& ready = pods_[name]->status.conditions.front();
    ready.status = kube::ConditionStatus::kFalse;
    EXPECT_EQ(released(), 0) << name;
    ready = {"Ready", kube::ConditionStatus::kTrue, "", "", scene_.now - 5s};
    EXPECT_EQ(released(), 0) << name;
  }
  reply_ = kinds::FrontendReply::Kind::kAwaited;
  EXPECT_EQ(released(), 0);
}

TEST_F(PlanUpdate, ATimerDecidesOnlyWithoutEvidence) {
  use_dynamo(Coupling::kNewGeneration);
  add_new_pod(add_role("w", 1), "new", 1s);
  reply_ = kinds::FrontendReply::Kind::kCannotBeAsked;
  EXPECT_EQ(released(), 0);
  scene_.now += 3s;
  scene_.was_rejected = true;
  EXPECT_EQ(released(), 0);
  scene_.was_rejected = false;
  EXPECT_EQ(released(), 1);
  // This frontend does not know the old workers under the name in their flags either.
  reply_ = kinds::FrontendReply::Kind::kCounts;
  EXPECT_EQ(released(), 1);
}

TEST_F(PlanUpdate, InOneNamespaceTheOldWorkersAreSubtracted) {
  use_dynamo(Coupling::kSameGeneration);
  const PodPtr pod = add_new_pod(add_role("w", 2), "new", 1min);
  counted_["acme/base"] = {{"g-old", {.others = 3}}};
  EXPECT_EQ(released(), 1);
  counted_["acme/base"] = {{"g-old", {.others = 2}}};
  EXPECT_EQ(released(), 0);
  EXPECT_THAT(plan().report.pause.value().message, HasSubstr("Recreate"));
  // A frontend never counts this worker beside the old ones, however good it is.
  pod->spec.containers[0].args.emplace_back("--max-model-len=9");
  EXPECT_EQ(released(), 1);
}

TEST_F(PlanUpdate, AnOldWorkerThatTheFrontendLeavesOutBlocksNoRestartAndNoRevert) {
  use_dynamo(Coupling::kSameGeneration);
  UpdatedRole& role = add_role("w", 2);
  add_new_pod(role, "new", 1min);
  counted_["acme/base"] = lowest_ = {{"g-old", {.others = 2}}};
  EXPECT_EQ(released(), 0);
  lowest_ = {{"g-old", {.others = 1}}};
  EXPECT_EQ(released(), 1);

  lowest_ = counted_["acme/base"];
  std::swap(role.old_pods, role.new_pods);
  EXPECT_EQ(released(), 2);
}

TEST_F(PlanUpdate, PausesIfTheFrontendCannotPairTheNewRoles) {
  use_dynamo(Coupling::kNewGeneration);
  add_new_pod(add_role("p", 1, "prefill"), "newp", 1min)->spec.containers[0].args[1] = "acme/typo";
  UpdatedRole& decode = add_role("d", 1, "decode");
  counted_["acme/base"] = {{"g-old", {1, 1}}};
  counted_["acme/typo"] = {{"g-new", {1, 0, false}}};
  EXPECT_FALSE(plan().report.pause);
  add_new_pod(decode, "newd", 1min);
  counted_["acme/base"]["g-new"] = {0, 1, false};
  EXPECT_EQ(released("p") + released("d"), 0);
  EXPECT_THAT(plan().report.pause.value().message, HasSubstr("no partner"));
}

TEST_F(PlanUpdate, PausesIfNoWorkerThatStaysTakesACopy) {
  add_new_pod(add_role("w", 1), "new");
  add_adapter("a", {"w0"}).is_placed = true;
  EXPECT_THAT(toggle_marks(), ElementsAre("w0"));
  known_->marked_for = 5s;
  EXPECT_FALSE(plan().report.pause);
  known_->marked_for = 1min;
  EXPECT_EQ(released(), 0);
  EXPECT_THAT(plan().report.pause.value().message, HasSubstr("CapacityExceeded"));
}

TEST_F(PlanUpdate, ARevertWaitsBrieflyForTheCopiesOfThePodThatKubernetesWouldStop) {
  UpdatedRole& role = add_role("w", 2);
  role.has_newest_template = false;
  kinds::ServedAdapter& adapter = add_adapter("a", {"w0"});
  adapter.is_placed = true;
  EXPECT_FALSE(plan().postpones_edit);
  role.old_pods.push_back(make_pod("z", role, "abandoned", 1min));
  adapter.holders = {"z"};
  EXPECT_TRUE(plan().postpones_edit);
  EXPECT_THAT(toggle_marks(), ElementsAre("z"));
  adapter.missing["w0"] = {};
  known_->marked_for = 20s;
  EXPECT_TRUE(plan().postpones_edit);
  known_->marked_for = 1min;
  EXPECT_FALSE(plan().postpones_edit);
  known_->marked_for = 20s;
  adapter.holders.insert("w0");
  EXPECT_FALSE(plan().postpones_edit);
}

TEST_F(PlanUpdate, AnAdapterMustStayInBothRolesOfOneGenerationAndBeRoutedThere) {
  use_dynamo(Coupling::kNewGeneration);
  add_new_pod(add_role("p", 1, "prefill"), "newp");
  add_new_pod(add_role("d", 1, "decode"), "newd");
  counted_["acme/base"] = {{"g-old", {1, 1}}, {"g-new", {1, 1}}};
  counted_["acme/a"] = {{"g-old", {1, 1}}};
  kinds::ServedAdapter& adapter = add_adapter("a", {"p0", "d0", "newp"});
  adapter.is_placed = true;
  adapter.frontend_names = {{"d0", "acme/a@old"}, {"newd", "acme/a"}};
  EXPECT_THAT(toggle_marks(), ElementsAre("p0"));
  EXPECT_EQ(released("p"), 0);
  adapter.holders.insert("newd");
  EXPECT_EQ(released("p"), 0);
  counted_["acme/a"]["g-new"] = {1, 1};
  EXPECT_EQ(released("p"), 1);
}

TEST_F(PlanUpdate, AQuotaAndASchedulingGateAreALackOfRoom) {
  scene_.coupling = Coupling::kNewGeneration;
  add_new_pod(add_role("p", 2, "prefill"), "newp");
  UpdatedRole& decode = add_role("d", 2, "decode");
  const ChildPtr calm = decode.workload;
  const json::object refusal{{"type", "ReplicaFailure"},
                             {"status", "True"},
                             {"lastTransitionTime", format_time(scene_.now)}};
  decode.workload = std::make_shared<Child>(
      Child{.spec = calm->spec, .status = json::object{{"conditions", json::array(1, refusal)}}});
  EXPECT_EQ(released("p"), 0);
  scene_.now += 1min;
  EXPECT_EQ(plan().paces.at("p"), (RolePace{1, 0}));

  decode.workload = calm;
  add_new_pod(decode, "newd", 1min)->status.conditions = {{.type = "PodScheduled",
                                                           .status = kube::ConditionStatus::kFalse,
                                                           .reason = "SchedulingGated"}};
  EXPECT_EQ(released("p"), 1);

  // A stopping pod will free a GPU, unless its node is lost.
  decode.stopping_pods = {make_pod("stopping", decode, "old", 1h)};
  pods_["stopping"]->metadata.deletion_timestamp = scene_.now + 1s;
  EXPECT_EQ(released("p"), 0);
  scene_.now += 1s;
  EXPECT_EQ(released("p"), 1);
}

TEST_F(PlanUpdate, WarnsOfOtherBaseWeightsOnlyUnderAdapters) {
  UpdatedRole& role = add_role("w", 1);
  json::object& main = make_main_container(role.wanted.pod_template);
  main["args"] = json::array{"--model", "acme/base", "--max-num-seqs=8"};
  known_->has_models = true;
  EXPECT_FALSE(plan().report.weights_warning);
  main["args"] = json::array{"--model", "acme/base-v2"};
  EXPECT_THAT(plan().report.weights_warning.value_or(""), HasSubstr("acme/base-v2"));
  known_->has_models = false;
  EXPECT_FALSE(plan().report.weights_warning);
}

TEST_F(PlanUpdate, ThePodsOfAnAbandonedEditGoBeforeTheOriginalOnes) {
  UpdatedRole& role = add_role("w", 2);
  role.old_pods.push_back(make_pod("z", role, "abandoned", 1min));
  EXPECT_THAT(next_to_stop(role, 0), ElementsAre(pods_["z"]));
  EXPECT_THAT(next_to_stop(role, 1), ElementsAre(pods_["z"], pods_["w0"]));
}

TEST(ReportUpdate, KeepsAPauseWithoutAnswersAndAWeightsWarningForADay) {
  kinds::GraphDeploymentStatus status;
  const auto types_after = [&](const UpdateReport& update, Duration time) {
    report_update(update, 1, WallTime() + time, status);
    std::vector<std::string> types;
    types.reserve(status.conditions.size());
    for (const kube::Condition& condition : status.conditions) types.push_back(condition.type);
    return types;
  };
  const UpdateReport paused{
      .is_under_way = true, .pause = UpdatePause{"R", "m", {"a"}}, .weights_warning = "w"};
  EXPECT_THAT(types_after(paused, 0h), ElementsAre("UpdatePaused", "BaseWeightsChanged"));
  EXPECT_EQ(types_after({.is_under_way = true, .lacks_answers = true}, 1h).size(), 2);
  EXPECT_THAT(status.paused_by, ElementsAre("a"));
  EXPECT_THAT(types_after({}, 2h), ElementsAre("BaseWeightsChanged"));
  EXPECT_THAT(status.paused_by, IsEmpty());
  EXPECT_THAT(types_after({}, 24h), IsEmpty());
}

}  // namespace
}  // namespace dynamod::controllers::graph
