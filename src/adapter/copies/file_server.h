// Serves cached files to other agents, with the protocol of peer_api.h. It neither holds nor
// verifies them: an open file survives its eviction, and the receiver checks the bytes. It does not
// authenticate callers, so put it behind a token check.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "adapter/cache/cache.h"
#include "adapter/copies/peer_api.h"
#include "base/metrics.h"
#include "base/system/offload.h"
#include "http/handler.h"

namespace dynamod::adapter {

// Limits the files being sent at once, each of which buffers 256 KiB. Further callers get 429.
inline constexpr std::size_t kPeerStreamsMax = 128;

class FileServer final : public http::Handler {
 public:
  // The services must outlive the server, and the server its response bodies. `offload` belongs to
  // the server's event loop.
  struct Services {
    const Cache& cache;
    Offload& offload;
    Metrics& metrics;
    http::Handler& next;  // It serves all other paths, and queries for another kind of content.
    ContentKind kind = ContentKind::kAdapter;
  };

  using FindOffer = std::function<Async<FileOffer>(FileQuery)>;

  FileServer(Services services, FindOffer find_offer, std::size_t streams_max = kPeerStreamsMax);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  class FileBody;

  Async<http::Response> serve(http::Request request, FileQuery query);

  Services services_;
  FindOffer find_offer_;
  std::size_t streams_max_;
  std::size_t streams_ = 0;
  CounterMetric sent_metric_;
};

}  // namespace dynamod::adapter
