// The variables with which a graph's gateway and agents send traces.
#pragma once

#include "base/document/json.h"
#include "base/result.h"
#include "controllers/graph/names.h"

namespace dynamod::controllers::graph {

// `endpoint` is the annotation kTracesEndpoint; for "" there are none. The sampler, the headers and
// the resource's attributes are those in `env`. Its endpoint and protocol are not, because engines
// use gRPC.
[[nodiscard]] Result<json::array> trace_variables(std::string_view endpoint,
                                                  const json::array& env);

// The agent's own variables stay.
[[nodiscard]] Result<> add_trace_variables(json::object& pod_spec, const json::array& engine_env,
                                           std::string_view endpoint);

}  // namespace dynamod::controllers::graph
