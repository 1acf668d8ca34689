// Applies the operator's messages to a cache, and sweeps the copies that nobody names. Blocking.
//
// Names are stored in the models' records, so every user of a shared cache respects them, also
// after a restart. A deleted model's record is renamed first and removed last, so an erasure needs
// no room on the disk, and any later call completes it.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "adapter/cache/cache.h"
#include "protocol/placement/retention.h"

namespace dynamod::adapter {

// Stores the names and the deletions, ends the holds of agents whose pods are gone, and erases the
// interrupted downloads of deleted models, and their copies that no engine holds and no other model
// has. It does as much as it can, and returns the first error.
[[nodiscard]] Result<> apply_retention(Cache& cache, const placement::RetentionUpdate& update);

// The ages of copies count from the first sweep that has found them unnamed.
class Sweeper {
 public:
  struct Outcome {
    std::size_t records = 0;  // It has read this many.
    std::optional<SteadyTime> next = {};
    bool awaits_release = false;  // A copy is due, and an engine holds it.
  };

  // Without `now`, it erases only the copies of deleted models. Give it only while the stored names
  // are known to be current. If a record cannot be read, nothing is removed.
  [[nodiscard]] Result<Outcome> sweep(Cache& cache, std::optional<SteadyTime> now);

 private:
  struct Unnamed {
    WallTime used;
    Duration delay;
    SteadyTime due;
  };

  std::map<std::string, Unnamed> unnamed_;  // The key is the digest.
};

}  // namespace dynamod::adapter
