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
                                {key_of("DynamoModel", "typo"), {.state = {.has_failed = true}}},
                                {key_of("Job", "failed"), failed},
                                {key_of("Pod", "bare"), waiting},
                                {key_of("Pod", "failed"), failed},
                                {key_of("Pod", "owned"), owned}}),
              ElementsAre(key_of("Deployment", "owned"), key_of("DynamoModel", "loading"),
                          key_of("Pod", "bare")));
}

TEST(StoredModels, AreWaitedForWhileTheyLoadAndOtherwiseBriefly) {
  const ObjectWatch::Key key = key_of("DynamoModel", "m");
  const auto waits = [&key](const ObjectState& state, Duration waited) {
    return is_worth_waiting_for({{key, {state}}}, {key}, waited);
  };
  EXPECT_TRUE(waits({.progress = Progress::kWaiting, .is_loading = true}, std::chrono::hours(1)));
  EXPECT_TRUE(waits({.progress = Progress::kWaiting}, {}));
  EXPECT_FALSE(waits({.progress = Progress::kWaiting}, kStoredModelPatience));
  EXPECT_FALSE(waits({.progress = Progress::kWaiting, .has_failed = true}, {}));
  EXPECT_FALSE(waits({}, {}));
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
