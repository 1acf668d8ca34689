// tests/e2e/kubernetes/apply_test.py compares whole applies with those of kubectl.
#include "kube/patch/three_way_merge.h"

#include <string>

#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/document/yaml.h"
#include "kube/builtin/builtin.h"
#include "kube/schema/schema.h"

namespace dynamod::kube {
namespace {

struct ThreeWayRow {
  const char* previous;
  const char* wanted;
  const char* live;
  const char* merged;
};

void expect_three_way(const ThreeWayRow& row, const Schema* schema) {
  const auto read = [](const std::string& fields) {
    return decode_yaml("{" + fields + "}").value().as_object();
  };
  const json::object merged =
      three_way_merge({read(row.previous), read(row.wanted), read(row.live)}, schema);
  EXPECT_TRUE(equal_json(merged, read(row.merged))) << row.wanted << ": " << encode_json(merged);
}

TEST(ThreeWayMerge, RemovesOnlyWhatTheLastManifestHad) {
  const ThreeWayRow rows[] = {
      {"a: 1, b: 2", "a: 1", "a: 1, b: 2, c: 3", "a: 1, c: 3"},
      {"a: 1", "a: 1", "a: 2", "a: 1"},
      {"", "a: {b: 1}", "a: {c: 2}", "a: {b: 1, c: 2}"},
      {"a: {b: 1}", "", "a: {b: 1, c: 2}", ""},
      {"a: {b: 1}", "a: {}", "a: {b: 1, c: 2}", "a: {c: 2}"},
      {"a: [{name: x}]", "a: [{name: z}]", "a: [{name: x}, {name: w}]", "a: [{name: z}]"},
      {"a: 1", "a: {b: 1, c: null}", "a: 1", "a: {b: 1}"},
      {"", "a: null", "a: 1", ""},
      {"a: null", "a: null", "a: 1", "a: 1"}};
  for (const ThreeWayRow& row : rows) expect_three_way(row, nullptr);
}

TEST(ThreeWayMerge, MergesTheListsOfBuiltInKindsByKey) {
  const ThreeWayRow rows[] = {
      {"containers: [{name: a, args: [x]}, {name: b}]", "containers: [{name: c}, {name: a}]",
       "containers: [{name: injected}, {name: a, args: [x], tty: true}, {name: b}, {name: last}]",
       "containers: [{name: injected}, {name: last}, {name: c}, {name: a, tty: true}]"},
      {"", "volumes: [{name: v, secret: {secretName: s}}]", "volumes: [{name: v, emptyDir: {}}]",
       "volumes: [{name: v, secret: {secretName: s}}]"},
      {"", "tolerations: [{key: a}]", "tolerations: [{key: b}]", "tolerations: [{key: a}]"},
      {"", "containers: [{name: a, env: [{name: E, value: '1'}, {name: E, value: '2'}]}]",
       "containers: [{name: a, env: [{name: E, value: '1'}]}]",
       "containers: [{name: a, env: [{name: E, value: '1'}, {name: E, value: '2'}]}]"},
      {"", "containers: [{image: nameless}]", "containers: [{name: a}]",
       "containers: [{image: nameless}]"}};
  const Schema* spec = builtin_schema("v1", "Pod")->property("spec");
  for (const ThreeWayRow& row : rows) expect_three_way(row, spec);
  expect_three_way({"finalizers: [a, b]", "finalizers: [a, c]", "finalizers: [a, b, other]",
                    "finalizers: [a, c, other]"},
                   &object_meta_schema());
}

TEST(ThreeWayMerge, DropsTheDefaultsOfAnotherStrategy) {
  expect_three_way({"", "strategy: {type: Recreate}",
                    "strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1}}, replicas: 3",
                    "strategy: {type: Recreate}, replicas: 3"},
                   builtin_schema("apps/v1", "Deployment")->property("spec"));
}

}  // namespace
}  // namespace dynamod::kube
