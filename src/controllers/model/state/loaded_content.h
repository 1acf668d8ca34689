// Gives a version the digest of its first load, from what the agents report. Pure.
#pragma once

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

// Returns `version` with the digest and the revision that it lacks, if a worker has loaded it. If
// kept copies differ, the one that has been ready for longest decides. A kept model with a pin or a
// signature that has its digest gets no revision.
[[nodiscard]] ModelVersion with_loaded_content(const ModelWorld& world, ModelVersion version);

// Returns whether gateways could not use this worker's copy if the status named `version`, although
// it has that content. They compare revisions too, and an agent of release 0.5.0 finds a copy by
// its digest only if the load has named it. An amendment corrects both without a reload.
[[nodiscard]] bool is_mislabelled(const ModelVersion& version, const WorkerView& worker,
                                  const AdapterView& adapter);

}  // namespace dynamod::controllers::model
