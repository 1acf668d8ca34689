// What a reconcile knows about a model's earlier sources.
#pragma once

#include <optional>
#include <string>

#include "controllers/model/state/record.h"
#include "controllers/model/state/operation.h"
#include "kinds/model/source_history.h"

namespace dynamod::controllers::model {

// A version that has passed validation and the current source policy.
struct LastGoodVersion {
  std::string uri = {};
  std::string revision = {};  // "" if workers take the current one
  TermsPtr terms = {};
  bool needs_agent = false;
};

struct HistoryView {
  std::optional<HistoryRecord> stored = {};
  // `stored`, advanced to the current spec. Absent for a model that is deleted or is no lora.
  std::optional<HistoryRecord> record = {};
  std::optional<kinds::PastSource> replaced = {};  // by the current spec, and not yet recorded
  std::optional<LastGoodVersion> last_good = {};   // during an update
  // When a model of an older operator gets its annotation, unless another write comes first.
  std::optional<SteadyTime> adopt_at = {};
};

}  // namespace dynamod::controllers::model
