// What is waited for, and what is reported.
#include "ui/readiness.h"

#include <gmock/gmock.h>

namespace dynamod::cli {
namespace {

using ::testing::ElementsAre;

ObjectWatch::Key key_of(const char* kind, const char* name) {
  return {kind, {"ns", name}};
}

TEST(ObjectsToAwait, LeavesOutOwnedPodsAndPastFailures) {
  const WatchedObject waiting{.state = {Progress::kWaiting}};
  const WatchedObject owned{.state = {Progress::kWaiting}, .has_owner = true};
  const WatchedObject failed{.state = {Progress::kFailed}};
  EXPECT_THAT(objects_to_await({{key_of("Deployment", "owned"), owned},
                                {key_of("DynamoModel", "loading"), waiting},
                                {key_of("Job", "failed"), failed},
                                {key_of("Pod", "bare"), waiting},
                                {key_of("Pod", "failed"), failed},
                                {key_of("Pod", "owned"), owned}}),
              ElementsAre(key_of("Deployment", "owned"), key_of("Pod", "bare")));
}

TEST(ModelsWait, EndsWhenNoModelIsWorthWaitingFor) {
  const ObjectWatch::Key slow = key_of("DynamoModel", "slow");
  const ObjectWatch::Key typo = key_of("DynamoModel", "typo");
  ObjectWatch::Objects objects{
      {slow, {{.progress = Progress::kWaiting, .reason = "Loading"}}},
      {typo, {{.progress = Progress::kWaiting, .reason = "SourceNotFound"}}}};
  ModelsWait wait({.for_late_files = kinds::kOneRetry});
  const SteadyTime later = SteadyTime() + kinds::kOneRetry;
  EXPECT_EQ(wait.step(objects, {typo}, SteadyTime()), Progress::kWaiting);
  EXPECT_EQ(wait.step(objects, {slow, typo}, later), Progress::kWaiting);
  objects[slow] = {};
  EXPECT_EQ(wait.step(objects, {slow, typo}, later), Progress::kFailed);
  EXPECT_EQ(wait.step(objects, {slow}, later), Progress::kReady);
}

TEST(CrashLoopingPods, IgnoresTheCrashesOfAnEarlierRun) {
  const ObjectState crashing{Progress::kWaiting, "", 3, "main"};
  const ObjectState recovered{Progress::kReady, "", 3, ""};
  EXPECT_THAT(
      crash_looping_pods({{key_of("Pod", "again"), {.state = crashing, .restarts_before = 2}},
                          {key_of("Pod", "earlier"), {.state = crashing, .restarts_before = 3}},
                          {key_of("Pod", "recovered"), {.state = recovered}}}),
      ElementsAre(key_of("Pod", "again")));
}

TEST(UnreadyReport, NamesEachObjectWithItsReason) {
  const ObjectWatch::Objects objects = {{key_of("Pod", "a"), {}},
                                        {key_of("Pod", "b"), {{Progress::kWaiting, "no GPU"}}}};
  EXPECT_EQ(
      unready_report(objects, {key_of("Pod", "a"), key_of("Pod", "b"), key_of("Pod", "c")}, "ns"),
      "  pod/b: no GPU\n  pod/c: not there\n");
}

TEST(CrashExcerpt, KeepsTheRootCauseAboveALongTraceback) {
  std::string log = "starting\nImportError: libnuma.so.1\n";
  std::string tail;
  for (int i = 0; i < 50; ++i) log += "frame\n\n";
  for (int i = 0; i < 9; ++i) tail += "    frame\n";
  EXPECT_EQ(crash_excerpt(log + "RuntimeError: see above"),
            "    ImportError: libnuma.so.1\n    ...\n" + tail + "    RuntimeError: see above\n");
  EXPECT_EQ(crash_excerpt(""), "");
}

}  // namespace
}  // namespace dynamod::cli
