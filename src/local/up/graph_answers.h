// Whoever makes a graph is answered when its pods exist, a second later at most: `kubectl wait`
// fails at once where there is nothing to wait for, and people type it as the very next command.
#pragma once

#include "base/system/clock.h"
#include "http/handler.h"
#include "kube/client/kube_client.h"

namespace dynamod::cli {

class GraphAnswers final : public http::Handler {
 public:
  // `api` answers; `client` asks it for pods. All outlive it.
  GraphAnswers(http::Handler& api, client::KubeClient& client, Clock& clock)
      : api_(api), client_(client), clock_(clock) {}

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<> wait_for_pods(client::ListQuery pods, std::size_t number);

  http::Handler& api_;
  client::KubeClient& client_;
  Clock& clock_;
};

}  // namespace dynamod::cli
