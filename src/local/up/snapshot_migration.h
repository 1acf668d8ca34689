// Converts a model that a release up to 0.5.0 has stored on one machine. Pure.
//
// Those releases wrote a local directory's digest into spec.source.digest, and listed it in the
// annotation dynamod.dev/snapshots to tell it from a digest of the user's. Each such pin moves to
// where the operator now keeps a version's digest: the status, or the history. A pin that was not
// yet accepted becomes a proposal.
#pragma once

#include <cstdint>

#include "adapter/copies/model_record.h"
#include "local/serve/remembered_models.h"
#include "protocol/placement/retention.h"

namespace dynamod::cli {

// Release 0.4 had no annotation, and only `serve --watch` pinned its models.
enum class WrittenBy : std::uint8_t { kRelease4, kOtherRelease };

// `record` is what the caches have read for the model. A second call changes nothing.
void migrate_snapshots(serve::RememberedModel& stored, const adapter::ModelRecord& record,
                       WrittenBy writer);

// Returns the digests that the cache must keep for a converted model.
[[nodiscard]] placement::NamedDigests migrated_digests(const serve::RememberedModel& stored);

}  // namespace dynamod::cli
