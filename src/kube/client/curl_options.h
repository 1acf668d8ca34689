// How the HTTP client reaches the API server that a ClusterAccess names.
#pragma once

#include "http/client/curl_transport.h"
#include "kube/client/access.h"

namespace dynamod::client {

// TLS identity and proxy as `access` says. Without a proxy of its own the environment's is used
// (https_proxy, no_proxy), as by kubectl; never for a server on this machine. libcurl looks for
// tls_server_name in no_proxy, if there is one.
[[nodiscard]] http::CurlOptions curl_options(const ClusterAccess& access);

}  // namespace dynamod::client
