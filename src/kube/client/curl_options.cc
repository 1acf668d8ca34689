// The rules of client-go, which kubectl follows.
#include "kube/client/curl_options.h"

#include "base/text/host_names.h"

namespace dynamod::client {

namespace {

http::ProxyPolicy proxy_policy(const ClusterAccess& access) {
  if (!access.proxy_url.empty()) return http::ProxyPolicy::kFixed;
  return is_loopback_host(access.server.host) ? http::ProxyPolicy::kNone
                                              : http::ProxyPolicy::kEnvironment;
}

}  // namespace

http::CurlOptions curl_options(const ClusterAccess& access) {
  http::CurlOptions options;
  options.tls.authorities_pem = access.certificate_authority_pem;
  options.tls.identity = access.identity;
  options.tls.server_name = access.tls_server_name;
  options.tls.check =
      access.insecure_skip_tls_verify ? http::PeerCheck::kSkip : http::PeerCheck::kVerify;
  options.proxy = proxy_policy(access);
  options.proxy_url = access.proxy_url;
  return options;
}

}  // namespace dynamod::client
