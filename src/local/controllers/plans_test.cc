// Which pods go, where they are placed, what slices say, what is garbage: as tables.
#include "local/controllers/owner_graph.h"
#include "local/controllers/placement.h"
#include "local/controllers/replica_plan.h"
#include "local/controllers/slice_plan.h"

namespace dynamod::controllers::builtin {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const WallTime kPlanTime = WallTime(std::chrono::hours(500'000));

struct GivenPod {
  std::string name;
  std::string node = "here";
  std::string phase = "Running";
  bool ready = true;
  std::string cost = "0";
  int restarts = 0;
};

std::shared_ptr<Pod> pod_of(const GivenPod& given) {
  auto pod = std::make_shared<Pod>();
  pod->metadata = {.name = given.name, .ns = "default", .uid = given.name};
  pod->metadata.creation_timestamp = kPlanTime - std::chrono::hours(1);
  pod->metadata.annotations = {{"controller.kubernetes.io/pod-deletion-cost", given.cost}};
  pod->spec.node_name = given.node;
  pod->status.phase = given.phase;
  pod->status.pod_ips = {{"127.0.1.1"}};
  pod->status.container_statuses = {{.restart_count = given.restarts}};
  pod->status.conditions = {
      {.type = "Ready",
       .status = given.ready ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse,
       .last_transition_time = kPlanTime - std::chrono::minutes(30)}};
  return pod;
}

TEST(PlanReplicas, RemovesWhatServesLeast) {
  const Pods pods = {pod_of({"steady"}),
                     pod_of({.name = "restarted", .restarts = 3}),
                     pod_of({.name = "cheap", .cost = "-5"}),
                     pod_of({.name = "unready", .ready = false}),
                     pod_of({.name = "pending", .phase = "Pending", .ready = false}),
                     pod_of({.name = "unplaced", .node = "", .phase = "Pending", .ready = false})};
  ReplicaSet set;
  set.spec.replicas = 1;
  std::vector<std::string> names;
  for (const PodPtr& each : plan_replicas(set, pods, pods, kPlanTime).remove)
    names.push_back(each->metadata.name);
  EXPECT_THAT(names, ElementsAre("unplaced", "pending", "unready", "cheap", "restarted"));
  set.spec.replicas = 8;
  EXPECT_EQ(plan_replicas(set, pods, pods, kPlanTime).create, 2u);
}

TEST(Place, SaysWhatIsMissing) {
  struct Row {
    std::string what;
    std::function<void(Pod&, Node&)> change;
    std::string message;
  };

  const auto ask = [](Pod& pod, const std::string& name, const std::string& amount) {
    pod.spec.containers = {{.resources = {{{name, amount}}}}};
  };
  const Row rows[] = {
      {"it fits", [&](Pod& pod, Node&) { ask(pod, "cpu", "1500m"); }, ""},
      {"cpu beside what runs", [&](Pod& pod, Node&) { ask(pod, "cpu", "1501m"); },
       "0/1 nodes are available: 1 Insufficient cpu."},
      {"a device nobody has", [&](Pod& pod, Node&) { ask(pod, "nvidia.com/gpu", "1"); },
       "0/1 nodes are available: 1 Insufficient nvidia.com/gpu."},
      {"a taint", [](Pod&, Node& node) { node.spec.taints = {{"a", "b", "NoSchedule"}}; },
       "0/1 nodes are available: 1 node(s) had untolerated taint(s)."},
      {"a taint it tolerates",
       [](Pod& pod, Node& node) {
         node.spec.taints = {{"a", "b", "NoSchedule"}};
         pod.spec.tolerations = {{.key = "a", .value = "b"}};
       },
       ""},
      {"a cordoned node", [](Pod&, Node& node) { node.spec.unschedulable = true; },
       "0/1 nodes are available: 1 node(s) were unschedulable."},
      {"a selector", [](Pod& pod, Node&) { pod.spec.node_selector = {{"disk", "ssd"}}; },
       "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector."},
      {"too many pods", [](Pod&, Node& node) { node.status.allocatable["pods"] = "1"; },
       "0/1 nodes are available: 1 Too many pods."},
  };
  for (const Row& row : rows) {
    auto other = pod_of({"other"});
    other->spec.containers = {{.resources = {{{"cpu", "500m"}}}}};
    auto node = std::make_shared<Node>();
    node->metadata.name = "here";
    node->status.allocatable = {{"cpu", "2"}, {"memory", "1Gi"}, {"pods", "110"}};
    const auto wanted = pod_of({.name = "new", .node = ""});
    row.change(*wanted, *node);
    const Placement placement = place(*wanted, {{node, {other}}});
    EXPECT_EQ(placement.message, row.message) << row.what;
    EXPECT_EQ(placement.node, row.message.empty() ? "here" : "") << row.what;
  }
  EXPECT_EQ(place(*pod_of({"a"}), {}).message, "no nodes available to schedule pods");
}

Service service() {
  Service service;
  service.metadata = {.name = "web", .ns = "default", .uid = "s"};
  service.spec.selector = {{"app", "web"}};
  service.spec.ip_families = {"IPv4"};
  service.spec.ports = {{.name = "http", .protocol = "TCP", .port = 80, .target_port = "serve"}};
  return service;
}

std::shared_ptr<Pod> serving(const std::string& name, int port) {
  auto made = pod_of({name});
  made->spec.containers = {
      {.ports = {{.name = "serve", .container_port = port, .protocol = "TCP"}}}};
  return made;
}

TEST(PlanSlices, PutsAHundredInASliceAndPodsOfOtherPortsInAnother) {
  Pods pods;
  for (int i = 0; i < 150; ++i) pods.push_back(serving("a" + std::to_string(i), 8000));
  pods.push_back(serving("b", 9000));
  pods.push_back(pod_of({"without-that-port"}));
  std::vector<std::size_t> sizes;
  for (const EndpointSlice& slice : plan_slices(service(), pods, {}).create)
    sizes.push_back(slice.endpoints.size());
  EXPECT_THAT(sizes, ElementsAre(100u, 50u, 1u));
}

TEST(PlanSlices, ChangesNothingThatIsRight) {
  const Pods pods = {serving("a", 8000), serving("b", 8000)};
  const SlicePlan first = plan_slices(service(), pods, {});
  ASSERT_EQ(first.create.size(), 1u);
  const std::vector<SlicePtr> slices = {std::make_shared<EndpointSlice>(first.create[0])};
  const SlicePlan again = plan_slices(service(), pods, slices);
  EXPECT_TRUE(again.create.empty() && again.change.empty() && again.remove.empty());
  const SlicePlan empty = plan_slices(service(), {}, slices);
  ASSERT_EQ(empty.change.size(), 1u);
  EXPECT_THAT(empty.change[0].now.endpoints, IsEmpty());
  EXPECT_TRUE(empty.create.empty() && empty.remove.empty());
}

TEST(PlanSlices, ShowsPodsThatAreNotReadyIfAsked) {
  const auto unready = serving("a", 8000);
  unready->status.conditions.clear();
  Service shown = service();
  EXPECT_EQ(plan_slices(shown, {unready}, {}).create.at(0).endpoints.at(0).conditions.ready, false);
  shown.spec.publish_not_ready_addresses = true;
  const EndpointConditions conditions =
      plan_slices(shown, {unready}, {}).create.at(0).endpoints.at(0).conditions;
  EXPECT_EQ(conditions, (EndpointConditions{true, false, false}));
}

struct Owned {
  std::string uid;
  std::vector<std::string> owners = {};
  std::string finalizer = {};
  bool deleting = false;
};

GraphObject object(const Owned& owned) {
  const auto metadata = std::make_shared<kube::ObjectMeta>();
  metadata->name = metadata->uid = owned.uid;
  metadata->ns = "default";
  for (const std::string& owner : owned.owners)
    metadata->owner_references.push_back({.uid = owner, .block_owner_deletion = true});
  if (!owned.finalizer.empty()) metadata->finalizers = {owned.finalizer};
  if (owned.deleting) metadata->deletion_timestamp = kPlanTime;
  return {nullptr, metadata};
}

TEST(PlanCollection, KnowsWhatHasLostItsOwners) {
  using Step = CollectPlan::Step;

  struct Row {
    std::string what;
    Owned object;
    Step step;
    std::vector<std::string> owners = {};
    std::string propagation = {};
  };

  const Row rows[] = {
      {"nobody's", {"x"}, Step::kNone},
      {"its owner is there", {"x", {"here"}}, Step::kNone},
      {"its owner has gone", {"x", {"gone"}}, Step::kRemove, {}, "Background"},
      {"one of two has gone", {"x", {"here", "gone"}}, Step::kDropOwners, {"gone"}},
      {"nobody knows its owner", {"x", {"who"}}, Step::kAskForOwners, {"who"}},
      {"its owner waits for it", {"x", {"going"}}, Step::kRemove, {}, "Background"},
      {"it is being deleted", {"x", {"gone"}, "", true}, Step::kNone},
      {"in the foreground, with nothing below",
       {"x", {}, "foregroundDeletion", true},
       Step::kFinishForeground},
      {"in the foreground", {"parent", {}, "foregroundDeletion", true}, Step::kVisitDependents},
      {"leaving orphans", {"parent", {}, "orphan", true}, Step::kOrphanDependents},
  };
  OwnerGraph graph;
  graph.put(object({"here"}));
  graph.put(object({"going", {}, "foregroundDeletion", true}));
  graph.put(object({"child", {"parent"}}));
  for (const Row& row : rows) {
    const CollectPlan plan = plan_collection(object(row.object), graph, {"gone"});
    EXPECT_EQ(plan.step, row.step) << row.what;
    EXPECT_EQ(plan.owners, row.owners) << row.what;
    EXPECT_EQ(plan.propagation, row.propagation) << row.what;
  }
}

}  // namespace
}  // namespace dynamod::controllers::builtin
