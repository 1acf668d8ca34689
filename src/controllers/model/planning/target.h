// Which content of its source a model's workers should hold. Pure. The functions require a lora
// with a source.
//
// The annotation dynamod.dev/applied carries a revision across restarts. A model's author can edit
// it, so a digest that has met the terms comes only from an agent or from the status.
#pragma once

#include <string>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct Target {
  std::string revision = {};  // "" if it is not resolved, or each worker takes the current one
  std::string digest = {};    // "" unless that content is known to meet a pin or a signature
};

[[nodiscard]] Target target_of(const ModelWorld& world);

// Whether a worker's last load of this revision found another one at the source.
[[nodiscard]] bool is_gone_from_source(const ModelWorld& world, const std::string& revision);

// Whether the model loads nothing before its source is resolved, and keeps to that revision: it is
// OnDemand, has an interval, or is signed without a pinned digest. Other models have a revision
// only for the rollout that dynamod.dev/reconcile starts.
[[nodiscard]] bool tracks_revision(const ModelWorld& world);

[[nodiscard]] bool is_unresolved(const ModelWorld& world);

// The target's revision if copies of another one are replaced in a rollout, else "". An OnDemand
// model that is resolved only once has none, which saves it a write of the annotation.
[[nodiscard]] std::string rollout_revision(const ModelWorld& world, const Target& target);

// Whether a rollout of other content from the same URI begins, which the annotation does not show
// yet.
[[nodiscard]] bool changes_content(const ModelWorld& world, const Target& target);

// Whether copies of the target are what gateways look for under this accepted version.
[[nodiscard]] bool is_target(const kinds::AcceptedVersion& accepted, const ModelWorld& world,
                             const Target& target);

// Whether no load may start: the model is suspended, or the policy denies its source.
[[nodiscard]] bool is_halted(const ModelWorld& world);

// Whether the resolver must remember the model, because its result is not stored or it has more to
// do.
[[nodiscard]] bool keeps_resolution(const ModelWorld& world);

}  // namespace dynamod::controllers::model
