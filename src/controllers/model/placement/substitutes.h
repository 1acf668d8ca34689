// Decides when further workers load a model, because the chosen ones fail or hang.
// The chosen ones stay assigned, so the status names them and their loads are retried.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct Substitutes {
  std::size_t count = 0;
  std::optional<SteadyTime> recheck_at = {};
};

// Plans for a published model, whose trainer waits. Each failed load gets a substitute, and so does
// each load that has run for 3 seconds, up to six in all. Until one copy is loaded, the slow loads
// share one substitute, because the adapter may just be large.
// `assigned` has the model's copies, and `source` is the hash of the wanted version's URI.
[[nodiscard]] Substitutes plan_substitutes(std::span<const AdapterView> assigned,
                                           const Text& source, SteadyTime now);

// Returns whether the copy is missing because its worker cannot store the files. Other models get a
// substitute only then, since other failures would probably recur on the next worker. Each group
// gets at most two such substitutes.
[[nodiscard]] bool cannot_store(const AdapterView& copy);

// Returns whether the worker has refused the adapter. During an update, other workers have other
// settings, so such a copy gets a substitute too.
[[nodiscard]] bool is_refused(const AdapterView& copy);

}  // namespace dynamod::controllers::model
