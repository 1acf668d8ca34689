// Which versions of a model a reconcile works with. Pure.
//
// The annotation dynamod.dev/applied carries a revision across restarts. A model's author can edit
// it, so a digest that has met the terms comes only from an agent or from the status.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct Versions {
  ModelVersion wanted = {};  // what loads ask for
  std::optional<ModelVersion> accepted = {};
  // The accepted canary, if spec.source has become its source. A promotion leaves no other mark, so
  // any tool can make one, and a restarted operator continues it.
  std::optional<ModelVersion> promoted = {};

  // The wanted revision if copies of any other are replaced, else "". An OnDemand model that is
  // resolved only once has none, which saves it a write of the annotation.
  std::string rollout_revision = {};

  // The model loads nothing before its source is resolved, and keeps to that revision: it is
  // OnDemand, has an interval or an expected digest, or is signed without a pinned digest. Other
  // models have a revision only during a rollout.
  bool tracks_revision = false;
  // The wanted revision is the one that served before a change of name or placement.
  bool inherits_revision = false;
  // spec.source has a new Secret that no agent has tried yet. `wanted` has the accepted one.
  bool awaits_secret = false;
  bool is_update = false;  // gateways serve other content than the wanted one

  [[nodiscard]] bool is_unresolved() const { return tracks_revision && wanted.revision.empty(); }

  // No agent has found content that meets the wanted pin or signature yet.
  [[nodiscard]] bool is_unverified() const {
    return !wanted.integrity.empty() && wanted.digest.empty();
  }

  // The wanted version is the tested canary, so a worker has loaded it already.
  [[nodiscard]] bool is_promotion() const {
    return promoted && compare(*promoted, wanted) == Match::kSame;
  }
};

// Derives the versions from the spec and the stored state. The wanted revision comes from the
// newest of three records: the resolver's result, the annotation and the status.
[[nodiscard]] Versions read_versions(const ModelWorld& world);

// Returns the revision that the status shows for the copies of this URI, or "" if there are no such
// copies or their revisions differ.
[[nodiscard]] std::string served_revision(const kinds::DynamoModelStatus& status,
                                          const std::string& uri);

// Whether a worker's last load of this revision found another one at the source.
[[nodiscard]] bool is_gone_from_source(const ModelWorld& world, const std::string& revision);

// Whether a rollout of other content from the same URI begins, which the annotation does not show
// yet.
[[nodiscard]] bool changes_content(const ModelWorld& world, const Versions& versions);

// Whether the accepted version has the spec's source, but another Secret.
[[nodiscard]] bool changes_secret(const ModelWorld& world);

// What a reconcile may do with a model. The first mode that applies is used, and only kActive
// loads.
enum class Mode : std::uint8_t {
  kDeleting,
  kIdle,      // the spec is invalid, or the workers are unknown
  kTracked,   // it is no lora, so nothing is loaded
  kConflict,  // another model owns its name
  kHalted,    // it is suspended, or the policy denies its source
  kActive,
};

[[nodiscard]] Mode mode_of(const ModelWorld& world);

// Whether no load may start: the model is suspended, or the policy denies its source.
[[nodiscard]] bool is_halted(const ModelWorld& world);

// Whether the resolver must remember the model, because its result is not stored or it has more to
// do.
[[nodiscard]] bool keeps_resolution(const ModelWorld& world);

}  // namespace dynamod::controllers::model
