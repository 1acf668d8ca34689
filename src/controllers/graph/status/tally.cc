// Counting outcomes.
#include "controllers/graph/status/tally.h"

#include <fmt/format.h>

namespace dynamod::controllers::graph {

void Tally::count(const AppliedObject& object) {
  if (!object.applied) {
    if (!error) error = object.applied.error();
    return;
  }
  if (*object.applied == Applied::kWaiting) waiting = true;
  if (*object.applied != Applied::kForeign) return;
  if (!foreign.empty()) foreign += "; ";
  foreign +=
      fmt::format("{} {} belongs to another controller: delete or rename it, or rename this object",
                  object.type.kind, object.key.name);
}

}  // namespace dynamod::controllers::graph
