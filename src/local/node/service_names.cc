// Hosts lines from EndpointSlices.
#include "local/node/service_names.h"

#include <fmt/format.h>

namespace dynamod::node {

std::string service_hosts(const std::vector<std::shared_ptr<const kube::EndpointSlice>>& slices,
                          const std::string& ns) {
  std::string text;
  for (const auto& slice : slices) {
    const std::string_view service = slice->metadata.label(kube::kServiceNameLabel);
    if (service.empty()) continue;
    const std::string whole = fmt::format("{}.{}", service, slice->metadata.ns);
    const std::string own = slice->metadata.ns == ns ? fmt::format("{} ", service) : "";
    for (const kube::SliceEndpoint& endpoint : slice->endpoints) {
      if (endpoint.addresses.empty() || !endpoint.conditions.ready.value_or(true)) continue;
      text += fmt::format("{}\t{}{} {}.svc {}.svc.cluster.local\n", endpoint.addresses.front(), own,
                          whole, whole, whole);
    }
  }
  return text;
}

}  // namespace dynamod::node
