// Workloads as a user sees them: the whole layer on the embedded API server.
#include "local/controllers/cluster_fixture.h"

namespace dynamod::controllers::builtin {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

const std::string kDeployments = "/apis/apps/v1/namespaces/default/deployments";
const std::string kWeb = kDeployments + "/web";
const std::string kSets = "/apis/apps/v1/namespaces/default/replicasets";

std::string deployment(int replicas, const std::string& image, const std::string& more = "") {
  return R"({"kind":"Deployment","metadata":{"name":"web"},"spec":{"replicas":)" +
         std::to_string(replicas) +
         R"(,"selector":{"matchLabels":{"app":"web"}},"template":{"metadata":{"labels":{"app":"web"}},)"
         R"("spec":{"containers":[{"name":"c","image":")" +
         image + R"("}]}})" + more + "}}";
}

std::string image(const std::string& name) {
  return R"({"spec":{"template":{"spec":{"containers":[{"name":"c","image":")" + name +
         R"("}]}}}})";
}

class DeploymentTest : public ClusterTest {
 protected:
  [[nodiscard]] bool rolled_out(std::int64_t replicas) {
    return number_at(kWeb, "status.observedGeneration") == number_at(kWeb, "metadata.generation") &&
           number_at(kWeb, "status.updatedReplicas") == replicas &&
           number_at(kWeb, "status.replicas") == replicas &&
           number_at(kWeb, "status.availableReplicas") == replicas;
  }

  void run(int replicas) {
    create(kDeployments, deployment(replicas, "one"));
    ASSERT_TRUE(soon([&] { return rolled_out(replicas); }));
  }
};

TEST_F(DeploymentTest, HasPodsWithinFiftyMilliseconds) {
  loop_.run_for(2s);
  create(kDeployments, deployment(2, "one"));
  EXPECT_TRUE(soon([&] { return list(kPods).size() == 2; }, 50ms));
}

TEST_F(DeploymentTest, SaysWhatKubectlReads) {
  run(2);
  EXPECT_EQ(condition(kWeb, "Available"), "True MinimumReplicasAvailable");
  EXPECT_EQ(condition(kWeb, "Progressing"), "True NewReplicaSetAvailable");
  EXPECT_EQ(ask("GET", kWeb).body().at("metadata").at("annotations").at(kRevision), "1");
  const json::array sets = list(kSets);
  ASSERT_EQ(sets.size(), 1u);
  const std::string set = string_at(sets[0], "metadata.name");
  EXPECT_TRUE(soon([&] { return notes("SuccessfulCreate").size() == 2; }));
  EXPECT_THAT(notes("ScalingReplicaSet"),
              Contains("Scaled up replica set " + set + " from 0 to 2"));
  for (const json::value& event :
       list("/api/v1/namespaces/default/events?fieldSelector=reason=ScalingReplicaSet")) {
    EXPECT_EQ(event.at("count"), 1);
    EXPECT_NE(string_at(event, "lastTimestamp"), "");
  }
  EXPECT_THAT(notes("Scheduled"), Contains(HasSubstr("Successfully assigned default/" + set)));
}

TEST_F(DeploymentTest, RollsWithoutLosingAPodThatServes) {
  run(4);
  merge(kWeb, image("two"));
  std::int64_t least = 4;
  ASSERT_TRUE(soon([&] {
    least = std::min(least, number_at(kWeb, "status.availableReplicas"));
    return rolled_out(4);
  }));
  EXPECT_GE(least, 3);
  EXPECT_EQ(list(kSets).size(), 2u);
}

TEST_F(DeploymentTest, GoesBackToAnOlderSet) {
  run(2);
  merge(kWeb, image("two"));
  ASSERT_TRUE(soon([&] { return rolled_out(2); }));
  merge(kWeb, image("one"));
  ASSERT_TRUE(soon([&] { return rolled_out(2); }));
  const json::array sets = list(kSets);
  ASSERT_EQ(sets.size(), 2u);
  for (const json::value& set : sets) {
    const bool runs = set.at("spec").at("replicas").to_number<int>() == 2;
    EXPECT_EQ(set.at("metadata").at("annotations").at(kRevision), runs ? "3" : "2");
  }
}

TEST_F(DeploymentTest, StandsStillWhilePaused) {
  run(2);
  merge(kWeb, R"({"spec":{"paused":true}})");
  merge(kWeb, image("two"));
  ASSERT_TRUE(soon([&] { return condition(kWeb, "Progressing") == "Unknown DeploymentPaused"; }));
  loop_.run_for(5s);
  EXPECT_EQ(list(kSets).size(), 1u);
  merge(kWeb, R"({"spec":{"paused":null}})");
  EXPECT_TRUE(soon([&] { return rolled_out(2); }));
  EXPECT_EQ(list(kSets).size(), 2u);
}

TEST_F(DeploymentTest, ScalesDownAndUp) {
  run(3);
  merge(kWeb, R"({"spec":{"replicas":0}})");
  ASSERT_TRUE(soon([&] { return list(kPods).empty() && rolled_out(0); }));
  merge(kWeb, R"({"spec":{"replicas":5}})");
  EXPECT_TRUE(soon([&] { return rolled_out(5); }));
}

TEST_F(DeploymentTest, SaysWhenItDoesNotProgress) {
  run(2);
  kubelet_->is_well = [](const Pod&) { return false; };
  merge(kWeb, R"({"spec":{"progressDeadlineSeconds":30}})");
  merge(kWeb, image("two"));
  EXPECT_TRUE(soon(
      [&] { return condition(kWeb, "Progressing") == "False ProgressDeadlineExceeded"; }, 60s));
  EXPECT_EQ(condition(kWeb, "Available"), "True MinimumReplicasAvailable");
}

TEST_F(DeploymentTest, RecreatesOnlyAfterTheLastOldPodHasGone) {
  create(kDeployments, deployment(2, "one", R"(,"strategy":{"type":"Recreate"})"));
  ASSERT_TRUE(soon([&] { return rolled_out(2); }));
  kubelet_->grace = 3s;
  merge(kWeb, image("two"));
  loop_.run_for(2s);
  for (const json::value& pod : list(kPods))
    EXPECT_NE(find_json(pod, "metadata.deletionTimestamp"), nullptr);
  EXPECT_TRUE(soon([&] { return rolled_out(2); }));
}

TEST_F(DeploymentTest, IsDeletedWithAllItOwns) {
  run(2);
  ask("DELETE", kWeb);
  EXPECT_TRUE(soon([&] { return list(kSets).empty() && list(kPods).empty(); }));
}

TEST_F(DeploymentTest, DeletedInTheForegroundItGoesLast) {
  run(2);
  loop_.run_for(2s);
  kubelet_->grace = 2s;
  ask("DELETE", kWeb, R"({"propagationPolicy":"Foreground"})");
  loop_.run_for(1s);
  EXPECT_TRUE(exists(kWeb));
  EXPECT_EQ(list(kPods).size(), 2u);
  EXPECT_TRUE(soon([&] { return !exists(kWeb); }));
  EXPECT_THAT(list(kPods), IsEmpty());
  EXPECT_THAT(list(kSets), IsEmpty());
}

TEST_F(DeploymentTest, OrphansAreKeptAndAdopted) {
  run(2);
  ask("DELETE", kWeb, R"({"propagationPolicy":"Orphan"})");
  ASSERT_TRUE(soon([&] { return !exists(kWeb); }));
  loop_.run_for(5s);
  ASSERT_EQ(list(kSets).size(), 1u);
  EXPECT_EQ(find_json(list(kSets)[0], "metadata.ownerReferences"), nullptr);
  EXPECT_EQ(list(kPods).size(), 2u);
  const std::string pod = string_at(list(kPods)[0], "metadata.uid");
  run(2);
  EXPECT_EQ(list(kSets).size(), 1u);
  EXPECT_EQ(string_at(list(kPods)[0], "metadata.uid"), pod);
}

TEST_F(DeploymentTest, IsLeftAloneByControllersThatStartAgain) {
  run(3);
  loop_.run_for(5s);
  stop_controllers();
  const std::string version = ask("GET", kPods).at("metadata.resourceVersion");
  start_controllers();
  loop_.run_for(60s);
  EXPECT_EQ(ask("GET", kPods).at("metadata.resourceVersion"), version);
}

// Answers are lost, watches break: what was meant comes about all the same, and no pod too many.
TEST_F(DeploymentTest, ArrivesThroughEveryTrouble) {
  using Fault = testing::SimFault::Kind;
  run(2);
  for (const Fault fault : {Fault::kResetAfter, Fault::kCutBody}) {
    merge(kWeb, image("with-" + std::to_string(static_cast<int>(fault))));
    merge(kWeb, R"({"spec":{"replicas":5}})");
    net_.set_fault_for("controllers", kApiAddress, {.kind = fault, .answer = {}, .times = 30});
    net_.break_connections(kApiAddress);
    loop_.run_for(5s);
    net_.set_fault_for("controllers", kApiAddress, {});
    ASSERT_TRUE(soon([&] { return rolled_out(5) && list(kPods).size() == 5; }, 300s, 1s));
    merge(kWeb, R"({"spec":{"replicas":2}})");
    ASSERT_TRUE(soon([&] { return rolled_out(2) && list(kPods).size() == 2; }, 300s, 1s));
  }
}

TEST_F(DeploymentTest, ReplacesAPodThatIsDeleted) {
  run(2);
  ask("DELETE", kPods + "/" + string_at(list(kPods)[0], "metadata.name"));
  EXPECT_TRUE(soon([&] { return list(kPods).size() == 2 && rolled_out(2); }));
}

}  // namespace
}  // namespace dynamod::controllers::builtin
