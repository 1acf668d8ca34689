// Models that wait for their user: two objects that claim one adapter name, two names that Dynamo's
// discovery cannot tell apart, and a spec that no worker could load.
#include "sim/sim_test.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class ConflictSim : public SimTest {
 protected:
  [[nodiscard]] bool stalls(const std::string& object, Duration limit = 30s) {
    return cluster.run_until(
        [&] { return cluster.condition(object, "Stalled") == "True NameConflict"; }, limit);
  }

  void one_ready_and_one_stalled(const std::string& second_name) {
    quick_start();
    cluster.apply_lora("second", {.name = second_name, .uri = "s3://adapters/second"});
    ASSERT_TRUE(stalls("second"));
  }

  [[nodiscard]] std::string uri_on(const std::string& pod, const std::string& name) {
    const auto& adapters = cluster.nodes.pod(pod).adapters();
    const auto place = adapters.find(name);
    return place == adapters.end() ? "" : place->second;
  }
};

TEST_P(ConflictSim, TheIncumbentWinsAndTheLoserLoadsNothing) {
  one_ready_and_one_stalled("my-custom-lora");
  cluster.run_for(2min);
  EXPECT_EQ(cluster.posts(), 2u);
  EXPECT_EQ(cluster.ready_of_total("my-lora"), "2/2");
  EXPECT_THAT(cluster.message("second", "Stalled"), HasSubstr("my-lora"));
  EXPECT_TRUE(cluster.has_event("second", "NameConflict"));
}

// Both have the lora_id 484376596.
constexpr const char* kFirstName = "adapter-36748";
constexpr const char* kSecondName = "adapter-51988";

TEST_P(ConflictSim, NamesWithOneLoraIdAreNeverLoadedTogether) {
  quick_start();
  cluster.apply_lora("a", {.name = kFirstName, .uri = "s3://adapters/a"});
  cluster.apply_lora("b", {.name = kSecondName, .uri = "s3://adapters/b"});
  ASSERT_TRUE(stalls("b"));
  cluster.run_for(1min);
  EXPECT_THAT(cluster.message("b", "Stalled"), HasSubstr("same lora_id as \"adapter-36748\""));
  EXPECT_EQ(cluster.ready_of_total("a"), "2/2");
  EXPECT_EQ(cluster.posts(), 4u);
  cluster.delete_model("a");
  ASSERT_CONVERGES(1min);
  EXPECT_EQ(uri_on("w-0", kSecondName), "s3://adapters/b");
}

TEST_P(ConflictSim, AnUnmanagedAdapterWithTheSameLoraIdBlocksItsWorker) {
  quick_start();
  cluster.nodes.pod("w-0").worker->fake().put(kFirstName, "s3://adapters/by-hand");
  cluster.run_for(30s);
  cluster.apply_lora("b", {.name = kSecondName, .uri = "s3://adapters/b"});
  cluster.run_for(1min);
  EXPECT_EQ(cluster.ready_of_total("b"), "1/2");
  EXPECT_THAT(cluster.message("b", "EndpointsReady"), HasSubstr("NameConflict"));
  cluster.nodes.pod("w-0").worker->fake().drop(kFirstName);
  ASSERT_CONVERGES(1min);
}

TEST_P(ConflictSim, DeletingTheLoserTouchesNothing) {
  one_ready_and_one_stalled("my-custom-lora");
  cluster.delete_model("second");
  ASSERT_CONVERGES(30s);
  EXPECT_EQ(cluster.deletes(), 0u);
}

TEST_P(ConflictSim, DeletingTheWinnerHandsTheNameOver) {
  one_ready_and_one_stalled("my-custom-lora");
  cluster.delete_model("my-lora");
  ASSERT_CONVERGES(1min);
  EXPECT_EQ(cluster.condition("second", "Stalled"), "");
  EXPECT_EQ(uri_on("w-0", "my-custom-lora"), "s3://adapters/second");
}

// Its adapter is unloaded; what else it waits for is not ours.
TEST_P(ConflictSim, ADeletedWinnerThatAnotherFinalizerKeepsHandsTheNameOver) {
  one_ready_and_one_stalled("my-custom-lora");
  const json::array finalizers = {kinds::kFinalizer, "example.com/backup"};
  cluster.api.patch("dynamomodels", kNamespace, "my-lora",
                    json::object{{"metadata", json::object{{"finalizers", finalizers}}}});
  cluster.delete_model("my-lora");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.ready_of_total("second") == "2/2"; }, 30s));
  EXPECT_EQ(uri_on("w-0", "my-custom-lora"), "s3://adapters/second");
  EXPECT_TRUE(cluster.model("my-lora"));
}

TEST_P(ConflictSim, SlugTwinsAreOneName) {
  one_ready_and_one_stalled("My-Custom-LoRA");
  EXPECT_TRUE(cluster.nodes.pod("w-0").worker->fake().is_published("my-custom-lora") ||
              cluster.difference().empty());
  cluster.delete_model("my-lora");
  ASSERT_CONVERGES(1min);
  EXPECT_TRUE(cluster.nodes.pod("w-0").worker->fake().is_published("My-Custom-LoRA"));
}

TEST_P(ConflictSim, ARenameGivesTheNameFree) {
  one_ready_and_one_stalled("my-custom-lora");
  cluster.rename("my-lora", "moved-away");
  ASSERT_CONVERGES(1min);
  EXPECT_EQ(uri_on("w-1", "my-custom-lora"), "s3://adapters/second");
  EXPECT_EQ(uri_on("w-1", "moved-away"), "s3://adapters/my-custom-lora");
}

TEST_P(ConflictSim, TwoAtOnceHaveOneWinnerThatStays) {
  cluster.start_operator();
  cluster.add_pods(2);
  cluster.apply_lora("a", {.uri = "s3://adapters/a"});
  cluster.apply_lora("b", {.uri = "s3://adapters/b"});
  cluster.run_for(1s);
  const bool a_lost = cluster.condition("a", "Stalled") == "True NameConflict";
  const bool b_lost = cluster.condition("b", "Stalled") == "True NameConflict";
  EXPECT_NE(a_lost, b_lost);
  cluster.run_for(1min);
  EXPECT_EQ(cluster.condition("a", "Stalled") == "True NameConflict", a_lost);
  ASSERT_CONVERGES(1s);
}

// The webhook is asked only while it can be reached.
TEST_P(ConflictSim, ABadSpecThatNoWebhookRefusedIsStalledUntilItIsMended) {
  cluster.start_operator();
  cluster.add_pods(2);
  cluster.apply_lora("my-lora", {.uri = "ftp://user:secret@bucket/x"});
  ASSERT_TRUE(cluster.run_until(
      [&] { return cluster.condition("my-lora", "Stalled") == "True InvalidSpec"; }, 30s));
  EXPECT_THAT(cluster.message("my-lora", "Stalled"), HasSubstr("must start with \"s3://\""));
  EXPECT_EQ(cluster.message("my-lora", "Stalled").find("secret"), std::string::npos);
  EXPECT_EQ(cluster.condition("my-lora", "Ready"), "False InvalidSpec");
  cluster.run_for(2min);
  EXPECT_TRUE(cluster.has_event("my-lora", "InvalidSpec"));
  EXPECT_EQ(cluster.posts(), 0u);
  cluster.edit_uri("my-lora", "s3://adapters/x");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.ready_of_total("my-lora") == "2/2"; }, 30s));
  EXPECT_EQ(cluster.condition("my-lora", "Stalled"), "");
}

TEST_P(ConflictSim, TheSameNameOnAnotherBaseWorks) {
  quick_start();
  cluster.nodes.add_pod("other", {.base = "another/base"});
  cluster.apply_lora("second", {.uri = "s3://adapters/second", .base = "another/base"});
  ASSERT_CONVERGES(30s);
  EXPECT_EQ(cluster.posts(), 3u);
}

DYNAMOD_SIM_WORKLOAD(ConflictSim);

}  // namespace
}  // namespace dynamod::sim
