// Steady requests for every live model, and the record of what each got.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/gateway/traffic.h"

namespace dynamod::sim {

// One request. After a rename, a 404 makes the client try the next name at the same gateway.
struct Probe {
  SteadyTime begun = {};
  SteadyTime ended = SteadyTime::max();
  std::string weights = {};  // the digest; "" unless it was answered
  std::string error = {};
};

class Probes {
 public:
  // All outlive the probes. stop() them before they are destroyed.
  Probes(Environment& environment, const Models& models, const Gateways& gateways, Traffic& traffic)
      : environment_(environment),
        models_(models),
        gateways_(gateways),
        traffic_(traffic),
        tasks_(environment.loop.executor()) {}

  void start() { tasks_.spawn("probes", run()); }

  Task<> stop() { return tasks_.stop(); }

  // Those of the live model that began at `since` or later, oldest first.
  [[nodiscard]] std::vector<Probe> of(const std::string& name, SteadyTime since = {}) const;
  // The weights of the latest answer; "" if there was none.
  [[nodiscard]] std::string last_weights(const std::string& name) const;

  // Called when a probe of a live model ends.
  std::function<void(const std::string& name, const Probe& probe)> on_end;
  bool is_paused = false;

 private:
  Async<> run();
  Async<> send(std::string name, GatewayProcess* gateway);

  Environment& environment_;
  const Models& models_;
  const Gateways& gateways_;
  Traffic& traffic_;
  std::map<std::string, std::vector<Probe>> probes_;  // by UID
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
