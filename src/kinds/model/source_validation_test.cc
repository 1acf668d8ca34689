// The rules for a digest, a Secret, keys, an interval and suspend.
#include "kinds/model/source_validation.h"

#include <gmock/gmock.h>

#include "kinds/model/dynamo_model_validation.h"

namespace dynamod::kinds {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

std::string pem_of(const std::string& label) {
  return "-----BEGIN " + label + "-----\nMHNlY3JldDEy\n-----END " + label + "-----\n";
}

DynamoModelSpec spec_from(ModelSource source) {
  if (source.uri.empty()) source.uri = "s3://b/x";
  return {.model_name = "m",
          .base_model_name = "base",
          .model_type = ModelType::kLora,
          .source = std::move(source)};
}

ModelSource source_with_every_field() {
  return {.secret_ref = SourceSecretRef{"team-a.s3"},
          .digest = "sha256:" + std::string(64, 'a'),
          .verify = SourceVerify{pem_of("PUBLIC KEY"), pem_of("CERTIFICATE")},
          .interval = "0.5h30m"};
}

TEST(SourceValidation, AcceptsEveryFieldWithoutAWarning) {
  const kube::Verdict verdict = validate_spec(spec_from(source_with_every_field()));
  EXPECT_EQ(kube::problems_text(verdict.problems), kube::problems_text({}));
  EXPECT_THAT(verdict.warnings, ::testing::IsEmpty());
}

TEST(SourceValidation, WarnsThatTheNewSchemesNeedTheAgent) {
  for (const char* uri : {"oci://registry.example/a:v1", "gs://bucket/a", "az://account/box/a"}) {
    const kube::Verdict verdict = validate_spec(spec_from({.uri = uri}));
    EXPECT_TRUE(verdict.ok()) << uri;
    EXPECT_THAT(verdict.warnings, ElementsAre(HasSubstr("needs the dynamod agent"))) << uri;
  }
}

TEST(SourceValidation, AnInnerPrefixCoversWhatItsPlainFormDoes) {
  for (const auto& [prefix, is_valid] : {std::pair("file:///l/./sales", true),
                                         {"file:///l/./sales/x", true},
                                         {"file:///l/./legal", false},
                                         {"file:///l/./../l/sales", false},
                                         {"file:///./l/./sales", false}}) {
    const ModelSource source{.uri = "file:///l/sales/x", .within = {prefix}};
    EXPECT_EQ(validate_spec(spec_from(source)).ok(), is_valid) << prefix;
  }
}

TEST(SourceValidation, NamesTheFieldAndQuotesNoKey) {
  const std::pair<ModelSource, std::string> cases[] = {
      {{.digest = std::string(64, 'a')}, "digest"},
      {{.digest = "sha256:" + std::string(12, 'a')}, "digest"},
      {{.digest = "sha256:" + std::string(64, 'A')}, "digest"},
      {{.interval = "4s"}, "interval"},
      {{.interval = "10"}, "interval"},
      {{.interval = "1d"}, "interval"},
      {{.interval = "nans"}, "interval"},
      {{.interval = "9000h"}, "interval"},
      {{.secret_ref = SourceSecretRef{""}}, "secretRef.name"},
      {{.secret_ref = SourceSecretRef{"other/name"}}, "secretRef.name"},
      {{.secret_ref = SourceSecretRef{"MHNlY3JldDEy"}}, "secretRef.name"},
      {{.verify = SourceVerify{"MHNlY3JldDEy"}}, "verify.publicKey"},
      {{.verify = SourceVerify{pem_of("EC PRIVATE KEY")}}, "verify.publicKey"},
      {{.verify = SourceVerify{pem_of("CERTIFICATE")}}, "verify.publicKey"},
      {{.verify = SourceVerify{"", pem_of("CERTIFICATE") + pem_of("PRIVATE KEY")}},
       "verify.certificateAuthority"},
  };
  for (const auto& [source, field] : cases) {
    const kube::Verdict verdict = validate_spec(spec_from(source));
    ASSERT_EQ(verdict.problems.size(), 1U) << field;
    EXPECT_THAT(verdict.problems[0].text(),
                AllOf(StartsWith("spec.source." + field + ": "), Not(HasSubstr("MHNlY3JldDEy"))));
  }
}

TEST(SourceValidation, RefusesTheFieldsOfALoraOnOtherModels) {
  DynamoModelSpec spec = spec_from(source_with_every_field());
  spec.model_type = ModelType::kAdapter;
  spec.suspend = true;
  std::vector<std::string> paths;
  for (const kube::Problem& problem : validate_spec(spec).problems) paths.push_back(problem.path);
  EXPECT_THAT(paths, ElementsAre("spec.source.digest", "spec.source.interval",
                                 "spec.source.secretRef", "spec.source.verify", "spec.suspend"));
}

TEST(SourceValidation, AllowsABaseModelAllButTheIntervalAndOnlyItPatterns) {
  const auto paths_of = [](ModelType type, const std::string& pattern) {
    DynamoModelSpec spec = spec_from(source_with_every_field());
    spec.model_type = type;
    spec.source->include = {pattern};
    std::vector<std::string> paths;
    for (const kube::Problem& problem : validate_spec(spec).problems) paths.push_back(problem.path);
    return paths;
  };
  EXPECT_THAT(paths_of(ModelType::kBase, "*.md"), ElementsAre("spec.source.interval"));
  EXPECT_THAT(paths_of(ModelType::kBase, "a b"),
              ElementsAre("spec.source.interval", "spec.source.include"));
  EXPECT_THAT(paths_of(ModelType::kLora, "*.md"), ElementsAre("spec.source.include"));
}

}  // namespace
}  // namespace dynamod::kinds
