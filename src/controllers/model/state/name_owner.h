// Which model owns an adapter name that several claim on one base model. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

// Maps a name to what is contested: the name itself, its discovery slug, or its lora_id.
using KeyOf = std::string (*)(std::string_view);

// The one of `rivals` that owns the name instead of `model`; null if there is none. A model whose
// annotation holds the name wins. Among several or none, the older one does, and then the smaller
// object name. A model that is parked or being deleted claims only what it holds. A model from a
// folder loses against any other claim.
[[nodiscard]] ModelPtr other_owner(const kinds::DynamoModel& model, const std::string& name,
                                   const std::vector<ModelPtr>& rivals, KeyOf key_of);

}  // namespace dynamod::controllers::model
