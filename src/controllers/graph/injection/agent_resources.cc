// One Burstable container would cost a Guaranteed pod its pinned CPUs and its rank in evictions.
#include "controllers/graph/injection/agent_resources.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "kube/quantity.h"

namespace dynamod::controllers::graph {

namespace {

constexpr const char* kAgentMemoryLimit = "512Mi";

std::optional<kube::Quantity> quantity_at(const json::object& object, std::string_view path) {
  const json::value* value = find_in(object, path);
  if (value == nullptr) return std::nullopt;
  const auto parsed = kube::Quantity::parse(value->is_string() ? std::string(value->get_string())
                                                               : encode_json(*value));
  return parsed ? std::optional(*parsed) : std::nullopt;
}

// A request that is left out equals the limit.
bool is_guaranteed_or_agent(const json::value& container) {
  const json::object& fields = fields_of(container);
  if (fields.empty() || is_agent_container(fields)) return true;
  return std::ranges::all_of(std::array{"cpu", "memory"}, [&](const char* resource) {
    const auto limit = quantity_at(object_at(fields, "resources.limits"), resource);
    const auto request = quantity_at(object_at(fields, "resources.requests"), resource);
    return limit && limit->sign() > 0 && request.value_or(*limit) == *limit;
  });
}

}  // namespace

json::object agent_resources(const json::object& pod_spec, const json::object& engine,
                             AgentRole role) {
  // On a busy node the request is a container's share, and a carrier is on every token's path.
  const bool is_carrier = role == AgentRole::kCarrier;
  if (std::ranges::all_of(array_in(pod_spec, "containers"), is_guaranteed_or_agent) &&
      std::ranges::all_of(array_in(pod_spec, "initContainers"), is_guaranteed_or_agent)) {
    // A kubelet with full-pcpus-only rejects a whole number of CPUs that does not fill its cores.
    const json::object amounts{{"cpu", is_carrier ? "900m" : "500m"},
                               {"memory", kAgentMemoryLimit}};
    return {{"requests", amounts}, {"limits", amounts}};
  }

  struct Amounts {
    const char* resource;
    const char* request;
    const char* limit;
  };

  const json::object& limits = object_at(engine, "resources.limits");
  const json::object& requests = object_at(engine, "resources.requests");
  json::object resources;
  for (const Amounts& amounts : {Amounts{"cpu", is_carrier ? "500m" : "10m", "2"},
                                 Amounts{"memory", "64Mi", kAgentMemoryLimit}}) {
    if (limits.contains(amounts.resource) || requests.contains(amounts.resource))
      make_object(resources, "requests")[amounts.resource] = amounts.request;
    if (limits.contains(amounts.resource))
      make_object(resources, "limits")[amounts.resource] = amounts.limit;
  }
  return resources;
}

std::optional<std::int64_t> positive_quantity(const json::object& object, std::string_view path) {
  const auto quantity = quantity_at(object, path);
  return quantity && quantity->sign() > 0 ? std::optional(quantity->value()) : std::nullopt;
}

}  // namespace dynamod::controllers::graph
