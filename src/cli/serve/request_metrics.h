// The gateway's metrics for `dynamod serve --metrics-bind-address`. The gateway's own port for them
// is at its pod's address, which no configuration of Prometheus can name.
#pragma once

#include <string>
#include <string_view>

#include "local/up/instance.h"

namespace dynamod::cli {

// The metrics name tenants and their models, and their address asks for no key. So a server with
// keys shows them only on a loopback address.
[[nodiscard]] bool may_show_request_metrics(std::string_view bind_address, bool requires_keys);

// Returns the lines of the families dynamod_gateway_*. The operator has the other families too.
[[nodiscard]] std::string gateway_families(std::string_view page);

// Reads those families from the gateway. They are "" while no gateway is ready.
[[nodiscard]] Async<std::string> read_request_metrics(Instance* instance);

}  // namespace dynamod::cli
