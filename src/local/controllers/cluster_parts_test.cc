// What is not a Deployment: scheduling, slices, garbage, namespaces, on the embedded API server.
#include "local/controllers/cluster_fixture.h"

namespace dynamod::controllers::builtin {
namespace {

using ::testing::Contains;

const std::string kSlices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";

std::string pod(const std::string& name, const std::string& spec = "") {
  return R"({"kind":"Pod","metadata":{"name":")" + name +
         R"(","labels":{"app":"web"}},"spec":{"containers":[{"name":"c","image":"i")" + spec +
         "}]}}";
}

class PartsTest : public ClusterTest {
 protected:
  // "ready serving terminating" of the only endpoint; "" unless there is one.
  [[nodiscard]] std::string endpoint() {
    const json::array slices = list(kSlices);
    if (slices.size() != 1) return "";
    const json::value* const endpoints = find_json(slices[0], "endpoints");
    if (endpoints == nullptr || !endpoints->is_array() || endpoints->get_array().size() != 1)
      return "";
    std::string text;
    const json::value& conditions = endpoints->get_array()[0].at("conditions");
    for (const char* const name : {"ready", "serving", "terminating"})
      if (conditions.at(name).as_bool()) text.append(text.empty() ? "" : " ").append(name);
    return text.empty() ? "none" : text;
  }
};

TEST_F(PartsTest, APodWithoutRoomSaysSoAndGetsItLater) {
  create(kPods, pod("gpu", R"(,"resources":{"limits":{"nvidia.com/gpu":"1"}})"));
  ASSERT_TRUE(
      soon([&] { return condition(kPods + "/gpu", "PodScheduled") == "False Unschedulable"; }));
  // An earlier event may name the taint that a new node has for a moment.
  const auto has_reason = Contains("0/1 nodes are available: 1 Insufficient nvidia.com/gpu.");
  EXPECT_TRUE(soon([&] { return ::testing::Value(notes("FailedScheduling"), has_reason); }));
  merge("/api/v1/nodes/here/status", R"({"status":{"allocatable":{"nvidia.com/gpu":"1"}}})");
  EXPECT_TRUE(soon([&] { return text_at(kPods + "/gpu", "spec.nodeName") == "here"; }));
}

TEST_F(PartsTest, ASliceFollowsItsPods) {
  create("/api/v1/namespaces/default/services",
         R"({"kind":"Service","metadata":{"name":"web","labels":{"team":"a"}},"spec":{
             "selector":{"app":"web"},"ports":[{"port":80,"targetPort":8080}]}})");
  ASSERT_TRUE(soon([&] { return list(kSlices).size() == 1; }));
  const json::value slice = list(kSlices)[0];
  EXPECT_EQ(slice.at("metadata").at("labels").at("team"), "a");
  EXPECT_EQ(slice.at("metadata").at("labels").at("kubernetes.io/service-name"), "web");
  create(kPods, pod("a"));
  ASSERT_TRUE(soon([&] { return endpoint() == "ready serving"; }));
  EXPECT_EQ(list(kSlices)[0].at("ports").at(0).at("port"), 8080);
  kubelet_->grace = 3s;
  ask("DELETE", kPods + "/a");
  ASSERT_TRUE(soon([&] { return endpoint() == "serving terminating"; }));
  ASSERT_TRUE(soon([&] { return endpoint().empty(); }));
  EXPECT_EQ(list(kSlices).size(), 1u);
  ask("DELETE", "/api/v1/namespaces/default/services/web");
  EXPECT_TRUE(soon([&] { return list(kSlices).empty(); }));
}

TEST_F(PartsTest, ANamespaceGoesWithItsContents) {
  create("/api/v1/namespaces", R"({"kind":"Namespace","metadata":{"name":"x"}})");
  const std::string space = "/api/v1/namespaces/x";
  ASSERT_TRUE(soon([&] { return exists(space + "/serviceaccounts/default"); }));
  EXPECT_TRUE(soon([&] { return exists(space + "/configmaps/kube-root-ca.crt"); }));
  create(space + "/pods", pod("a"));
  create(space + "/configmaps",
         R"({"kind":"ConfigMap","metadata":{"name":"held","finalizers":["x.dev/hold"]}})");
  loop_.run_for(2s);
  ask("DELETE", space);
  ASSERT_TRUE(soon([&] {
    return condition(space, "NamespaceFinalizersRemaining") == "True SomeFinalizersRemain";
  }));
  EXPECT_TRUE(soon([&] { return list(space + "/pods").empty(); }));
  EXPECT_TRUE(exists(space));
  merge(space + "/configmaps/held", R"({"metadata":{"finalizers":null}})");
  EXPECT_TRUE(soon([&] { return !exists(space); }));
}

// Custom resources own and are owned, also when their definition came later.
TEST_F(PartsTest, WhatACustomResourceOwnsGoesWithIt) {
  loop_.run_for(2s);
  create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", R"({
      "kind":"CustomResourceDefinition","metadata":{"name":"boxes.x.dev"},"spec":{
      "group":"x.dev","scope":"Namespaced",
      "names":{"plural":"boxes","singular":"box","kind":"Box","listKind":"BoxList"},
      "versions":[{"name":"v1","served":true,"storage":true,
                   "schema":{"openAPIV3Schema":{"type":"object"}}}]}})");
  loop_.run_for(2s);
  const std::string boxes = "/apis/x.dev/v1/namespaces/default/boxes";
  create(boxes, R"({"apiVersion":"x.dev/v1","kind":"Box","metadata":{"name":"a"}})");
  const std::string uid = text_at(boxes + "/a", "metadata.uid");
  const std::string maps = "/api/v1/namespaces/default/configmaps";
  create(maps, R"({"kind":"ConfigMap","metadata":{"name":"a","ownerReferences":[
      {"apiVersion":"x.dev/v1","kind":"Box","name":"a","uid":")" +
                   uid + R"("}]}})");
  loop_.run_for(5s);
  ASSERT_TRUE(exists(maps + "/a"));
  ask("DELETE", boxes + "/a");
  EXPECT_TRUE(soon([&] { return !exists(maps + "/a"); }));
}

TEST_F(PartsTest, AnObjectWhoseOwnerNeverWasIsGarbage) {
  loop_.run_for(2s);
  const std::string maps = "/api/v1/namespaces/default/configmaps";
  create(maps, R"({"kind":"ConfigMap","metadata":{"name":"a","ownerReferences":[
      {"apiVersion":"v1","kind":"Pod","name":"b","uid":"no-such-uid"}]}})");
  EXPECT_TRUE(soon([&] { return !exists(maps + "/a"); }));
}

}  // namespace
}  // namespace dynamod::controllers::builtin
