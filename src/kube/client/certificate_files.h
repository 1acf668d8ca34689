// A client certificate in files that somebody else replaces: a kubelet, cert-manager.
#pragma once

#include <memory>
#include <string>

#include "base/system/clock.h"
#include "base/system/files.h"
#include "http/client/curl_transport.h"
#include "kube/client/access.h"

namespace dynamod::client {

struct CertificatePaths {
  std::string certificate = {};
  std::string key = {};
};

// `others`, and beside them what the files hold in `identity`: read again when they were read more
// than a minute ago, and after a 401. What cannot be read or does not fit together changes nothing.
// `files` and `clock` outlive the credentials.
[[nodiscard]] std::shared_ptr<Credentials> certificate_files(
    const Files& files, Clock& clock, CertificatePaths paths,
    std::shared_ptr<http::ClientIdentity> identity, std::shared_ptr<Credentials> others);

}  // namespace dynamod::client
