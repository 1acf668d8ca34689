// CurlOptions as libcurl's options.
#include "http/client/curl_setup.h"

#include <unistd.h>

namespace dynamod::http {

namespace {

// libcurl only reads it. Without a copy the text has to stay as it is while the handle lives.
curl_blob blob_of(const std::string& text, unsigned copy) {
  return {const_cast<char*>(text.data()), text.size(), copy};
}

// The default of conda-forge's libcurl is not the system's CA bundle. Returns nullptr if none of
// the known bundles exists.
const char* system_ca_bundle() {
  for (const char* path :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (::access(path, R_OK) == 0) return path;
  }
  return nullptr;
}

}  // namespace

void initialize_curl() {
  static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
  DYN_ASSERT(ready == CURLE_OK);
}

void set_proxy_and_trust(CURL* easy, const CurlOptions& options) {
  if (!options.unix_socket.empty())
    curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, options.unix_socket.c_str());
  switch (options.proxy) {
    case ProxyPolicy::kEnvironment:
      break;
    case ProxyPolicy::kNone:
      curl_easy_setopt(easy, CURLOPT_PROXY, "");
      break;
    case ProxyPolicy::kFixed:
      curl_easy_setopt(easy, CURLOPT_PROXY, options.proxy_url.c_str());
      break;
  }
  static const char* const bundle = system_ca_bundle();
  if (bundle != nullptr) curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, bundle);
  const ClientTls& tls = options.tls;
  curl_easy_setopt(easy, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  const bool own_authorities = !tls.authorities_pem.empty() || !tls.authorities_file.empty();
  if (own_authorities)
    curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);  // else the system's count as well
  if (!tls.authorities_pem.empty()) {
    const curl_blob blob = blob_of(tls.authorities_pem, CURL_BLOB_NOCOPY);
    curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &blob);
  } else if (!tls.authorities_file.empty()) {
    curl_easy_setopt(easy, CURLOPT_CAINFO, tls.authorities_file.c_str());
  } else if (bundle != nullptr) {
    curl_easy_setopt(easy, CURLOPT_CAINFO, bundle);
  }
  if (tls.check == PeerCheck::kSkip) {
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
  }
}

void set_identity(CURL* easy, const ClientIdentity& identity) {
  const curl_blob certificate = blob_of(identity.certificate_pem, CURL_BLOB_COPY);
  const curl_blob key = blob_of(identity.key_pem, CURL_BLOB_COPY);
  const bool known = certificate.len > 0;
  curl_easy_setopt(easy, CURLOPT_SSLCERT_BLOB, known ? &certificate : nullptr);
  curl_easy_setopt(easy, CURLOPT_SSLKEY_BLOB, known ? &key : nullptr);
}

}  // namespace dynamod::http
