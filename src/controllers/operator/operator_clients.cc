// Two of each.
#include "controllers/operator/operator_clients.h"

#include "kube/client/curl_options.h"

namespace dynamod::cli {

OperatorClients::OperatorClients(const Executor& executor, Clock& clock,
                                 const client::ClusterAccess& access, runtime::LeaderGate& gate)
    : acting_connections_(http::make_curl_transport(executor, clock, client::curl_options(access))),
      standing_connections_(
          http::make_curl_transport(executor, clock, client::curl_options(access))),
      gated_(*acting_connections_, gate),
      acting_(gated_, clock, access),
      standing_(*standing_connections_, clock, access) {}

}  // namespace dynamod::cli
