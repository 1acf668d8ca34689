// The transport to S3 and the hub. It adds HTTP_PROXY, which their official clients read and
// libcurl does not.
#pragma once

#include <memory>

#include "base/system/env.h"
#include "http/client/curl_transport.h"

namespace dynamod::cli {

// Works like make_curl_transport(). Plain HTTP goes through HTTP_PROXY unless http_proxy is set,
// even to "".
[[nodiscard]] std::unique_ptr<http::Transport> make_store_transport(Executor executor, Clock& clock,
                                                                    const Env& env,
                                                                    http::CurlOptions options);

}  // namespace dynamod::cli
