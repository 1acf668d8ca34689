// The guarantee of `kubectl dynamo status`: when most of a model's requests have failed, been
// abandoned or waited for 30 s, it names that model.
#pragma once

#include <set>
#include <string>

#include "base/task_group.h"
#include "sim/gateway/kubelets.h"
#include "sim/gateway/traffic.h"

namespace dynamod::sim {

class StatusCheck {
 public:
  // It starts at once. All outlive it; stop() it before it is destroyed.
  StatusCheck(Environment& environment, const Models& models, const Kubelets& kubelets,
              const Gateways& gateways);

  // The part of `status` that says what needs attention. Only the gateways are asked for it.
  [[nodiscard]] Task<std::string> attention();

  // The clients' names of the models for which the guarantee has applied.
  [[nodiscard]] const std::set<std::string>& checked() const { return checked_; }

  Task<> stop() { return tasks_.stop(); }

 private:
  Async<> run();
  [[nodiscard]] Task<std::string> status();
  [[nodiscard]] std::set<std::string> suffering_models();

  Environment& environment_;
  const Models& models_;
  const Kubelets& kubelets_;
  const Gateways& gateways_;
  std::size_t first_recent_ = 0;  // in Environment::requests
  std::set<std::string> checked_;
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
