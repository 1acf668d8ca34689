// A trainer that publishes one name through the gateways, one call at a time. A fault may fail a
// call. But one that succeeds must have taken effect, and a bad checkpoint must never succeed.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/task_group.h"
#include "sim/gateway/traffic.h"

namespace dynamod::sim {

class SimTrainer {
 public:
  // All outlive the trainer. stop() it before it is destroyed.
  SimTrainer(Environment& environment, Models& models, const Gateways& gateways, Traffic& traffic);

  // These two work in the background, and do nothing while an earlier one does.
  void publish(int steps, Content last_step);
  void unload();

  // Call these when the faults have ended. They run the loop, and their calls must succeed.
  void check_recovery();
  void check_unload();

  Task<> stop() { return tasks_.stop(); }

 private:
  Async<> run(int steps, Content last_step);
  Async<> publish_step(Content content);
  Async<> unload_name();
  Async<> call(GatewayProcess* gateway, std::string path, std::string uri);
  Task<GatewayProcess*> ready_gateway();

  Environment& environment_;
  Models& models_;
  const Gateways& gateways_;
  Traffic& traffic_;
  std::unique_ptr<http::Transport> transport_;
  bool is_busy_ = false;
  bool has_called_ = false;               // since the last check
  std::optional<std::string> published_;  // This digest must serve, as far as the answers tell.
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
