// Addresses of the same ports together; pods that go have none.
#include "local/controllers/endpoints.h"

#include <map>
#include <utility>

#include "local/controllers/slice_plan.h"

namespace dynamod::controllers::builtin {

Endpoints plan_endpoints(const Service& service, const Pods& pods) {
  Endpoints endpoints;
  endpoints.metadata = {.name = service.metadata.name, .ns = service.metadata.ns};
  endpoints.metadata.labels = service.metadata.labels;
  endpoints.metadata.labels[std::string(kEndpointsManagedBy)] = kEndpointsController;
  if (service.spec.cluster_ip == "None")
    endpoints.metadata.labels["service.kubernetes.io/headless"] = "";

  std::map<std::vector<EndpointPort>, EndpointSubset> subsets;
  for (const PodPtr& pod : pods) {
    if (!has_endpoint(*pod) || pod->metadata.deleting()) continue;
    std::vector<EndpointPort> ports = ports_of(service, *pod);
    if (ports.empty() && !service.spec.ports.empty()) continue;
    for (EndpointPort& port : ports)
      if (port.name == "") port.name.reset();
    EndpointSubset& subset = subsets[ports];
    subset.ports = ports;
    EndpointAddress address{
        .ip = pod->status.pod_ip,
        .node_name = pod->spec.node_name,
        .target_ref = {"Pod", pod->metadata.ns, pod->metadata.name, pod->metadata.uid}};
    if (!pod->spec.hostname.empty() && pod->spec.subdomain == service.metadata.name)
      address.hostname = pod->spec.hostname;
    const bool ready = service.spec.publish_not_ready_addresses || is_ready(*pod);
    (ready ? subset.addresses : subset.not_ready_addresses).push_back(std::move(address));
  }
  for (auto& [ports, subset] : subsets) endpoints.subsets.push_back(std::move(subset));
  return endpoints;
}

}  // namespace dynamod::controllers::builtin
