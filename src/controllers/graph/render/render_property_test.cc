// What holds for every graph: the order of keys does not matter, a second look changes nothing, and
// components do not see each other.
#include <algorithm>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "controllers/graph/apply/documents.h"
#include "controllers/graph/apply/ownership.h"
#include "controllers/graph/apply/upkeep.h"
#include "controllers/graph/render/render_component.h"
#include "controllers/graph/render/render_graph.h"
#include "kube/decode.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {
namespace {

using kinds::Component;
using kinds::DynamoGraphDeployment;

// Of a few letters, so that they meet.
std::string word() {
  return *rc::gen::nonEmpty(
      rc::gen::container<std::string>(rc::gen::elementOf(std::string("abc"))));
}

json::object texts() {
  json::object result;
  for (int i = *rc::gen::inRange(0, 3); i > 0; --i) result[word()] = word();
  return result;
}

json::array variables() {
  json::array result;
  for (int i = *rc::gen::inRange(0, 4); i > 0; --i)
    result.push_back(json::object{{"name", word()}, {"value", word()}});
  return result;
}

Component component(const std::string& name) {
  Component result;
  result.name = name;
  result.type =
      *rc::gen::element<std::string>("frontend", "worker", "prefill", "decode", "planner", "");
  result.replicas = *rc::gen::inRange(0, 4);
  json::object main{{"name", "main"}, {"image", word()}, {"env", variables()}};
  if (*rc::gen::arbitrary<bool>()) main["args"] = json::array{"--" + word()};
  if (*rc::gen::arbitrary<bool>()) main["command"] = json::array{"python3", "-m", "dynamo.vllm"};
  if (*rc::gen::arbitrary<bool>()) result.shared_memory_size = "1Gi";
  result.pod_template =
      json::object{{"metadata", json::object{{"labels", texts()}, {"annotations", texts()}}},
                   {"spec", json::object{{"containers", json::array{std::move(main)}}}}};
  return result;
}

DynamoGraphDeployment graph() {
  DynamoGraphDeployment result;
  result.metadata.name = "g";
  result.metadata.ns = "ns";
  result.metadata.uid = "u";
  result.spec.backend_framework = "vllm";
  result.spec.env = variables();
  for (const char* name : {"One", "Two", "Three"})
    result.spec.components.push_back(component(name));
  return result;
}

kinds::DynamoComponentDeployment deployment_of(const RenderedComponent& component) {
  std::vector<kube::Problem> problems;
  return kube::from_json<kinds::DynamoComponentDeployment>(component.object.object, problems);
}

// Of one component, or of all.
std::vector<Wanted> objects_of(const DynamoGraphDeployment& graph, std::string_view only = "") {
  std::vector<Wanted> objects;
  for (const RenderedComponent& component : render_graph(graph, {}).components) {
    if (!only.empty() && component.name != only) continue;
    objects.push_back(component.object);
    for (Wanted& object : *render_component(deployment_of(component), {}))
      objects.push_back(std::move(object));
  }
  return objects;
}

std::string fingerprint_of(const std::vector<Wanted>& objects) {
  std::string all;
  for (const Wanted& wanted : objects) all += fingerprint(wanted.object);
  return all;
}

json::value reversed(const json::value& value) {
  if (const auto* array = value.if_array()) {
    json::array result;
    for (const auto& element : *array) result.push_back(reversed(element));
    return result;
  }
  const auto* object = value.if_object();
  if (object == nullptr) return value;
  json::object result;
  for (auto at = object->end(); at != object->begin();) {
    --at;
    result[at->key()] = reversed(at->value());
  }
  return result;
}

RC_GTEST_PROP(Rendering, DoesNotDependOnTheOrderOfKeys, ()) {
  const DynamoGraphDeployment written = graph();
  std::vector<kube::Problem> problems;
  const auto other =
      kube::from_json<DynamoGraphDeployment>(reversed(kube::to_json(written)), problems);
  RC_ASSERT(fingerprint_of(objects_of(written)) == fingerprint_of(objects_of(other)));
}

RC_GTEST_PROP(Rendering, IsDoneAfterOneWrite, ()) {
  const DynamoGraphDeployment written = graph();
  const kube::OwnerReference owner = owner_of(written);
  std::vector<Wanted> first = objects_of(written);
  std::vector<Wanted> second = objects_of(written);
  for (std::size_t i = 0; i < first.size(); ++i) {
    stamp(first[i], owner);
    stamp(second[i], owner);
    std::vector<kube::Problem> problems;
    const Child live = kube::from_json<Child>(first[i].object, problems);
    RC_ASSERT(plan_step(second[i], &live, owner) == Step::kNone);
  }
}

RC_GTEST_PROP(Rendering, NeverLeaksOneComponentIntoAnother, ()) {
  const DynamoGraphDeployment written = graph();
  DynamoGraphDeployment other = written;
  other.spec.components[1] = component("Two");
  RC_ASSERT(fingerprint_of(objects_of(written, "One")) == fingerprint_of(objects_of(other, "One")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
