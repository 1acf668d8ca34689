// Which versions of a model the agents' caches must keep, as its stored object shows them. Pure.
#pragma once

#include <optional>

#include "kinds/model/dynamo_model.h"
#include "protocol/placement/retention.h"

namespace dynamod::controllers::model {

// Returns nothing while the accepted version's digest or those of the history are not known. A
// cache then keeps all that it has for the model.
[[nodiscard]] std::optional<placement::NamedDigests> named_digests(const kinds::DynamoModel& model);

}  // namespace dynamod::controllers::model
