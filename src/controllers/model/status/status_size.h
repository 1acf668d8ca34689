// Bounds the status of an OnDemand model, of which there may be 100,000.
#pragma once

#include <cstddef>

#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

// This limits the status as JSON, without its endpoints, prefixes and warnings.
inline constexpr std::size_t kOnDemandStatusBytesMax = 1999;

// Shortens the conditions' messages as far as needed, that of Ready last.
void fit_on_demand_status(kinds::DynamoModelStatus& status);

}  // namespace dynamod::controllers::model
