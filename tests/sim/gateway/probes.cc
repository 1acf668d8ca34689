// Each model gets about one request in two seconds, through a random gateway.
#include "sim/gateway/probes.h"

#include <ranges>

namespace dynamod::sim {

Async<> Probes::run() {
  using namespace std::chrono_literals;
  for (;;) {
    std::vector<GatewayProcess*> ready;
    for (const auto& gateway : gateways_) {
      if (gateway->is_ready()) ready.push_back(gateway.get());
    }
    for (const std::string& name : models_.live_names()) {
      // The first turn is left out, because a gateway may still serve a predecessor then.
      const bool is_new = probes_.try_emplace(models_.uid(name)).second;
      if (!is_new && !is_paused && !ready.empty())
        tasks_.spawn("probe", send(name, ready[environment_.below(ready.size())]));
    }
    co_await environment_.loop.sleep_for(environment_.between(500ms, 3s));
  }
}

Async<> Probes::send(std::string name, GatewayProcess* gateway) {
  if (!models_.is_live(name)) co_return Result<>();
  const std::string uid = models_.uid(name);
  const std::size_t index = probes_[uid].size();
  probes_[uid].push_back({.begun = environment_.loop.now()});
  const auto is_live = [&] { return models_.is_live(name) && models_.uid(name) == uid; };
  Result<std::string> weights;
  for (std::size_t i = 0; is_live() && i < models_.served_names(name).size(); ++i) {
    const Question question{models_.served_names(name)[i]};
    weights = co_await traffic_.exchange(gateway, question);
    if (weights || !weights.error().message.contains(": 404 ")) break;
  }
  Probe& probe = probes_[uid][index];
  probe.ended = environment_.loop.now();
  probe.weights = weights.value_or("");
  if (!weights) probe.error = weights.error().message;
  if (on_end && is_live()) on_end(name, probe);
  co_return Result<>();
}

std::vector<Probe> Probes::of(const std::string& name, SteadyTime since) const {
  std::vector<Probe> found;
  if (const auto all = probes_.find(models_.uid(name)); all != probes_.end()) {
    for (const Probe& probe : all->second) {
      if (probe.begun >= since) found.push_back(probe);
    }
  }
  return found;
}

std::string Probes::last_weights(const std::string& name) const {
  const std::vector<Probe> all = of(name);
  for (const Probe& probe : all | std::views::reverse) {
    if (!probe.weights.empty()) return probe.weights;
  }
  return "";
}

}  // namespace dynamod::sim
