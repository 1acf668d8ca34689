// Stands in for Dynamo's frontend in a graph of mock workers: it passes each OpenAI request to a
// ready worker that serves the model.
#pragma once

#include <string>
#include <vector>

#include "http/handler.h"
#include "kube/client/kube_client.h"

namespace dynamod::local {

class MockFrontend final : public http::Handler {
 public:
  // `client` and `workers` outlive the frontend. `graph` is the namespace and name of its graph.
  MockFrontend(client::KubeClient& client, http::Transport& workers, kube::ObjectKey graph);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<std::vector<Url>> find_workers();
  Async<http::Response> list_models(std::vector<Url> workers);
  Async<http::Response> forward(std::vector<Url> workers, http::Request request);

  client::KubeClient& client_;
  http::Transport& workers_;
  kube::ObjectKey graph_;
  std::size_t next_worker_ = 0;
};

}  // namespace dynamod::local
