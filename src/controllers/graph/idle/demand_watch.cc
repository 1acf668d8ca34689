#include "controllers/graph/idle/demand_watch.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "kinds/gateway_pod.h"

namespace dynamod::controllers::graph {

namespace {

constexpr Duration kPollPeriod = std::chrono::seconds(1);
// The first request for stopped workers waits half of this on average.
constexpr Duration kIdlePollPeriod = std::chrono::milliseconds(250);
// A shorter silence is not reported. It still keeps the workers, because the answers are old.
constexpr Duration kGatewayStartTime = std::chrono::seconds(10);
// A crashed gateway turns unready well within this time, and so wakes no worker.
constexpr Duration kUnreachableLimit = std::chrono::seconds(15);

std::optional<Url> metrics_address(const kube::Pod& pod) {
  if (pod.status.pod_ip.empty() || kube::ended(pod)) return std::nullopt;
  for (const kube::Container& container : pod.spec.containers) {
    const auto port = std::ranges::find(container.ports, "metrics", &kube::ContainerPort::name);
    if (container.name != kinds::kGatewayType || port == container.ports.end()) continue;
    return Url{.scheme = "http",
               .host = pod.status.pod_ip,
               .port = static_cast<std::uint16_t>(port->container_port),
               .target = "/"};
  }
  return std::nullopt;
}

std::string process_id(const kube::Pod& pod) {
  const auto& statuses = pod.status.container_statuses;
  const auto own = std::ranges::find(statuses, kinds::kGatewayType, &kube::ContainerStatus::name);
  return fmt::format("{} {} {}", pod.metadata.uid, pod.status.pod_ip,
                     own == statuses.end() ? 0 : own->restart_count);
}

worker::RequestCounts counts_of(const worker::GatewayDemand& demand, const std::string& base) {
  const auto found = demand.find(base);
  return found == demand.end() ? worker::RequestCounts() : found->second;
}

}  // namespace

void DemandWatch::follow(const kube::ObjectKey& graph, const kinds::Pods& gateways,
                         const std::set<std::string>& bases) {
  Graph& known = graphs_[graph];
  std::erase_if(known.bases, [&](const auto& base) { return !bases.contains(base.first); });
  for (const std::string& name : bases)
    known.bases.try_emplace(name, Base{.quiet_from = clock_.now(), .woken_at = clock_.now()});
  std::map<std::string, Gateway> before = std::exchange(known.gateways, {});
  for (const auto& pod : gateways) {
    std::optional<Url> address = metrics_address(*pod);
    if (!address) continue;
    const std::string id = process_id(*pod);
    known.gateways.insert(before.extract(id));
    Gateway& gateway = known.gateways[id];
    gateway.gets_requests = kube::is_ready(*pod) && !pod->metadata.deleting();
    if (gateway.poller != 0) continue;
    gateway.poller = ++pollers_;
    gateway.pod = pod->metadata.name;
    gateway.address = *std::move(address);
    gateway.answered_for = clock_.now();
    tasks_.spawn("poll a gateway", poll(graph, id, gateway.poller));
  }
  // A gateway that is gone may have had requests since its last answer.
  if (before.empty()) return;
  for (auto& [name, base] : known.bases) base.quiet_from = clock_.now();
}

void DemandWatch::describe(const kube::ObjectKey& graph, const std::string& base,
                           IdleScene& scene) const {
  const Graph& known = graphs_.at(graph);
  const SteadyTime now = clock_.now();
  const Base& past = known.bases.at(base);
  scene.now = now;
  scene.woken_at = past.woken_at;
  DemandFacts& facts = scene.demand;
  facts = {
      .has_had_request = past.has_had_request, .quiet_from = past.quiet_from, .quiet_until = now};
  if (known.gateways.empty()) facts.doubt = "no pod of the gateway is running";
  for (const auto& [id, gateway] : known.gateways) {
    facts.quiet_until = std::min(facts.quiet_until, gateway.answered_for);
    if (!gateway.failing_since || now - gateway.answered_for < kGatewayStartTime) continue;
    facts.doubt = fmt::format(
        "the gateway's pod {} does not answer the operator on port {}: if that lasts, check the "
        "pod "
        "and any NetworkPolicy",
        gateway.pod, gateway.address.port);
    facts.may_hold_unseen |=
        gateway.gets_requests && now - *gateway.failing_since >= kUnreachableLimit;
  }
}

void DemandWatch::note_step(const kube::ObjectKey& graph, const std::string& base,
                            const IdleStep& step) {
  Base& past = graphs_.at(graph).bases.at(base);
  if (step.restarts_quiet_time) past.quiet_from = clock_.now();
  if (past.is_idle) past.woken_at = clock_.now();
  past.is_idle = step.state == kinds::IdleState::kIdle;
  if (past.is_idle) past.has_had_request = false;
}

DemandWatch::Gateway* DemandWatch::find(const kube::ObjectKey& graph, const std::string& id,
                                        std::uint64_t poller) {
  const auto known = graphs_.find(graph);
  if (known == graphs_.end()) return nullptr;
  const auto gateway = known->second.gateways.find(id);
  const bool is_wanted =
      gateway != known->second.gateways.end() && gateway->second.poller == poller;
  return is_wanted ? &gateway->second : nullptr;
}

Async<> DemandWatch::poll(kube::ObjectKey graph, std::string id, std::uint64_t poller) {
  while (const Gateway* asked = find(graph, id, poller)) {
    const SteadyTime asked_at = clock_.now();
    Result<worker::GatewayDemand> counts = co_await worker::ask_demand(&transport_, asked->address);
    Gateway* gateway = find(graph, id, poller);
    if (gateway == nullptr) break;
    Graph& known = graphs_.at(graph);
    if (counts) {
      gateway->answered_for = asked_at;
      gateway->failing_since.reset();
      if (note_answer(known, *gateway, *std::move(counts))) reconcile_(graph);
    } else if (!gateway->failing_since || !gateway->gets_requests) {
      gateway->failing_since = asked_at;
    }
    const bool is_idle =
        std::ranges::any_of(known.bases, [](const auto& base) { return base.second.is_idle; });
    const Duration period = is_idle ? kIdlePollPeriod : kPollPeriod;
    co_await clock_.sleep_for(period);
  }
  co_return Result<>();
}

bool DemandWatch::note_answer(Graph& graph, Gateway& gateway, worker::GatewayDemand counts) {
  bool wakes = false;
  for (auto& [name, base] : graph.bases) {
    const worker::RequestCounts now = counts_of(counts, name);
    const worker::RequestCounts before = gateway.counts ? counts_of(*gateway.counts, name) : now;
    const bool had_request = now.open > 0 || before.open > 0 || now.begun > before.begun;
    if (had_request || !gateway.counts || now.begun < before.begun) base.quiet_from = clock_.now();
    base.has_had_request |= had_request;
    wakes |= had_request && base.is_idle;
  }
  gateway.counts = std::move(counts);
  return wakes;
}

}  // namespace dynamod::controllers::graph
