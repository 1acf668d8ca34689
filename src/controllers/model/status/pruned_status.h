// An older CRD prunes fields of our status. What we wrote is remembered, so that it is not taken
// for a change and written again. Pure.
#pragma once

#include <memory>
#include <optional>

#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

class PrunedStatus {
 public:
  using ModelPtr = std::shared_ptr<const kinds::DynamoModel>;

  // We wrote `written`, and the API server answered with `stored`.
  void note(const kinds::DynamoModelStatus& written, const kinds::DynamoModelStatus& stored);

  // `model` with the status as we wrote it, until somebody else changes what was left of it.
  [[nodiscard]] ModelPtr restored(ModelPtr model);

 private:
  struct Pruned {
    kinds::DynamoModelStatus written;
    kinds::DynamoModelStatus stored;
  };

  std::optional<Pruned> pruned_;
};

}  // namespace dynamod::controllers::model
