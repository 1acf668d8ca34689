// The holder's side of peer_api.h. It does not know its callers: put it behind a check of tokens.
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

// Each has one piece of 256 KiB in memory. Further callers get 429, and use another peer.
inline constexpr std::size_t kPeerStreamsMax = 128;

class FileServer final : public http::Handler {
 public:
  // All outlive the server, and the server its bodies. `offload` is of the server's loop.
  struct Services {
    const Cache& cache;
    Offload& offload;
    Metrics& metrics;
    http::Handler& next;  // for all other paths, and queries for another kind of content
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
