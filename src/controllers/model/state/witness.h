// Where a load of an earlier process may still be at work. An operator that dies leaves loads
// behind that end when they end; what tells the next one of them is the status that was stored
// before they were sent, so loads are sent only under a status that admits them. Pure.
#pragma once

#include <string>
#include <vector>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

// A status with fewer endpoints (about 11 kB) is never paced.
inline constexpr std::size_t kLargeStatusEndpoints = 32;

// What the stored status says of the endpoint's pod; null when it says nothing of this pod.
[[nodiscard]] const kinds::ModelEndpoint* find_seen(const kinds::DynamoModelStatus& status, const WorkerView& endpoint);

// True when, by the stored status, a load of the model's wanted adapter may be under way on this
// worker: the status says nothing yet, or lists the pod, and not as one that is at rest. A large
// status (status_pacing.h) also admits loads on the pods that it does not list.
[[nodiscard]] bool admits_load(const kinds::DynamoModelStatus& status, const WorkerView& endpoint);

// Whether the stored status admits loads on pods that it does not list.
[[nodiscard]] bool admits_load_anywhere(const kinds::DynamoModelStatus& status);

// True when a process that wrote this annotation and this status may have sent a load of `name` to
// this worker without knowing its end.
[[nodiscard]] bool may_have_sent_load(const ModelWorld& world, const std::string& name,
                                      const EndpointView& endpoint);

// Names of `applied` of which the status will not tell the next process that a load may be under
// way: former names, and the wanted one on pods that the status does not list.
[[nodiscard]] std::vector<std::string> unsure_names(const ModelWorld& world,
                                                    const Applied& applied);

}  // namespace dynamod::controllers::model
