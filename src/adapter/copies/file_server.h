// The holder's side of peer_api.h. It does not know its callers: put it behind a check of tokens.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "adapter/store.h"
#include "base/metrics.h"
#include "http/handler.h"

namespace dynamod::adapter {

// Each has one piece of 256 KiB in memory. Further callers get 429, and use another peer.
inline constexpr std::size_t kPeerStreamsMax = 128;

class FileServer final : public http::Handler {
 public:
  // All outlive the server, and the server its bodies. `offload` is of the server's loop.
  struct Services {
    Store& store;
    Offload& offload;
    Metrics& metrics;
    http::Handler& next;  // for all other paths, and queries for another kind of content
  };

  using FindOffer = std::function<Async<FileOffer>(FileQuery)>;

  // Serves what Store::offer() permits.
  explicit FileServer(Services services);
  FileServer(Services services, FindOffer find_offer, std::size_t streams_max);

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
