// When pods are made anew: only when their user changed something. What a new version of dynamod,
// or taking over from another operator, would write differently waits for such a change.
#pragma once

#include <string>

#include "controllers/graph/apply/children.h"
#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

enum class PodUpkeep : std::uint8_t {
  kRendered,  // the Deployment gets the template as it was rendered now
  kKept,      // the template that is there says the same
  kOutdated,  // the template that is there is kept, and would be rendered otherwise today
};

struct PodSource {
  std::string source = {};  // hash of what the user wrote
  // The pods of a Deployment without our annotations (another operator made it) are of this source.
  bool adopt = false;
  std::string worker_namespace = {};  // If it is set, a frontend stays only if it sees this.
};

// Returns whether the workload's template was made from this source, by us or by another operator.
[[nodiscard]] bool is_made_from(const Child& live, const PodSource& source);

// Writes the source and the template's text into `deployment`, and puts the template that is to
// stay into it. `live` may be null. For a LeaderWorkerSet, the template is that of a whole group.
[[nodiscard]] PodUpkeep keep_pods(Wanted& deployment, const Child* live, const PodSource& source);

}  // namespace dynamod::controllers::graph
