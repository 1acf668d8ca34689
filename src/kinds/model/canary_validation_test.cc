// What the webhook answers for spec.canary.
#include "kinds/model/canary_validation.h"

#include <gmock/gmock.h>

#include "kinds/model/dynamo_model_admission.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kube/encode.h"

namespace dynamod::kinds {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

DynamoModel model_with_canary(Canary canary) {
  return {.metadata = {.name = "m"},
          .spec = {.model_name = "x",
                   .base_model_name = "qwen",
                   .model_type = ModelType::kLora,
                   .source = ModelSource{.uri = "s3://b/v1"},
                   .canary = std::move(canary)}};
}

TEST(CanaryValidation, NamesTheCanarysFieldAndQuotesNoSecret) {
  const std::string uri = "s3://b/v2";
  const std::pair<Canary, std::string> cases[] = {
      {{.source = {.uri = ""}}, "spec.canary.source.uri"},
      {{.source = {.uri = "ftp://user:hunter2@host/x"}}, "spec.canary.source.uri"},
      {{.source = {.uri = uri, .secret_ref = SourceSecretRef{"hunter2!"}}},
       "spec.canary.source.secretRef.name"},
      {{.source = {.uri = uri, .digest = "sha256:12"}}, "spec.canary.source.digest"},
      {{.source = {.uri = uri, .verify = SourceVerify{.public_key = "hunter2"}}},
       "spec.canary.source.verify.publicKey"},
      {{.source = {.uri = uri, .interval = "1s"}}, "spec.canary.source.interval"},
      {{.source = {.uri = uri}, .weight = 101}, "spec.canary.weight"},
      {{.source = {.uri = uri}, .weight = -1}, "spec.canary.weight"}};
  for (const auto& [canary, path] : cases) {
    const DynamoModel model = model_with_canary(canary);
    const kube::Verdict verdict = validate_create(model);
    ASSERT_EQ(verdict.problems.size(), 1U) << path;
    EXPECT_EQ(verdict.problems[0].path, path);
    EXPECT_THAT(verdict.problems[0].text(), Not(HasSubstr("hunter2")));
    EXPECT_EQ(validate_update(model_with_canary({.source = {.uri = uri}}), model), verdict);
    EXPECT_TRUE(validate_spec(model.spec).ok()) << "the stable version goes on";
  }
}

TEST(CanaryValidation, AllowsACanaryOnlyForALora) {
  DynamoModel model = model_with_canary({.source = {.uri = "s3://b/v2"}});
  model.spec.model_type = ModelType::kBase;
  EXPECT_THAT(kube::problems_text(validate_create(model).problems), StartsWith("spec.canary:"));
}

TEST(CanaryValidation, WarnsOfAnIntervalButNotOfTheStableUri) {
  const auto warnings = [](ModelSource source) {
    const kube::Verdict verdict = validate_create(model_with_canary({.source = std::move(source)}));
    EXPECT_TRUE(verdict.ok());
    return verdict.warnings;
  };
  EXPECT_THAT(warnings({.uri = "https://h/v2.tar"}), IsEmpty());
  EXPECT_THAT(warnings({.uri = "s3://b/v2", .interval = "1m"}),
              ElementsAre(HasSubstr("only after the promotion")));
  EXPECT_THAT(warnings({.uri = "s3://b/v1"}), IsEmpty());
}

TEST(CanaryValidation, OneUriIsTwoSourcesIfTheCanaryHasItsOwnDigest) {
  EXPECT_FALSE(is_same_source({.uri = "u"}, {.uri = "u", .digest = "b"}));
  EXPECT_TRUE(is_same_source({.uri = "u", .digest = "a"}, {.uri = "u"}));
  EXPECT_TRUE(is_same_source({.uri = "u", .digest = "a"}, {.uri = "u", .digest = "a"}));
  EXPECT_FALSE(is_same_source({.uri = "u", .digest = "a"}, {.uri = "u", .digest = "b"}));
  EXPECT_FALSE(is_same_source({.uri = "u"}, {.uri = "v"}));
}

TEST(CanaryAdmission, AppliesTheSourcePolicyToANewOrChangedCanary) {
  const auto admit = [](const SourceRules& rules, const Canary& before, const Canary& now) {
    kube::AdmissionRequest request;
    request.operation = kube::Operation::kUpdate;
    request.old_object = kube::to_json(model_with_canary(before));
    request.object = kube::to_json(model_with_canary(now));
    const kube::AdmissionResponse response = admit_dynamo_model_under({.cluster = rules}, request);
    return response.allowed ? "allowed" : string_at(response.status, "message");
  };
  const SourceRules list{.allow = std::vector<std::string>{"s3://b/"}};
  const Canary inside{.source = {.uri = "s3://b/v2"}};
  const Canary outside{.source = {.uri = "s3://other/v2"}};
  EXPECT_EQ(admit(list, outside, inside), "allowed");
  EXPECT_THAT(admit(list, inside, outside), HasSubstr("spec.canary.source: Forbidden"));
  EXPECT_EQ(admit(list, outside, {.source = outside.source, .weight = 5}), "allowed");
  EXPECT_THAT(admit({.require_signature = true}, outside, inside),
              HasSubstr("set spec.canary.source.verify.publicKey"));
}

}  // namespace
}  // namespace dynamod::kinds
