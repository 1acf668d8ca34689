// What a policy allows, as terms and at admission.
#include "kinds/model/source_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kinds/model/dynamo_model_admission.h"

namespace dynamod::kinds {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Prefixes = std::vector<std::string>;

std::string refusal_of(const SourcePolicy& policy, std::string_view ns, const ModelSource& source) {
  const auto terms = source_terms(policy, ns, source);
  if (terms) return "";
  EXPECT_EQ(terms.error().kind, Error::Kind::kForbidden);
  return terms.error().message;
}

TEST(SourcePolicy, WithoutRulesPassesTheModelsOwnTerms) {
  const ModelSource source{.uri = "file:///etc",
                           .secret_ref = SourceSecretRef{"s"},
                           .digest = "sha256:a",
                           .verify = SourceVerify{"key", "ca"}};
  const lora::SourceTerms expected{.secret = "s", .digest = "sha256:a", .trust = {"key\nca"}};
  EXPECT_EQ(source_terms({}, "a", source), expected);
}

TEST(SourcePolicy, ANamespacesListAddsToTheClusters) {
  const SourcePolicy policy{.cluster = {.allow = Prefixes{"s3://m/{namespace}/"}},
                            .namespaces = {{"a", {.allow = Prefixes{"hf://acme"}}}}};
  EXPECT_EQ(refusal_of(policy, "a", {"s3://m/a/x"}), "");
  EXPECT_EQ(refusal_of(policy, "a", {"hf://acme/x"}), "");
  EXPECT_EQ(refusal_of(policy, "b", {"s3://m/b/x"}), "");
  for (const char* uri : {"s3://m/a/x", "s3://m/b2/x", "s3://m/{namespace}/x", "hf://acme/x"}) {
    EXPECT_EQ(refusal_of(policy, "b", {uri}),
              "the source policy allows only s3://m/b/ in namespace b: use an allowed source, or "
              "ask an administrator to add its prefix to \"allow\"");
  }
}

TEST(SourcePolicy, AnEmptyListAllowsNothingAndNoListEverything) {
  const SourcePolicy policy{.namespaces = {{"a", {.allow = Prefixes{}}}}};
  EXPECT_THAT(refusal_of(policy, "a", {"s3://m/x"}), HasSubstr("allows nothing in namespace a"));
  EXPECT_EQ(refusal_of(policy, "b", {"s3://m/x"}), "");
  EXPECT_NE(refusal_of({.cluster = {.allow = Prefixes{}}}, "b", {"s3://m/x"}), "");
}

TEST(SourcePolicy, TermsHaveOnlyThePrefixesThatCanMatter) {
  const SourcePolicy policy{
      .cluster = {.allow = Prefixes{"s3://m", "s3://n", "https://h", "https://cdn", "http://p",
                                    "file:///a", "file:///b", "s3://m"}}};
  const auto allowed = [&](const char* uri) { return source_terms(policy, "a", {uri})->allowed; };
  EXPECT_THAT(allowed("s3://m/x"), ElementsAre("s3://m"));
  EXPECT_THAT(allowed("https://h/x"), ElementsAre("https://cdn", "https://h"));
  EXPECT_THAT(allowed("http://p/x"), ElementsAre("http://p", "https://cdn", "https://h"));
  EXPECT_THAT(allowed("file:///a/x"), ElementsAre("file:///a", "file:///b"));
}

TEST(SourcePolicy, ANamespaceCanRequireASignature) {
  const SourcePolicy policy{.namespaces = {{"a", {.require_signature = true}}}};
  EXPECT_THAT(refusal_of(policy, "a", {"s3://m/x"}),
              HasSubstr("\"requireSignature\" in namespace a: set spec.source.verify"));
  EXPECT_EQ(refusal_of(policy, "a", {.uri = "s3://m/x", .verify = SourceVerify{"key"}}), "");
  EXPECT_EQ(refusal_of(policy, "b", {"s3://m/x"}), "");
  EXPECT_THAT(refusal_of(policy, "b", {.uri = "s3://m/x", .verify = SourceVerify{}}),
              HasSubstr("has no \"signers\""));
}

TEST(SourcePolicy, ANamespaceCanBeExemptFromRequireSignature) {
  const SourcePolicy policy{.cluster = {.require_signature = true},
                            .namespaces = {{"a", {.require_signature = false}}, {"b", {}}}};
  EXPECT_EQ(refusal_of(policy, "a", {"s3://m/x"}), "");
  EXPECT_NE(refusal_of(policy, "b", {"s3://m/x"}), "");
}

TEST(SourcePolicy, SignersApplyBesideTheModelsOwnKeys) {
  const SourcePolicy policy{.cluster = {.signers = "all"}, .namespaces = {{"a", {.signers = "a"}}}};
  const auto trust = [&](const char* ns, std::optional<SourceVerify> verify) {
    return source_terms(policy, ns, {.uri = "s3://m/x", .verify = std::move(verify)})->trust;
  };
  EXPECT_THAT(trust("b", std::nullopt), ElementsAre("all"));
  EXPECT_THAT(trust("a", SourceVerify{}), ElementsAre("a\nall"));
  EXPECT_THAT(trust("b", SourceVerify{"own"}), ElementsAre("own", "all"));
}

json::value lora_from(const std::string& uri) {
  return {{"metadata", {{"name", "m"}, {"finalizers", json::array{"f"}}}},
          {"spec",
           {{"modelName", "x"},
            {"baseModelName", "qwen"},
            {"modelType", "lora"},
            {"source", {{"uri", uri}}}}}};
}

// "" if it is admitted.
std::string admission_of(json::value object, json::value old_object = nullptr) {
  const SourcePolicy policy{.cluster = {.allow = Prefixes{"s3://m/{namespace}"}}};
  const kube::AdmissionRequest request{
      .name = "m",
      .ns = "a",
      .operation = old_object.is_null() ? kube::Operation::kCreate : kube::Operation::kUpdate,
      .object = std::move(object),
      .old_object = std::move(old_object)};
  const auto response = admit_dynamo_model_under(policy, request);
  return response.allowed ? "" : string_at(response.status, "message");
}

TEST(SourcePolicy, AdmissionRefusesANewOrChangedSource) {
  EXPECT_EQ(admission_of(lora_from("s3://m/a/x")), "");
  const std::string refusal = admission_of(lora_from("https://u:secret@h/x"));
  EXPECT_THAT(refusal, HasSubstr("spec.source: Forbidden: the source policy allows only s3://m/a"));
  EXPECT_FALSE(refusal.contains("secret"));
  EXPECT_NE(admission_of(lora_from("s3://m/b/x"), lora_from("s3://m/a/x")), "");
  EXPECT_NE(admission_of(lora_from("s3://m/b/y"), lora_from("s3://m/b/x")), "");
  EXPECT_EQ(admission_of(lora_from("s3://m/a/x"), lora_from("s3://m/b/x")), "");
}

TEST(SourcePolicy, AdmissionLetsAForbiddenModelBeScaledSuspendedAndDeleted) {
  const json::value stored = lora_from("s3://m/b/x");
  json::value scaled = stored;
  scaled.at("spec").as_object()["placement"] = {{"policy", "Replicas"}, {"replicas", 0}};
  scaled.at("spec").as_object()["suspend"] = true;
  EXPECT_EQ(admission_of(scaled, stored), "");

  json::value deleting = stored;
  deleting.at("metadata").as_object()["deletionTimestamp"] = "2026-01-02T03:00:00Z";
  json::value released = deleting;
  released.at("metadata").as_object().erase("finalizers");
  EXPECT_EQ(admission_of(released, deleting), "");
  EXPECT_NE(admission_of(deleting), "");  // a create cannot claim to be a deletion
}

}  // namespace
}  // namespace dynamod::kinds
