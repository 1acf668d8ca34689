// Which versions of a model a reconcile works with. Pure.
//
// A version is its digest. A new source gets one from its first load. After that, the content under
// one URI changes only through an update: a proposal names a digest, or an agent reads the present
// files because of a proposal, the follower or a lost version.
//
// The annotation dynamod.dev/applied carries the chosen content across restarts. A model's author
// can edit it, so only an agent or the status can show that a digest has met a signature.
#pragma once

#include <optional>
#include <string>

#include "controllers/model/state/mode.h"
#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct Versions {
  ModelVersion wanted = {};  // what loads ask for
  // It may have a digest that the stored status still lacks.
  std::optional<ModelVersion> accepted = {};
  // The accepted canary, if spec.source has become its source or a proposal has named its digest.
  // Any tool can promote by an edit, and a restarted operator continues the promotion.
  std::optional<ModelVersion> promoted = {};
  // The files that the source had last, unless they are the wanted ones. They are not taken again.
  // Without a revision, the follower's next look supplies it.
  std::optional<kinds::SeenFiles> seen = {};

  // This is the ResolveCall::request of the read that a proposal or the follower needs, or "".
  std::string read_request = {};

  bool is_recorded = false;    // The annotation names the wanted content, or must do so now.
  bool begins_update = false;  // This reconcile chooses other content from the same source.
  bool replaces_lost = false;  // It does so because no worker has the accepted files.
  bool needs_resolve = false;  // Loads on demand need a revision, which no agent has supplied yet.
  bool needs_lookup = false;   // No agent has found the wanted digest yet.
  // spec.source has a new Secret that no agent has tried yet. `wanted` has the accepted one.
  bool awaits_secret = false;
  bool is_update = false;  // gateways serve other content than the wanted one

  [[nodiscard]] bool is_unresolved() const { return needs_resolve || needs_lookup; }

  // No agent has found content that meets the wanted pin or signature yet.
  [[nodiscard]] bool is_unverified() const {
    return !wanted.integrity.empty() && wanted.digest.empty();
  }

  // The wanted version is the tested canary, so a worker has loaded it already.
  [[nodiscard]] bool is_promotion() const {
    return promoted && compare(*promoted, wanted) == Match::kSame;
  }

  [[nodiscard]] bool keeps_source() const { return accepted && has_same_source(*accepted, wanted); }

  // Nothing has chosen the content yet, so each resolve of the source may replace it.
  [[nodiscard]] bool is_open() const { return !keeps_source() && !is_recorded && !promoted; }
};

// Derives the versions from the spec, the stored state and the agents' answers.
[[nodiscard]] Versions read_versions(const ModelWorld& world);

// Returns the call for which an unresolved version or a new Secret waits.
[[nodiscard]] const Resolution& awaited_resolution(const ModelWorld& world,
                                                   const Versions& versions);

// These return the ResolveCall::request of a read for the follower, and for a lost version.
[[nodiscard]] std::string followed_request(const ModelWorld& world);
[[nodiscard]] std::string lost_request(const ModelVersion& accepted);

// Whether a rollout of other content from the same URI begins, which the annotation does not show
// yet.
[[nodiscard]] bool changes_content(const ModelWorld& world, const Versions& versions);

// Whether the accepted version has the spec's source, but another Secret.
[[nodiscard]] bool changes_secret(const ModelWorld& world);

}  // namespace dynamod::controllers::model
