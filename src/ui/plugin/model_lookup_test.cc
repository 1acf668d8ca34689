// Which model a word means.
#include "ui/plugin/model_lookup.h"

#include <gmock/gmock.h>

namespace dynamod::ui {
namespace {

std::string picked(const std::string& word) {
  std::vector<kinds::DynamoModel> models;
  for (const auto& [name, model_name] : {std::pair{"pirate", "acme/pirate"},
                                         {"shadow", "pirate"},
                                         {"one", "shared"},
                                         {"two", "shared"},
                                         {"odd", "dm/strange"}}) {
    kinds::DynamoModel& model = models.emplace_back();
    model.metadata.name = name;
    model.spec.model_name = model_name;
  }
  const auto model = pick_model(word, models, "team", {.ns = "team"});
  return model ? std::string((*model)->metadata.name) : model.error().message;
}

TEST(PickModel, PrefersTheObjectsNameToAModelName) {
  for (const char* word : {"pirate", "acme/pirate", "dynamomodel/pirate", "dm/pirate",
                           "dynamomodel.nvidia.com/pirate"})
    EXPECT_EQ(picked(word), "pirate") << word;
  EXPECT_EQ(picked("dm/strange"), "odd");
}

TEST(PickModel, PrefersTheModelThatAnswersToTheName) {
  std::vector<kinds::DynamoModel> models = {
      {.metadata = {.name = "folders"}, .spec = {.model_name = "acme/a"}},
      {.metadata = {.name = "declared"}, .spec = {.model_name = "acme/a"}}};
  models[0].metadata.labels["dynamod.dev/from-folder"] = "true";
  EXPECT_EQ(pick_model("acme/a", models, "team", {}).value()->metadata.name, "declared");
  models[1].metadata.annotations["dynamod.dev/parked"] = "then";
  EXPECT_EQ(pick_model("acme/a", models, "team", {}).value()->metadata.name, "folders");
  models[1].spec.base_model_name = "other";
  EXPECT_FALSE(pick_model("acme/a", models, "team", {}));
}

TEST(PickModel, SaysWhatToTypeInstead) {
  EXPECT_EQ(picked("pirat"), R"(namespace team has no model "pirat". Did you mean "pirate"?)");
  EXPECT_THAT(picked("acme/pirates"), ::testing::EndsWith(R"(Did you mean "acme/pirate"?)"));
  EXPECT_THAT(picked("x"), ::testing::EndsWith("`kubectl dynamo list -n team` lists the models."));
  EXPECT_EQ(picked("shared"),
            R"(2 models have the modelName "shared". Name one of the objects: one, two)");
  EXPECT_THAT(pick_model("x", {}, "team", {.ns = "team"}).error().message,
              ::testing::HasSubstr("`kubectl get dynamomodels -A`"));
}

}  // namespace
}  // namespace dynamod::ui
