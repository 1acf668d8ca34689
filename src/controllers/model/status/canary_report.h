// Adds a canary's status, condition and events to its model's report. Pure.
#pragma once

#include "controllers/model/status/report.h"

namespace dynamod::controllers::model {

// The events follow from the difference to the stored status, so a restart repeats none. It never
// changes another condition's status or reason.
void report_canary(const kinds::DynamoModel& model, const CanaryResult& plan, WallTime now,
                   ModelReport& report);

// Whether gateways see no difference between the two.
[[nodiscard]] bool routes_alike(const std::optional<kinds::CanaryStatus>& a,
                                const std::optional<kinds::CanaryStatus>& b);

}  // namespace dynamod::controllers::model
