// Definitions are copied as they are, so that a value may come from a Secret.
#include "controllers/graph/injection/trace_variables.h"

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/url.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {

Result<json::array> trace_variables(std::string_view endpoint, const json::array& env) {
  json::array variables;
  if (endpoint.empty()) return variables;
  if (!parse_url(endpoint)) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the annotation {} must be the URL of a collector's OTLP/HTTP port, "
                            "such as http://collector:4318, without a user name",
                            kTracesEndpoint));
  }
  variables.push_back(json::object{{"name", "OTEL_EXPORTER_OTLP_ENDPOINT"}, {"value", endpoint}});
  for (const std::string_view name :
       {"OTEL_TRACES_SAMPLER", "OTEL_TRACES_SAMPLER_ARG", "OTEL_RESOURCE_ATTRIBUTES",
        "OTEL_EXPORTER_OTLP_HEADERS", "OTEL_EXPORTER_OTLP_TRACES_HEADERS"}) {
    if (const json::object* definition = named(env, name)) variables.push_back(*definition);
  }
  return variables;
}

Result<> add_trace_variables(json::object& pod_spec, const json::array& engine_env,
                             std::string_view endpoint) {
  TRY(const json::array variables, trace_variables(endpoint, engine_env));
  json::object* agent = find_agent(pod_spec);
  if (agent == nullptr) return {};
  for (const json::value& variable : variables) {
    if (!has_env(array_in(*agent, "env"), text_in(variable.get_object(), "name")))
      make_array(*agent, "env").push_back(variable);
  }
  return {};
}

}  // namespace dynamod::controllers::graph
