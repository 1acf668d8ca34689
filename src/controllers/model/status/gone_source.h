// Derives status.gone, which stops a model from serving because its source has been deleted. Pure.
#pragma once

#include <optional>
#include <string>

#include "controllers/model/state/world.h"
#include "kinds/model/following.h"

namespace dynamod::controllers::model {

// `accepted` is the version that the same status will have. The mark stays until the earlier files
// return or another version is accepted, so deleted weights do not answer in place of bad new ones.
[[nodiscard]] std::optional<kinds::GoneSource> gone_source(
    const ModelWorld& world, const std::optional<kinds::AcceptedVersion>& accepted, WallTime now);

// Returns the message of the condition Ready while status.gone is set.
[[nodiscard]] std::string gone_message(const ModelWorld& world);

}  // namespace dynamod::controllers::model
