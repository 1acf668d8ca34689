// Plans one step of an edit or a restart of a graph's workers, by this rule: an update never takes
// away the last worker that serves a name. It has three parts:
//   1. A new pod counts once it is ready, has its adapters, and the frontends use it
//      (frontend_evidence.h). If it cannot serve a name that an old pod serves, the update pauses.
//   2. The pods that count say how many old ones may go (pacing.h).
//   3. Those are released once each of their adapters has another holder (handover.h).
// A role whose user lets all its pods go at once has chosen a gap, and is not protected. Pure, but
// it reads kinds::ServingFacts.
#pragma once

#include <map>
#include <string>

#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/generations/updated_role.h"
#include "controllers/graph/status/update_report.h"

namespace dynamod::controllers::graph {

struct UpdatePlan {
  std::map<std::string, RolePace> paces = {};  // The key is the name of a component that is held.
  Pods marks_to_toggle = {};                   // See toggle_mark().
  // Kubernetes would stop pods of an unfinished update as soon as it sees the edit, so the edit
  // must wait until they have handed their copies over.
  bool postpones_edit = false;
  UpdateReport report = {};
};

[[nodiscard]] UpdatePlan plan_update(const UpdateScene& scene, const kinds::ServingFacts& facts);

}  // namespace dynamod::controllers::graph
