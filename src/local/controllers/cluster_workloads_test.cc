// StatefulSets, DaemonSets, Jobs and nodes, on the embedded API server.
#include "local/controllers/cluster_fixture.h"

namespace dynamod::controllers::builtin {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;

const std::string kApps = "/apis/apps/v1/namespaces/default/";

const std::string kTemplate =
    R"("selector":{"matchLabels":{"app":"db"}},"template":{"metadata":{"labels":{"app":"db"}},)"
    R"("spec":{"containers":[{"name":"c","image":"one"}]}})";

class WorkloadTest : public ClusterTest {
 protected:
  [[nodiscard]] std::vector<std::string> pod_names() {
    std::vector<std::string> names;
    for (const json::value& pod : list(kPods)) names.push_back(string_at(pod, "metadata.name"));
    return names;
  }

  // As the kubelet would when the process ends; false when no pod comes to run.
  bool end_running_pod(const std::string& phase) {
    const auto end_one = [&] {
      for (const json::value& pod : list(kPods)) {
        if (string_at(pod, "status.phase") != "Running") continue;
        merge(kPods + "/" + string_at(pod, "metadata.name") + "/status",
              R"({"status":{"phase":")" + phase + R"(","conditions":[]}})");
        return true;
      }
      return false;
    };
    return soon(end_one, 30s);
  }
};

TEST_F(WorkloadTest, AStatefulSetGoesOneByOne) {
  create(kApps + "statefulsets", R"({"kind":"StatefulSet","metadata":{"name":"db"},"spec":{
      "replicas":3,"serviceName":"db",)" +
                                     kTemplate + R"(,"volumeClaimTemplates":[{
      "metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],
      "resources":{"requests":{"storage":"1Gi"}}}}]}})");
  ASSERT_TRUE(soon([&] { return list(kPods).size() == 1; }));
  EXPECT_THAT(pod_names(), ElementsAre("db-0"));
  ASSERT_TRUE(
      soon([&] { return number_at(kApps + "statefulsets/db", "status.readyReplicas") == 3; }));
  EXPECT_THAT(pod_names(), ElementsAre("db-0", "db-1", "db-2"));
  EXPECT_TRUE(exists("/api/v1/namespaces/default/persistentvolumeclaims/data-db-2"));
  EXPECT_THAT(notes("SuccessfulCreate"), Contains("create Pod db-0 in StatefulSet db successful"));

  const std::string old = text_at(kPods + "/db-0", "metadata.uid");
  merge(kApps + "statefulsets/db",
        R"({"spec":{"template":{"spec":{"containers":[{"name":"c","image":"two"}]}}}})");
  ASSERT_TRUE(soon([&] {
    return text_at(kPods + "/db-0", "metadata.uid") != old &&
           number_at(kApps + "statefulsets/db", "status.updatedReplicas") == 3 &&
           number_at(kApps + "statefulsets/db", "status.readyReplicas") == 3;
  }));
  EXPECT_EQ(list(kApps + "controllerrevisions").size(), 2u);
  merge(kApps + "statefulsets/db", R"({"spec":{"replicas":1}})");
  ASSERT_TRUE(soon([&] { return list(kPods).size() == 1; }));
  EXPECT_THAT(pod_names(), ElementsAre("db-0"));
}

TEST_F(WorkloadTest, ADaemonSetHasAPodOnEachNode) {
  create(kApps + "daemonsets",
         R"({"kind":"DaemonSet","metadata":{"name":"log"},"spec":{)" + kTemplate + "}}");
  const std::string set = kApps + "daemonsets/log";
  ASSERT_TRUE(soon([&] { return number_at(set, "status.numberAvailable") == 1; }));
  merge(set, R"({"spec":{"template":{"spec":{"containers":[{"name":"c","image":"two"}]}}}})");
  EXPECT_TRUE(soon([&] {
    return number_at(set, "status.observedGeneration") == number_at(set, "metadata.generation") &&
           number_at(set, "status.updatedNumberScheduled") == 1 &&
           number_at(set, "status.numberAvailable") == 1;
  }));
  EXPECT_EQ(list(kPods).size(), 1u);
}

TEST_F(WorkloadTest, AJobRunsToItsEndAndGoes) {
  const std::string jobs = "/apis/batch/v1/namespaces/default/jobs";
  create(jobs, R"({"kind":"Job","metadata":{"name":"once"},"spec":{"completions":2,
      "ttlSecondsAfterFinished":30,"template":{"spec":{"restartPolicy":"Never",
      "containers":[{"name":"c","image":"one"}]}}}})");
  ASSERT_TRUE(end_running_pod("Failed"));
  ASSERT_TRUE(end_running_pod("Succeeded"));
  ASSERT_TRUE(end_running_pod("Succeeded"));
  EXPECT_TRUE(
      soon([&] { return condition(jobs + "/once", "Complete") == "True CompletionsReached"; }));
  EXPECT_TRUE(soon([&] { return !exists(jobs + "/once") && list(kPods).empty(); }, 60s));
}

TEST_F(WorkloadTest, AJobGivesUp) {
  const std::string jobs = "/apis/batch/v1/namespaces/default/jobs";
  create(jobs, R"({"kind":"Job","metadata":{"name":"bad"},"spec":{"backoffLimit":0,
      "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"one"}]}}}})");
  ASSERT_TRUE(end_running_pod("Failed"));
  EXPECT_TRUE(
      soon([&] { return condition(jobs + "/bad", "Failed") == "True BackoffLimitExceeded"; }));
}

TEST_F(WorkloadTest, ASilentNodeIsTaintedAndItsPodsAreNotReady) {
  create(kPods, R"({"kind":"Pod","metadata":{"name":"a"},"spec":{
      "containers":[{"name":"c","image":"one"}]}})");
  ASSERT_TRUE(soon([&] { return condition(kPods + "/a", "Ready") == "True "; }));
  create("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases",
         R"({"kind":"Lease","metadata":{"name":"here"},"spec":{}})");
  merge("/api/v1/nodes/here/status",
        R"({"status":{"conditions":[{"type":"Ready","status":"True","reason":"KubeletReady"}]}})");
  EXPECT_TRUE(
      soon([&] { return condition("/api/v1/nodes/here", "Ready") == "Unknown NodeStatusUnknown"; },
           120s));
  EXPECT_TRUE(soon([&] { return condition(kPods + "/a", "Ready") == "False "; }));
  EXPECT_TRUE(soon([&] {
    return text_at("/api/v1/nodes/here", "spec.taints[0].key") == "node.kubernetes.io/unreachable";
  }));
}

TEST_F(WorkloadTest, PodsOfANodeThatIsNoMoreGo) {
  create(kPods, R"({"kind":"Pod","metadata":{"name":"a"},"spec":{"nodeName":"elsewhere",
      "containers":[{"name":"c","image":"one"}]}})");
  loop_.run_for(20s);
  EXPECT_TRUE(exists(kPods + "/a"));
  EXPECT_TRUE(soon([&] { return !exists(kPods + "/a"); }, 60s));
}

}  // namespace
}  // namespace dynamod::controllers::builtin
