// Documents as an API server gives them, and what a person is told.
#include "ui/object_state.h"

#include <string_view>

namespace dynamod::cli {
namespace {

ObjectState state(std::string_view document) {
  return state_of(decode_json(document).value().as_object());
}

TEST(ObjectState, ADeploymentIsReadyWhenAllPodsOfTheNewVersionServe) {
  EXPECT_EQ(state(R"({"kind":"Deployment","metadata":{"generation":2},"spec":{"replicas":2},
                      "status":{"observedGeneration":2,"replicas":2,"updatedReplicas":2,"availableReplicas":2}})"),
            (ObjectState{Progress::kReady, "2 of 2 pods available"}));
}

TEST(ObjectState, ADeploymentWaits) {
  EXPECT_EQ(state(R"({"kind":"Deployment","metadata":{"generation":2},"spec":{"replicas":2},
                      "status":{"observedGeneration":1,"replicas":2,"updatedReplicas":2,"availableReplicas":2}})"),
            (ObjectState{Progress::kWaiting, "not reconciled yet"}));
  EXPECT_EQ(state(R"({"kind":"Deployment","metadata":{"generation":2},"spec":{"replicas":2},
                      "status":{"observedGeneration":2,"replicas":3,"updatedReplicas":1,"availableReplicas":2}})"),
            (ObjectState{Progress::kWaiting, "1 of 2 pods are of the new version"}));
  EXPECT_EQ(state(R"({"kind":"Deployment","metadata":{"generation":2},"spec":{"replicas":2},
                      "status":{"observedGeneration":2,"replicas":3,"updatedReplicas":2,"availableReplicas":2}})"),
            (ObjectState{Progress::kWaiting, "2 of 2 pods available"}))
      << "an old pod is still there";
}

TEST(ObjectState, ADeploymentPastItsDeadlineStillWaits) {
  const auto got = state(R"({"kind":"Deployment","metadata":{"generation":1},"spec":{"replicas":1},
      "status":{"observedGeneration":1,"replicas":1,"updatedReplicas":1,
                "conditions":[{"type":"Progressing","status":"False","reason":"ProgressDeadlineExceeded",
                               "message":"ReplicaSet \"w\" has timed out progressing."}]}})");
  EXPECT_EQ(got,
            (ObjectState{Progress::kWaiting,
                         "0 of 1 pods available: ReplicaSet \"w\" has timed out progressing."}));
}

TEST(ObjectState, APodSaysWhatItWaitsFor) {
  EXPECT_EQ(
      state(
          R"({"kind":"Pod","status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}})"),
      ObjectState{});
  const auto waiting = state(R"({"kind":"Pod","status":{"phase":"Pending","containerStatuses":[
      {"name":"main","state":{"waiting":{"reason":"CrashLoopBackOff","message":"back-off 10s"}}}]}})");
  EXPECT_EQ(waiting.progress, Progress::kWaiting);
  EXPECT_NE(waiting.text.find("CrashLoopBackOff"), std::string::npos) << waiting.text;
}

TEST(ObjectState, APodNamesTheContainerThatCrashes) {
  const auto pod =
      state(R"({"kind":"Pod","status":{"containerStatuses":[{"name":"a","restartCount":1}],
      "initContainerStatuses":[{"name":"b","restartCount":2,"state":{"waiting":{"reason":"CrashLoopBackOff"}},
      "lastState":{"terminated":{"exitCode":137,"reason":"OOMKilled"}}}]}})");
  EXPECT_EQ(pod.restarts, 3);
  EXPECT_EQ(pod.crashing_container, "b");
  EXPECT_EQ(pod.text, "CrashLoopBackOff: container b ended with exit code 137: OOMKilled");
}

TEST(ObjectState, StatefulSetsAndDaemonSetsWaitForTheirPods) {
  EXPECT_EQ(state(R"({"kind":"StatefulSet","spec":{"replicas":2},"status":{"readyReplicas":1}})"),
            (ObjectState{Progress::kWaiting, "1 of 2 pods ready"}));
  EXPECT_EQ(state(R"({"kind":"DaemonSet","status":{"desiredNumberScheduled":1,"numberReady":1}})"),
            (ObjectState{Progress::kReady, "1 of 1 pods ready"}));
}

TEST(ObjectState, AModelIsReadyWhenItsEndpointsAre) {
  EXPECT_EQ(
      state(R"({"kind":"DynamoModel","metadata":{"generation":1},"status":{"observedGeneration":1,
      "readyEndpoints":2,"totalEndpoints":2,"conditions":[{"type":"EndpointsReady","status":"True"}]}})"),
      (ObjectState{Progress::kReady, "2 of 2 endpoints ready"}));
  EXPECT_EQ(
      state(R"({"kind":"DynamoModel","metadata":{"generation":1},"status":{"observedGeneration":1,
      "conditions":[{"type":"EndpointsReady","status":"False","message":"0 of 2 are ready"
}]
}
})"),
      (ObjectState{Progress::kWaiting, "0 of 2 are ready"}));
  EXPECT_EQ(
      state(R"({"kind":"DynamoModel","metadata":{"generation":1},"status":{"observedGeneration":1,
      "conditions":[{"type":"Stalled","status":"True","message":"rename one of them"}]}})"),
      (ObjectState{Progress::kFailed, "rename one of them"}));
}

TEST(ObjectState, AModelThatIsIdleOnPurposeIsNotAwaited) {
  const auto model = [](const std::string& spec, const std::string& reason) {
    const std::string text = R"({"kind":"DynamoModel","spec":)" + spec +
                             R"(,"status":{"conditions":[{"type":"Ready","status":"False","reason":")" +
                             reason + R"("}]}})";
    return state(text.c_str());
  };
  EXPECT_EQ(model(R"({"suspend":true})", "NoReadyEndpoints"),
            (ObjectState{Progress::kReady, "suspended"}));
  EXPECT_EQ(model("{}", "ScaledToZero"), (ObjectState{Progress::kReady, "scaled to zero"}));
  EXPECT_EQ(model("{}", "SourceNotFound").reason, "SourceNotFound");
}

TEST(ObjectState, AGraphIsReadyWhenItSaysSuccessful) {
  EXPECT_EQ(
      state(
          R"({"kind":"DynamoGraphDeployment","metadata":{"generation":1},"status":{"observedGeneration":1,
      "state":"pending","conditions":[{"type":"Ready","status":"False","message":"Worker: 0 of 2"}]}})"),
      (ObjectState{Progress::kWaiting, "Worker: 0 of 2"}));
}

TEST(ObjectState, AnObjectWithoutAStatusIsReadyWhenItIsThere) {
  EXPECT_EQ(state(R"({"kind":"ConfigMap","data":{}})"), ObjectState{});
}

}  // namespace
}  // namespace dynamod::cli
