// The settings of a libcurl handle that all connections share: proxy and TLS.
#pragma once

#include <memory>

#include <curl/curl.h>

#include "http/client/curl_transport.h"

namespace dynamod::http {

struct EasyCleanup {
  void operator()(CURL* easy) const { curl_easy_cleanup(easy); }
};

using EasyHandle = std::unique_ptr<CURL, EasyCleanup>;

// Call before the first handle is made; later calls do nothing.
void initialize_curl();

// Sets the proxy and the trusted CAs. `options` outlives the handle.
void set_proxy_and_trust(CURL* easy, const CurlOptions& options);
// Sets the client certificate, or removes it if `identity` is empty. The handle keeps a copy.
void set_identity(CURL* easy, const ClientIdentity& identity);

}  // namespace dynamod::http
