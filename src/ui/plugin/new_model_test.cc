// The manifest of `add`, and its advice for a name that is taken.
#include "ui/plugin/new_model.h"

#include <gmock/gmock.h>

namespace dynamod::ui {
namespace {

using ::testing::HasSubstr;

TEST(ObjectNameFor, KeepsAValidNameAndDerivesOthers) {
  for (const auto& [name, derived] : {std::pair{"a.b-c", "a.b-c"},
                                      {"My_Org/adapter", "my-org-adapter"},
                                      {"/a//b/", "a-b"},
                                      {"größe", "gr-e"},
                                      {"//", ""}})
    EXPECT_EQ(object_name_for(name), derived);
  EXPECT_EQ(object_name_for(std::string(254, 'a')), "");
}

TEST(ModelManifest, TakesThePolicyFromTheReplicasUnlessItIsGiven) {
  const auto policy = [](const NewModel& model) {
    return string_at(model_manifest(model), "spec.placement.policy");
  };
  EXPECT_EQ(policy({}), "");
  EXPECT_EQ(policy({.replicas = 2}), "Replicas");
  EXPECT_EQ(policy({.replicas = 1, .max_replicas = 2}), "OnDemand");
  EXPECT_EQ(policy({.policy = "OnDemand", .replicas = 1}), "OnDemand");
}

TEST(OnlyBase, AsksForTheFlagUnlessThereIsExactlyOne) {
  EXPECT_EQ(only_base({"a"}, "team"), "a");
  EXPECT_THAT(only_base({}, "team").error().message, HasSubstr("has no workers"));
  EXPECT_THAT(only_base({"a", "b"}, "team").error().message, HasSubstr("2 base models: a, b"));
}

TEST(NameTakenText, SuggestsAnUpdateOnlyForTheSameModel) {
  kinds::DynamoModel existing{
      .spec = {"m", "base", kinds::ModelType::kLora, kinds::ModelSource{.uri = "s3://b/1"}}};
  existing.metadata.name = "m";
  const auto text = [&existing](const std::string& base, const std::string& uri) {
    return name_taken_text({.name = "m", .base = base, .source = {.uri = uri}}, existing, {});
  };
  EXPECT_THAT(text("base", "s3://b/2"), HasSubstr("dynamo set m s3://b/2"));
  EXPECT_THAT(text("base", "s3://b/1"), HasSubstr("with this source"));
  EXPECT_THAT(text("other", "s3://b/2"), HasSubstr("Choose another NAME"));
  EXPECT_THAT(text("base", "https://h/a?token=hidden"), ::testing::Not(HasSubstr("hidden")));
  existing.spec.source->digest = "sha256:1";
  EXPECT_THAT(text("base", "s3://b/2"), HasSubstr("--digest DIGEST"));
}

TEST(NewModel, ABaseModelIsNamedAsItsEngineAsksForIt) {
  const std::pair<NewModel, const char*> rows[] = {
      {{.name = "qwen3", .source = {.uri = "hf://Qwen/Qwen3-8B@main"}}, "Qwen/Qwen3-8B"},
      {{.name = "org/m", .source = {.uri = "hf://mirror/m"}}, "org/m"},
      {{.name = "m", .source = {.uri = "s3://b/m"}}, "m"},
      {{.name = "m", .model_name = "org/m", .source = {.uri = "hf://mirror/m"}}, "org/m"},
      {{.name = "m", .base = "org/m", .source = {.uri = "s3://b/m"}}, "org/m"}};
  for (auto [model, expected] : rows) {
    model.type = kinds::ModelType::kBase;
    complete_base_model(model);
    const json::value manifest = model_manifest(model);
    EXPECT_EQ(string_at(manifest, "spec.modelName"), expected);
    EXPECT_EQ(string_at(manifest, "spec.baseModelName"), expected);
    EXPECT_EQ(string_at(manifest, "spec.modelType"), "base");
  }
}

}  // namespace
}  // namespace dynamod::ui
