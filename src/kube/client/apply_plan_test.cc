#include "kube/client/apply_plan.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/result.h"

namespace dynamod::client {
namespace {

json::object manifest_from(const std::string& fields) {
  return decode_yaml("{" + fields + "}").value().as_object();
}

TEST(CheckManifestStrings, NamesTheFieldAndNeverItsValue) {
  const std::pair<const char*, const char*> rows[] = {
      {"kind: Graph, metadata: {annotations: {dynamod.dev/gateway: true}}",
       "metadata.annotations[dynamod.dev/gateway]"},
      {"kind: Secret, stringData: {pin: 123456}", "stringData[pin]"},
      {"kind: Secret, data: {pin: {a: b}}", "data[pin]"},
      {"kind: Pod, spec: {containers: [{env: [{name: A, value: 1}]}]}",
       "spec.containers[0].env[0].value"},
      {"kind: Pod, spec: {containers: [{resources: {limits: {cpu: 1}}, workingDir: null}]}", ""},
      {"kind: Service, spec: {ports: [{port: 80, targetPort: 8080}], unknown: 1}", ""},
      {"kind: Graph, metadata: {labels: {a: 'true'}}, spec: {name: 1}", ""}};
  for (const auto& [fields, path] : rows) {
    const Result<> checked =
        check_manifest_strings(manifest_from(std::string("apiVersion: v1, ") + fields));
    EXPECT_EQ(checked ? "" : checked.error().message,
              *path == 0 ? "" : path + std::string(" must be a string: put its value in quotes"));
  }
}

TEST(ApplyPatchFor, RemovesWhatTheAnnotationRecords) {
  const std::string head = "apiVersion: a.b/v1, kind: K, metadata: {name: n}, ";
  const json::object first = with_last_applied(manifest_from(head + "spec: {a: 1, canary: {}}"));
  json::object live = first;
  make_object(live, "spec")["other"] = 1;
  EXPECT_TRUE(apply_patch_for(first, live).empty());
  const json::object second = with_last_applied(manifest_from(head + "spec: {a: 1}"));
  EXPECT_EQ(encode_json(apply_patch_for(second, live).at("spec")), R"({"canary":null})");

  make_object(make_object(live, "metadata"), "annotations").begin()->value() = "damaged";
  EXPECT_FALSE(apply_patch_for(second, live).contains("spec"));
}

TEST(ApplyPatchFor, RequiresTheVersionWhoseListsItRepeats) {
  const std::string head = "apiVersion: v1, kind: Pod, ";
  const json::object patch =
      apply_patch_for(with_last_applied(manifest_from(head + "metadata: {finalizers: [a]}")),
                      manifest_from(head + "metadata: {finalizers: [b], resourceVersion: '7'}"));
  EXPECT_EQ(text_at(patch, "metadata.resourceVersion"), "7");
  EXPECT_EQ(array_at(patch, "metadata.finalizers").size(), 2U);
}

TEST(AdoptAppliedAnnotations, TakesOnlyThoseThatAUserHasApplied) {
  json::object manifest = manifest_from("metadata: {annotations: {both: own}}");
  adopt_applied_annotations(manifest, manifest_from(R"(metadata: {
      annotations: {both: user, a.b/keys: k, old: o, stale: s, noted: x}, managedFields: [
      {manager: kubectl-client-side-apply,
       fieldsV1: {'f:metadata': {'f:annotations': {'f:both': {}, 'f:a.b/keys': {}}}}},
      {manager: dynamod-apply, fieldsV1: {'f:metadata': {'f:annotations': {'f:old': {}}}}},
      {manager: dynamod-up, fieldsV1: {'f:metadata': {'f:annotations': {'f:stale': {}}}}},
      {manager: kubectl-annotate, fieldsV1: {'f:metadata': {'f:annotations': {'f:noted': {}}}}}]})"));
  EXPECT_TRUE(equal_json(object_at(manifest, "metadata.annotations"),
                         manifest_from("both: own, a.b/keys: k, old: o")));
}

TEST(WithoutPatchedObject, KeepsOnlyTheCause) {
  const std::pair<const char*, const char*> rows[] = {
      {R"( "" is invalid: patch: Invalid value: "{\"pin\":\"a\\\": b\"}": unknown field "x")",
       R"(unknown field "x")"},
      {R"(patch: Invalid value: "{\"cut\)", "the object is invalid"},
      {R"(spec.a: Invalid value: "b": too short)", R"(spec.a: Invalid value: "b": too short)"}};
  for (const auto& [message, shown] : rows) EXPECT_EQ(without_patched_object(message), shown);
}

}  // namespace
}  // namespace dynamod::client
