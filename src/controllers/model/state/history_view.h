// What a reconcile knows about a model's earlier sources.
#pragma once

#include <optional>
#include <string>

#include "controllers/model/state/record.h"
#include "controllers/model/state/version.h"
#include "kinds/model/source_history.h"

namespace dynamod::controllers::model {

struct HistoryView {
  std::optional<HistoryRecord> stored = {};
  // `stored`, advanced to the current spec. Absent for a model that is deleted or is no lora.
  std::optional<HistoryRecord> record = {};
  std::optional<kinds::PastSource> replaced = {};  // by the current spec, and not yet recorded
  // During an update. It has passed validation and the current source policy.
  std::optional<ModelVersion> last_good = {};
  // When a model of an older operator gets its annotation, unless another write comes first.
  std::optional<SteadyTime> adopt_at = {};
};

}  // namespace dynamod::controllers::model
