// Tables of statuses, and what a waiting command makes of each.
#include "ui/rollout/progress.h"

#include <gmock/gmock.h>

#include "ui/rollout/model_fixture.h"

namespace dynamod::rollout {
namespace {

struct ProgressCase {
  void (*change)(kinds::DynamoModel&);
  Stage stage;
  std::string text;
};

void check_progress(const kinds::DynamoModel& start, Progress (*judge)(const kinds::DynamoModel&),
                    const std::vector<ProgressCase>& cases) {
  for (const ProgressCase& row : cases) {
    kinds::DynamoModel model = start;
    row.change(model);
    const Progress progress = judge(model);
    EXPECT_EQ(progress.stage, row.stage) << row.text;
    EXPECT_THAT(progress.text, ::testing::HasSubstr(row.text));
  }
}

void make_unready(kinds::DynamoModel& model, const char* reason) {
  set_condition(model, "Ready", false, "NoReadyEndpoints");
  model.status.ready_endpoints = 0;
  model.status.outdated_endpoints = 1;
  model.status.endpoints = {{.pod_name = "w-0", .reason = reason}};
}

TEST(SourceProgress, IsDoneOnlyWhenTheCurrentSpecIsServed) {
  using enum Stage;
  check_progress(
      ready_model(), source_progress,
      {{[](auto&) {}, kDone, "s3://loras/v2 (sha256:2222) is served by 1 of 1 workers"},
       {[](auto& m) { m.status.total_endpoints = 0; }, kDone, "served on demand"},
       {[](auto& m) {
          m.status.total_endpoints = 0;
          m.status.accepted->digest = "";
        },
        kDone, "its weights are not checked yet"},
       {[](auto& m) { m.metadata.annotations["dynamod.dev/retry"] = "1"; }, kWaiting, "being read"},
       {[](auto& m) { m.metadata.annotations["dynamod.dev/parked"] = "then"; }, kFailed, "kept"},
       {[](auto& m) { set_condition(m, "Ready", true, "Idle"); }, kDone, "idle workers have woken"},
       {[](auto& m) {
          set_condition(m, "Ready", false, "Waking");
          m.status.total_endpoints = 0;
        },
        kWaiting, "Waking"},
       {[](auto& m) { m.status.accepted.reset(); }, kDone, "served by"},
       {[](auto& m) { set_condition(m, "Ready", false, "ScaledToZero"); }, kDone, "message"},
       {[](auto& m) { ++m.metadata.generation; }, kWaiting, "not seen"},
       {[](auto& m) { m.status.accepted->source_hash = "old"; }, kWaiting, "gateways still"},
       {[](auto& m) { m.status.conditions[0].status = {}; }, kWaiting, "EndpointsDiscovered: "},
       {[](auto& m) { m.status.conditions.clear(); }, kWaiting, "no Ready condition"},
       {[](auto& m) { make_unready(m, "Reloading"); }, kWaiting, "0 of 1 workers"},
       {[](auto& m) { make_unready(m, "Unreachable"); }, kWaiting, "1 the previous one"},
       {[](auto& m) { make_unready(m, "SourceNotFound"); }, kFailed, "w-0: SourceNotFound"},
       {[](auto& m) { make_unready(m, "Suspended"); }, kFailed, "Suspended"},
       {[](auto& m) { set_condition(m, "Ready", false, "InvalidSpec"); }, kFailed, "InvalidSpec"},
       {[](auto& m) { set_condition(m, "Ready", false, "LoadsFailing"); }, kFailed, "LoadsFailing"},
       {[](auto& m) { set_condition(m, "Degraded", true, "UpdateFailed"); }, kFailed,
        "UpdateFailed"},
       {[](auto& m) { m.spec.source->digest = "sha256:1111"; }, kWaiting, "gateways still"},
       {[](auto& m) { m.metadata.deletion_timestamp = WallTime(); }, kFailed, "deleted"}});
}

TEST(SourceProgress, DoesNotWaitForAWorkerWhoseContainerFails) {
  using enum Stage;
  kinds::DynamoModel model = ready_model();
  set_condition(model, "Ready", false, "NotReady");
  model.status.endpoints.push_back(
      {.pod_name = "w-1", .reason = "PodNotReady", .cause = "ContainerFails"});
  model.status.total_endpoints = 2;
  check_progress(
      model, source_progress,
      {{[](auto&) {}, kDone, "served by 1 of 2 workers, and a container of w-1 fails"},
       {[](auto& m) { m.status.endpoints[1].reason = "WorkerStarting"; }, kDone, "1 of 2"},
       {[](auto& m) { m.status.endpoints[1].cause = ""; }, kWaiting, "w-1: PodNotReady"},
       {[](auto& m) { set_condition(m, "CanaryReady", false, "Loading"); }, kDone, "1 of 2"},
       {[](auto& m) { m.status.endpoints.push_back({.pod_name = "w-2", .reason = "PodNotReady"}); },
        kWaiting, "w-2: PodNotReady"},
       {[](auto& m) { m.status.outdated_endpoints = 1; }, kWaiting, "1 the previous one"},
       {[](auto& m) { m.status.accepted->source_hash = "old"; }, kWaiting, "1 of 2"},
       {[](auto& m) { m.status.endpoints.push_back({.pod_name = "w-2", .reason = "Loading"}); },
        kWaiting, "1 of 2"},
       {[](auto& m) {
          m.status.endpoints.erase(m.status.endpoints.begin());
          m.status.ready_endpoints = 0;
        },
        kWaiting, "w-1: PodNotReady"}});
}

TEST(SourceProgress, WaitsForTheLoadThatMayEndAnOutage) {
  using enum Stage;
  kinds::DynamoModel model = ready_model();
  make_unready(model, "Loading");
  set_condition(model, "Degraded", true, "LoadsFailing");
  check_progress(
      model, source_progress,
      {{[](auto&) {}, kWaiting, "0 of 1 workers"},
       {[](auto& m) { make_unready(m, "SourceChanged"); }, kFailed, "w-0: SourceChanged"},
       {[](auto& m) { set_condition(m, "Degraded", true, "UpdateFailed"); }, kFailed,
        "UpdateFailed"}});
}

TEST(RereadProgress, WaitsForTheOutcomeOfAProposal) {
  using enum Stage;
  kinds::DynamoModel proposed = ready_model();
  propose(proposed, kinds::Proposal::Kind::kFiles);
  for (const auto judge : {reread_progress, rollout_progress}) {
    check_progress(
        proposed, judge,
        {{[](auto&) {}, kWaiting, "being read"},
         // This failure is the one that the new files are meant to end.
         {[](auto& m) { make_unready(m, "InvalidAdapter"); }, kWaiting, "being read"},
         {[](auto& m) { set_condition(m, "Ready", false, "NoEndpoints"); }, kWaiting,
          "NoEndpoints"},
         {[](auto& m) { m.spec.suspend = true; }, kFailed, "spec.suspend"},
         {[](auto& m) { set_condition(m, "Ready", false, "ScaledToZero"); }, kDone, "message"},
         {[](auto& m) { m.status.last_handled_reconcile_at = "files now"; }, kDone, "served by"},
         {[](auto& m) { refuse_proposal(m, kinds::Proposal::Kind::kFiles); }, kFailed,
          "InvalidAdapter"}});
  }
}

TEST(CanaryProgress, TellsRefusedFilesFromTheSameOnes) {
  kinds::DynamoModel model = model_with_canary();
  EXPECT_EQ(canary_reread_progress(model).stage, Stage::kDone);
  propose(model, kinds::Proposal::Kind::kCanaryFiles);
  EXPECT_EQ(canary_progress(model).stage, Stage::kWaiting);
  refuse_proposal(model, kinds::Proposal::Kind::kCanaryFiles);
  EXPECT_EQ(canary_progress(model).stage, Stage::kDone);
  EXPECT_EQ(canary_reread_progress(model).stage, Stage::kFailed);
}

TEST(CanaryProgress, NobodyWaitsForTheCanaryOfAModelWithoutReplicas) {
  auto model = model_with_canary();
  set_condition(model, "Ready", false, "ScaledToZero");
  set_condition(model, "CanaryReady", false, "Waiting");
  EXPECT_EQ(canary_progress(model).stage, Stage::kFailed);
  EXPECT_EQ(rollout_progress(model).stage, Stage::kDone);
}

TEST(CanaryProgress, IsDoneOnlyWhenTheStatusHasTheWantedWeight) {
  using enum Stage;
  check_progress(
      model_with_canary(), canary_progress,
      {{[](auto&) {}, kDone, "s3://loras/v3 (sha256:3333) gets 10 %"},
       {[](auto& m) { make_unready(m, "SourceNotFound"); }, kDone, "gets 10 %"},
       {[](auto& m) { m.spec.canary->weight = 50; }, kWaiting, "previous weight"},
       {[](auto& m) { m.spec.canary.reset(); }, kWaiting, "still gets requests"},
       {[](auto& m) { m = ready_model(); }, kDone, "stable version gets all"},
       {[](auto& m) { m.status = ready_model().status; }, kWaiting, "operator as new"},
       {[](auto& m) { set_condition(m, "CanaryReady", false, "Loading"); }, kWaiting, "Loading"},
       {[](auto& m) { set_condition(m, "CanaryReady", false, "RankTooHigh"); }, kFailed, "Rank"},
       {[](auto& m) { set_condition(m, "CanaryReady", false, "CanaryUnsupported"); }, kFailed,
        "CanaryUnsupported"}});
}

TEST(RolloutProgress, NeedsTheSourceAndTheCanary) {
  using enum Stage;
  check_progress(
      model_with_canary(), rollout_progress,
      {{[](auto&) {}, kDone, "1 of 1 workers; the canary"},
       {[](auto& m) { make_unready(m, "Loading"); }, kWaiting, "0 of 1"},
       {[](auto& m) { set_condition(m, "CanaryReady", false, "RankTooHigh"); }, kFailed, "Rank"}});
}

TEST(WayBack, ReversesOnlyWhatHasFailed) {
  kinds::DynamoModel model = model_with_canary();
  make_unready(model, "SourceNotFound");
  EXPECT_EQ(way_back(model), WayBack::kNone);  // the canary may be all that serves
  set_condition(model, "CanaryReady", false, "RankTooHigh");
  EXPECT_EQ(way_back(model), WayBack::kAbort);
  model.spec.canary.reset();
  EXPECT_EQ(way_back(model), WayBack::kUndo);
  model.status.outdated_endpoints = 0;  // the source is the same, and cannot be read any more
  EXPECT_EQ(way_back(model), WayBack::kNone);
  model.spec.source->uri = "s3://loras/typo";
  EXPECT_EQ(way_back(model), WayBack::kUndo);
  model.spec.suspend = true;
  EXPECT_EQ(way_back(model), WayBack::kNone);
}

}  // namespace
}  // namespace dynamod::rollout
