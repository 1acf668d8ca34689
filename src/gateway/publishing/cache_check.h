// Refuses a publication that would be lost with the workers' pods. A trainer may delete its files,
// so the workers' caches then have the only copies.
//
// The check runs only with --require-lasting-cache, which the graph controller and the chart set
// unless the gateway already published before that flag existed. --publish-expiry declares the
// steps disposable, and so waives it.
#pragma once

#include <cstddef>
#include <expected>
#include <string>

#include "base/lru_map.h"
#include "gateway/publishing/call.h"
#include "gateway/shared_state.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

class CacheCheck {
 public:
  // The references must outlive the object.
  CacheCheck(const GatewayOptions& options, client::KubeClient& client)
      : options_(options), client_(client) {}

  // Fails with 409 if a worker that could keep the version would lose its cache with its pod. The
  // gateway's watch leaves out volumes, so this lists the pods whenever there is a new worker.
  // `call` must outlive the task.
  [[nodiscard]] Task<std::expected<void, ApiError>> run(const TrainerCall* call, BasePtr base);

 private:
  static constexpr std::size_t kKnownWorkersMax = 10'000;  // It exceeds the size of any fleet.

  const GatewayOptions& options_;
  client::KubeClient& client_;
  base::LruSet<std::string> lasting_{kKnownWorkersMax};  // The key is a pod's UID.
};

}  // namespace dynamod::gateway
