// What is written, taken over, kept or left alone.
#include "controllers/graph/apply/upkeep.h"

#include <gtest/gtest.h>

#include "controllers/graph/apply/past.h"
#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/names.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {
namespace {

const kube::OwnerReference kOwner{.api_version = "nvidia.com/v1beta1",
                                  .kind = "DynamoComponentDeployment",
                                  .name = "g-w",
                                  .uid = "u1",
                                  .controller = true};

Wanted service() {
  Wanted wanted =
      wanted_object(kServices, {"ns", "g-w"}, {{std::string(kinds::kGraphDeploymentLabel), "g"}});
  wanted.object["spec"] = json::object{{"selector", json::object{{"a", "b"}}}};
  stamp(wanted, kOwner);
  return wanted;
}

Child as_live(const Wanted& wanted) {
  return *kube::from_json<Child>(wanted.object);
}

TEST(PlanStep, WritesWhatIsMissingOrDiffers) {
  const Wanted wanted = service();
  EXPECT_EQ(plan_step(wanted, nullptr, kOwner), Step::kWrite);
  Child live = as_live(wanted);
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kNone);
  live.spec.as_object()["clusterIP"] = "10.0.0.1";
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kNone);
  live.spec.as_object()["selector"] = json::object{{"a", "c"}};
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kWrite);
}

// What is no longer wanted is still there: only the fingerprint tells.
TEST(PlanStep, WritesWhenSomethingIsNoLongerWanted) {
  Wanted wider = service();
  wider.object["metadata"].as_object()["labels"].as_object()["old"] = "label";
  stamp(wider, kOwner);
  const Child live = as_live(wider);
  EXPECT_EQ(plan_step(service(), &live, kOwner), Step::kWrite);
}

TEST(PlanStep, LeavesWhatOthersControl) {
  const Wanted wanted = service();
  Child live = as_live(wanted);
  live.metadata.owner_references = {{"apps/v1", "Deployment", "else", "u9", true, {}}};
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kForeign);
  live.metadata.owner_references = {};
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kWrite);  // an orphan of ours
  live.metadata.labels = {};
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kForeign);  // made by hand
}

TEST(PlanStep, WaitsForWhatGoes) {
  const Wanted wanted = service();
  Child live = as_live(wanted);
  live.metadata.owner_references.front().uid = "u0";  // of an owner of the same name, deleted
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kWait);
  live = as_live(wanted);
  live.metadata.deletion_timestamp = WallTime{};
  EXPECT_EQ(plan_step(wanted, &live, kOwner), Step::kWait);
}

TEST(TakeOverFields, MakesTheUpdatesOfDynamosOperatorOurs) {
  const auto fields = decode_json(R"([
    {"manager":"manager","operation":"Update","fieldsV1":{"f:spec":{}}},
    {"manager":"manager","operation":"Update","subresource":"status"},
    {"manager":"kubectl","operation":"Update"}])");
  const json::value taken = take_over_fields(*fields, "dynamod");
  EXPECT_EQ(string_at(taken.at(0), "manager") + string_at(taken.at(0), "operation"),
            "dynamodApply");
  EXPECT_EQ(string_at(taken.at(1), "manager"), "manager");
  EXPECT_EQ(string_at(taken.at(2), "manager"), "kubectl");
  EXPECT_TRUE(take_over_fields(taken, "dynamod").is_null());
}

TEST(TakeOverFields, AddsWhatWeCreatedToWhatWeApplied) {
  const auto fields = decode_json(R"([
    {"manager":"dynamod","operation":"Apply","apiVersion":"v1","fieldsV1":{"f:spec":{"f:a":{}}}},
    {"manager":"dynamod","operation":"Update","apiVersion":"v1","fieldsV1":{"f:spec":{"f:b":{}}}},
    {"manager":"dynamod","operation":"Update","subresource":"status"}])");
  const json::value taken = take_over_fields(*fields, "dynamod");
  EXPECT_EQ(encode_json(taken),
            R"([{"manager":"dynamod","operation":"Apply","apiVersion":"v1",)"
            R"("fieldsV1":{"f:spec":{"f:a":{},"f:b":{}}}},)"
            R"({"manager":"dynamod","operation":"Update","subresource":"status"}])");
}

Wanted deployment(std::string_view image) {
  Wanted wanted = wanted_object(kDeployments, {"ns", "g-w"}, {});
  wanted.object["spec"] = json::object{{"template", json::object{{"image", image}}}};
  return wanted;
}

std::string image_of(const Wanted& wanted) {
  return string_at(wanted.object, "spec.template.image");
}

TEST(KeepPods, MakesNewOnesOnlyForAChangeOfTheirSource) {
  Wanted first = deployment("a");
  EXPECT_EQ(keep_pods(first, nullptr, {.source = "1"}), PodUpkeep::kRendered);
  const Child live = as_live(first);

  Wanted same = deployment("a");
  EXPECT_EQ(keep_pods(same, &live, {.source = "1"}), PodUpkeep::kKept);
  Wanted other_version = deployment("b");
  EXPECT_EQ(keep_pods(other_version, &live, {.source = "1"}), PodUpkeep::kOutdated);
  EXPECT_EQ(image_of(other_version), "a");
  Wanted changed = deployment("b");
  EXPECT_EQ(keep_pods(changed, &live, {.source = "2"}), PodUpkeep::kRendered);
  EXPECT_EQ(image_of(changed), "b");
}

TEST(KeepPods, TakesOverThePodsOfAnotherOperator) {
  const Child live = as_live(deployment("theirs"));
  Wanted adopted = deployment("ours");
  EXPECT_EQ(keep_pods(adopted, &live, {.source = "1", .adopt = true}), PodUpkeep::kOutdated);
  EXPECT_EQ(image_of(adopted), "theirs");
  Wanted outdated = deployment("ours");
  EXPECT_EQ(keep_pods(outdated, &live, {.source = "1", .adopt = false}), PodUpkeep::kRendered);
  EXPECT_EQ(image_of(outdated), "ours");
}

ComponentPtr owned(std::string name, std::string component, kube::Labels annotations = {}) {
  kinds::DynamoComponentDeployment deployment;
  deployment.metadata.name = std::move(name);
  deployment.metadata.annotations = std::move(annotations);
  deployment.spec.name = std::move(component);
  return std::make_shared<const kinds::DynamoComponentDeployment>(std::move(deployment));
}

TEST(LookBack, KeepsTheNamesThatDynamosOperatorGave) {
  kinds::DynamoGraphDeployment graph;
  graph.metadata.annotations = {{"nvidia.com/current-worker-hash-v2", "aaaa"}};
  graph.spec.components = {{.name = "Worker"}};
  const GraphPast past =
      look_back(graph, {owned("g-worker-bbbb", "Worker"), owned("g-worker-aaaa", "Worker"),
                        owned("g-gone", "Gone")});
  EXPECT_EQ(past.chosen.at("Worker")->metadata.name, "g-worker-aaaa");
  EXPECT_EQ(past.surplus.size(), 2U);
  EXPECT_EQ(past.chosen.size(), 1U);
}

}  // namespace
}  // namespace dynamod::controllers::graph
