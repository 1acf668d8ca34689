// Who owns a name.
#include "controllers/model/state/name_owner.h"

#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"
#include "kinds/model/folder_model.h"
#include "protocol/lora/discovery_slug.h"

namespace dynamod::controllers::model {
namespace {

ModelPtr claimant(const std::string& object, int created, const std::string& name,
                  const std::vector<std::string>& held = {}, bool is_deleted = false) {
  kinds::DynamoModel model = lora(name).named(object).without_finalizer().get();
  model.metadata.creation_timestamp = kWall + std::chrono::seconds(created);
  if (is_deleted) model.metadata.deletion_timestamp = kWall;
  if (!held.empty())
    model.metadata.annotations[std::string(kinds::kAppliedAnnotation)] =
        encode_applied({.names = held, .source = "1"});
  return std::make_shared<const kinds::DynamoModel>(std::move(model));
}

TEST(OtherOwner, FollowsTheOrderOfClaims) {
  const struct {
    const char* what;
    std::vector<ModelPtr> rivals;
    std::string owner;
  } cases[] = {
      {"nobody", {}, ""},
      {"another name", {claimant("a", 1, "y")}, ""},
      {"the older", {claimant("a", 2, "x"), claimant("b", 1, "x")}, "b"},
      {"the smaller name of equals", {claimant("b", 1, "x"), claimant("a", 1, "x")}, "a"},
      {"the holder before the older", {claimant("a", 1, "x"), claimant("b", 9, "x", {"x"})}, "b"},
      {"a deleted holder", {claimant("a", 1, "x"), claimant("b", 2, "x", {"x"}, true)}, "b"},
      {"a deleted one that holds nothing", {claimant("a", 1, "x", {}, true)}, ""},
      {"a renamed holder", {claimant("a", 9, "y", {"y", "x"}), claimant("b", 2, "x")}, "a"},
      {"the older holder", {claimant("a", 2, "x", {"x"}), claimant("b", 1, "x", {"x"})}, "b"},
      {"a younger one", {claimant("a", 9, "x")}, ""},
      {"the model itself", {claimant("self", 1, "x", {"x"})}, ""},
      {"a twin", {claimant("a", 1, "X")}, "a"},
  };

  const ModelPtr model = claimant("self", 5, "x");
  for (const auto& one : cases) {
    const ModelPtr owner = other_owner(*model, "x", one.rivals, lora::discovery_slug);
    EXPECT_EQ(owner ? owner->metadata.name : "", one.owner) << one.what;
  }
}

TEST(OtherOwner, AModelFromAFolderLosesAgainstAnyOtherClaim) {
  kinds::DynamoModel labelled = *claimant("folder", 1, "x", {"x"});
  labelled.metadata.labels.emplace(kinds::kFromFolderLabel, "true");
  const auto folder = std::make_shared<const kinds::DynamoModel>(std::move(labelled));
  const ModelPtr declared = claimant("declared", 9, "x");
  EXPECT_EQ(other_owner(*declared, "x", {folder}, lora::discovery_slug), nullptr);
  EXPECT_EQ(other_owner(*folder, "x", {declared}, lora::discovery_slug), declared);
  // A deleted model that holds nothing must leave the folder's copies alone.
  const ModelPtr deleted = claimant("deleted", 0, "x", {}, true);
  EXPECT_EQ(other_owner(*deleted, "x", {folder}, lora::discovery_slug), folder);
}

}  // namespace
}  // namespace dynamod::controllers::model
