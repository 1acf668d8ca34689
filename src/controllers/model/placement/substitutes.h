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

// Plans for a published model, whose trainer waits, so any failed or slow load gets a substitute.
// `assigned` has the model's copies, and `source` is the hash of the wanted version's URI.
[[nodiscard]] Substitutes plan_substitutes(std::span<const AdapterView> assigned,
                                           const Text& source, SteadyTime now);

// Returns whether the copy is missing because its worker cannot store the files. Other models get a
// substitute only then, since other failures would probably recur on the next worker.
[[nodiscard]] bool cannot_store(const AdapterView& copy);

}  // namespace dynamod::controllers::model
