// Connections to an HTTP origin as plain Streams, for protocols that leave HTTP after an upgrade.
// They get the same TLS identity and proxy as a Transport with the same options.
#pragma once

#include <memory>

#include "base/stream.h"
#include "base/system/offload.h"
#include "base/text/url.h"
#include "http/client/curl_transport.h"

namespace dynamod::http {

class Connector {
 public:
  virtual ~Connector() = default;
  // Returns after the TLS handshake. Errors are those of Transport::send() before anything is sent.
  [[nodiscard]] virtual Async<std::unique_ptr<Stream>> connect(Url origin) = 0;
};

// `offload` outlives the connector, and the connector its streams. A connection attempt cannot be
// cancelled; it ends after 10 s.
[[nodiscard]] std::unique_ptr<Connector> make_curl_connector(Executor executor, Offload& offload,
                                                             CurlOptions options);

}  // namespace dynamod::http
