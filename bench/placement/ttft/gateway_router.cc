// Drives the gateway's view and balancer as the agent dispatcher does. Every request is a stream.
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "bench/placement/ttft/routers.h"
#include "gateway/routing/balancer.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::bench {

namespace {

constexpr double kMoveCheckSeconds = 0.25;

// Of one gateway.
struct Fleet {
  gateway::FleetView view;
  gateway::Balancer balancer{view};
};

// Adds its lifetime to a sum.
class Stopwatch {
 public:
  explicit Stopwatch(double& seconds) : seconds_(seconds) {}

  ~Stopwatch() {
    seconds_ += std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
  }

 private:
  double& seconds_;
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

class GatewayRouter final : public Router {
 public:
  GatewayRouter(const Cluster& cluster, std::size_t gateways, Updates updates)
      : cluster_(cluster), updates_(updates), fleets_(gateways), chance_(cluster.options.seed) {
    for (Fleet& fleet : fleets_) {
      for (std::size_t id = 0; id < cluster.engines.size(); ++id) {
        DYN_ASSERT(fleet.view.add_worker("pod-" + std::to_string(id)) == id);
      }
    }
  }

  void route(Request& request) override {
    Fleet& fleet = fleets_[chance_() % fleets_.size()];
    const gateway::Wanted wanted = wanted_for(request);
    std::optional<gateway::WorkerRoute> chosen;
    {
      const Stopwatch watch(choice_seconds_);
      chosen = fleet.balancer.route(
          wanted, {.preferences = {.takes_detours = true}, .now = cluster_.events.time()});
    }
    ++requests_;
    DYN_ASSERT(chosen.has_value());
    copy(fleet, request, chosen->background_copy);
    send(request, {&fleet, *chosen});
  }

  void on_update(std::size_t worker, const placement::HoldingsUpdate& update) override {
    const bool is_encoded = updates_ == Updates::kEncoded;
    const std::string line = is_encoded ? placement::encode_update(update) : "";
    update_bytes_ += line.size();
    const SteadyTime now = cluster_.events.time();
    const Stopwatch watch(update_seconds_);
    for (Fleet& fleet : fleets_) {
      const Result<> applied = is_encoded
                                   ? fleet.view.apply(worker, *placement::parse_update(line), now)
                                   : fleet.view.apply(worker, update, now);
      DYN_ASSERT(applied.has_value());
    }
  }

  void on_loaded(std::size_t worker, Adapter adapter) override {
    while (const auto entry = copies_.extract({worker, adapter})) {
      const Sent& sent = entry.mapped();
      sent.fleet->view.confirm(sent.route, cluster_.events.time());
      finish(sent);
    }
  }

  void on_first_token(const Request& request) override {
    const Sent& sent = sent_.at(request.id);
    if (sent.route.is_loading) sent.fleet->view.confirm(sent.route, cluster_.events.time());
    sent.fleet->view.note_first_token(sent.route);
  }

  void on_end(const Request& request) override { finish(sent_.extract(request.id).mapped()); }

  // Those of updates are for one gateway.
  void add_results(json::object& results) const override {
    const double seconds = cluster_.events.now();
    results["moves"] = static_cast<double>(moves_) / requests_;
    results["choice_seconds"] = choice_seconds_ / requests_;
    results["update_bytes_per_second"] = static_cast<double>(update_bytes_) / seconds;
    results["update_cores"] = update_seconds_ / seconds / static_cast<double>(fleets_.size());
  }

 private:
  struct Sent {
    Fleet* fleet = nullptr;
    gateway::WorkerRoute route;
    std::vector<gateway::WorkerId> left = {};
  };

  struct Model {
    placement::Version version;
    std::uint64_t key = 0;
  };

  gateway::Wanted wanted_for(const Request& request) {
    const auto [entry, is_new] = models_.try_emplace(request.adapter);
    Model& model = entry->second;
    if (is_new) {
      model.version = adapter_version(request.adapter);
      model.key = placement::rendezvous_key(model.version.uid);
    }
    gateway::Wanted wanted = request.adapter == 0
                                 ? gateway::Wanted::base_model()
                                 : gateway::Wanted{model.version, model.version.uid, {model.key}};
    wanted.prompt = &request.prompt;
    wanted.is_movable = true;
    return wanted;
  }

  void send(Request& request, const Sent& sent) {
    sent_.insert_or_assign(request.id, sent);
    cluster_.engines[sent.route.worker].admit(request);
    watch_queue(request);
  }

  void watch_queue(Request& request) {
    cluster_.events.after(kMoveCheckSeconds, [this, &request] {
      Engine& engine = cluster_.engines[request.worker];
      if (!engine.is_waiting(request)) return;
      Sent& sent = sent_.at(request.id);
      if (!engine.is_queued(request)) return watch_queue(request);
      const gateway::Balancer::Relief relief = sent.fleet->balancer.relieve(
          sent.route, wanted_for(request), to_duration(cluster_.events.now() - request.admitted_at),
          sent.left, {.now = cluster_.events.time()});
      copy(*sent.fleet, request, relief.background_copy);
      if (!relief.move) return watch_queue(request);
      ++moves_;
      engine.withdraw(request);
      finish(sent);
      sent.left.push_back(sent.route.worker);
      send(request, {sent.fleet, *relief.move, sent.left});
    });
  }

  void copy(Fleet& fleet, const Request& request, std::optional<gateway::WorkerId> worker) {
    if (!worker) return;
    const gateway::WorkerRoute opened =
        fleet.view.open_copy(wanted_for(request), *worker, cluster_.events.time());
    copies_.emplace(std::pair(*worker, request.adapter), Sent{&fleet, opened});
    Engine& engine = cluster_.engines[*worker];
    engine.load(request.adapter);
    if (engine.is_loaded(request.adapter)) on_loaded(*worker, request.adapter);
  }

  void finish(const Sent& sent) const {
    sent.fleet->view.finish(sent.route, gateway::AttemptResult::kInconclusive,
                            cluster_.events.time());
  }

  Cluster cluster_;
  Updates updates_;
  std::deque<Fleet> fleets_;
  std::mt19937_64 chance_;
  std::unordered_map<Adapter, Model> models_;
  std::unordered_map<std::size_t, Sent> sent_;                   // by the request's id
  std::multimap<std::pair<std::size_t, Adapter>, Sent> copies_;  // by worker and adapter
  double requests_ = 0;
  std::size_t moves_ = 0;
  double choice_seconds_ = 0;
  std::size_t update_bytes_ = 0;
  double update_seconds_ = 0;
};

}  // namespace

std::unique_ptr<Router> make_gateway_router(const Cluster& cluster, std::size_t gateways,
                                            Updates updates) {
  return std::make_unique<GatewayRouter>(cluster, gateways, updates);
}

}  // namespace dynamod::bench
