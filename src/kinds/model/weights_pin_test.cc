// Which edits a pinned base model refuses, and the annotation's format.
#include "kinds/model/weights_pin.h"

#include <functional>

#include <gmock/gmock.h>

#include "kinds/model/dynamo_model_validation.h"

namespace dynamod::kinds {
namespace {

const std::string kPinnedDigest = "sha256:" + std::string(64, 'a');

DynamoModel pinned_base_model() {
  DynamoModel model{
      .spec = {"org/model", "org/model", ModelType::kBase, ModelSource{.uri = "hf://org/model"}}};
  model.status.weights = {pinned_spec(model.spec).hash(), "commit", kPinnedDigest};
  return model;
}

TEST(PinnedModel, RefusesEditsOfItsContentAndAcceptsOthers) {
  const std::vector<std::pair<std::function<void(DynamoModelSpec&)>, bool>> edits = {
      {[](DynamoModelSpec& spec) { spec.source->uri += "@v2"; }, false},
      {[](DynamoModelSpec& spec) { spec.source->include = {"*.md"}; }, false},
      {[](DynamoModelSpec& spec) { spec.source->verify.emplace(); }, false},
      {[](DynamoModelSpec& spec) { spec.source->digest = "sha256:" + std::string(64, 'b'); },
       false},
      {[](DynamoModelSpec& spec) { spec.source.reset(); }, false},
      {[](DynamoModelSpec& spec) { spec.model_name = "org/other"; }, false},
      {[](DynamoModelSpec& spec) { spec.source->digest = kPinnedDigest; }, true},
      {[](DynamoModelSpec& spec) { spec.source->secret_ref = {"token"}; }, true}};
  for (std::size_t i = 0; i < edits.size(); ++i) {
    DynamoModel old_model = pinned_base_model();
    DynamoModel model = old_model;
    edits[i].first(model.spec);
    EXPECT_EQ(validate_update(old_model, model).ok(), edits[i].second) << i;
    EXPECT_TRUE(validate_update(model, old_model).ok()) << "undoing " << i;
    old_model.status.weights.reset();
    EXPECT_TRUE(validate_update(old_model, model).ok()) << "before the pin, " << i;
  }
}

// Both are stored, so later releases must read and compute them alike.
TEST(PinRecord, HasFormatOne) {
  const auto record = decode_pin_record(
      R"({"version":1,"revision":"abc","digest":"","files":3,"sizeBytes":9,)"
      R"("spec":{"include":["*.md"],"modelName":"org/model","uri":"hf://org/model"}})");
  ASSERT_EQ(record, (PinRecord{{"org/model", "hf://org/model", {"*.md"}}, {"abc", "", 3, 9}}));
  EXPECT_EQ(decode_pin_record(encode_pin_record(*record)), record);
  EXPECT_EQ(record->spec.hash(),
            "7d34c47c74e3af3991bfdc9b18ce830183ec7f411a4c8792bc843fc2fce901ab");
  EXPECT_FALSE(decode_pin_record(R"({"version":2,"revision":"abc"})"));
  EXPECT_FALSE(decode_pin_record(R"({"version":1,"revision":"../x"})"));
}

}  // namespace
}  // namespace dynamod::kinds
