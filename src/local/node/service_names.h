// The names of Services, as a cluster's DNS has them, for the pods' hosts files: each leads to the
// pods that are ready. There is no Service address on one machine, so a port is the pods' own.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kube/service.h"

namespace dynamod::node {

// Lines for the pods of namespace `ns`: "127.64.1.2\tweb web.ns web.ns.svc ...".
[[nodiscard]] std::string service_hosts(
    const std::vector<std::shared_ptr<const kube::EndpointSlice>>& slices, const std::string& ns);

}  // namespace dynamod::node
