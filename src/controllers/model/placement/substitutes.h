// Decides how many further workers load a published version, because the chosen ones fail or hang.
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

// `assigned` has the model's copies, and `source` is the hash of the wanted version's URI.
[[nodiscard]] Substitutes plan_substitutes(std::span<const AdapterView> assigned,
                                           const Text& source, SteadyTime now);

}  // namespace dynamod::controllers::model
