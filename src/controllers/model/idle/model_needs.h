// Works out kinds::ModelNeeds from the models' stored statuses, so that the answer is the same
// after a restart of the operator. No I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <span>
#include <string>

#include "base/system/clock.h"
#include "controllers/model/state/world.h"
#include "kinds/worker/idle_state.h"
#include "kinds/worker/serving_facts.h"

namespace dynamod::controllers::model {

// A model that running workers have been loading for this long no longer keeps or wakes them.
inline constexpr Duration kNeedLimit = std::chrono::minutes(30);

struct NeedsScene {
  std::span<const ModelPtr> models = {};  // They depend on one base model's workers.
  kinds::IdleState state = kinds::IdleState::kAwake;
  std::size_t ready_workers = 0;
  bool loads_on_demand = false;  // A worker has answered, and nothing prevents such loads.
};

// Remembers, for one base model, since when each of its models has needed the workers.
class NeedsTracker {
 public:
  [[nodiscard]] kinds::ModelNeeds update(const NeedsScene& scene, SteadyTime now);

 private:
  struct Need {
    SteadyTime since;
    bool is_overdue = false;
  };

  std::map<std::string, Need> needs_;  // The key changes with each edit of a model.
};

}  // namespace dynamod::controllers::model
