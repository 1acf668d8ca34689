// Dynamo's frontend in round-robin mode, as tests/e2e/dynamo finds the real one: it learns of
// workers and their adapters late, and pairs a prefill worker with a decode worker by the name
// alone.
#pragma once

#include <string>
#include <vector>

#include "sim/gateway/kubelets.h"

namespace dynamod::sim {

class DynamoFrontend final : public http::Handler {
 public:
  // It listens at once. Both outlive it. stop() it before it is destroyed.
  DynamoFrontend(Environment& environment, const Kubelets& kubelets);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Card {
    WorkerPod* pod;
    std::string name;
  };

  Async<> discover();
  // Null if it knows none.
  [[nodiscard]] WorkerPod* choose(const std::string& name, bool is_prefill);

  Environment& environment_;
  const Kubelets& kubelets_;
  std::vector<Card> cards_;
  std::size_t turn_ = 0;
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
