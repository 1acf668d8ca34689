// A status of which the API server keeps a part.
#include "controllers/model/status/pruned_status.h"

#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"

namespace dynamod::controllers::model {
namespace {

PrunedStatus::ModelPtr stored(const std::string& reason) {
  return std::make_shared<kinds::DynamoModel>(lora("x").seen("w-0", reason).get());
}

std::string reason_of(const PrunedStatus::ModelPtr& model) {
  return model->status.endpoints[0].reason.str();
}

TEST(PrunedStatus, IsWhatItWasWrittenAsWhileNobodyElseWrites) {
  PrunedStatus status;
  status.note(stored("Loading")->status, stored("")->status);  // the CRD knows nothing of reasons
  EXPECT_EQ(reason_of(status.restored(stored(""))), "Loading");
  EXPECT_EQ(reason_of(status.restored(stored("Theirs"))), "Theirs");
  EXPECT_EQ(reason_of(status.restored(stored(""))), "") << "theirs was the last word";
}

TEST(PrunedStatus, ThatIsKeptWholeIsNotRemembered) {
  PrunedStatus status;
  status.note(stored("Loading")->status, stored("")->status);
  status.note(stored("Loaded")->status, stored("Loaded")->status);
  EXPECT_EQ(reason_of(status.restored(stored(""))), "");
}

}  // namespace
}  // namespace dynamod::controllers::model
