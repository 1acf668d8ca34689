// Reads from the component deployments whether the workers that a model depends on are idle.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "controllers/model/state/world.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/workers/members.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/worker/idle_state.h"

namespace dynamod::controllers::model {

// Combines the states of the components of one or several graphs. The result is kAwake if another
// graph or a plain workload has one of `pods`. Otherwise the graph that will answer soonest counts.
// kStarting is returned as kWaking.
[[nodiscard]] kinds::IdleState combined_idle_state(std::span<const ModelUserPtr> components,
                                                   std::span<const PodPtr> pods);

// `key` is the base model's base_key().
[[nodiscard]] kinds::IdleState idle_state_of_base(const Caches& caches, const std::string& key);

// Returns the state of the components that name the model in dynamod.dev/weights. Those of a draft
// model serve another base model than its own.
[[nodiscard]] kinds::IdleState idle_state_of_weights(const Caches& caches,
                                                     const kinds::DynamoModel& model);

// Returns the models of the base model with this key, and the weights that its components name.
// Those that are being deleted are left out.
[[nodiscard]] std::vector<ModelPtr> dependent_models(const Caches& caches, const std::string& key);

}  // namespace dynamod::controllers::model
