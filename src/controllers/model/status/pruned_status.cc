// What we wrote, for as long as it is all that was written.
#include "controllers/model/status/pruned_status.h"


namespace dynamod::controllers::model {

void PrunedStatus::note(const kinds::DynamoModelStatus& written,
                        const kinds::DynamoModelStatus& stored) {
  pruned_.reset();
  kinds::DynamoModelStatus whole = written;
  whole.weights = stored.weights;  // another reconciler writes it
  if (stored != whole) pruned_ = Pruned{std::move(whole), stored};
}

PrunedStatus::ModelPtr PrunedStatus::restored(ModelPtr model) {
  if (pruned_ && model->status != pruned_->stored) pruned_.reset();
  if (!pruned_) return model;
  auto whole = std::make_shared<kinds::DynamoModel>(*model);
  whole->status = pruned_->written;
  return whole;
}

}  // namespace dynamod::controllers::model
