// Lists as `kubectl get` prints them, asked of any API server.
#pragma once

#include <string>

#include "http/transport.h"
#include "kube/client/access.h"
#include "kube/resource.h"

namespace dynamod::cli {

// The objects of `type` in `ns` as text; "" when there are none or the server does not serve the
// type. `transport` outlives the call.
[[nodiscard]] Async<std::string> get_table(http::Transport& transport, client::ClusterAccess access,
                                           kube::ResourceType type, std::string ns);

}  // namespace dynamod::cli
