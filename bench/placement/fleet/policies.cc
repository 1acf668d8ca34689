// One class for each policy.
#include "bench/placement/fleet/policies.h"

#include <deque>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "gateway/routing/fleet.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::bench {

namespace {

using Workers = std::span<const SimulatedWorker>;

std::string pod_uid(std::size_t worker) {
  return "pod-" + std::to_string(worker);
}

class Blind final : public Policy {
 public:
  explicit Blind(Workers workers) : workers_(workers) {}

  Routing route(std::size_t /*request*/, AdapterId /*adapter*/, SteadyTime /*now*/) override {
    const std::size_t first = chance_() % workers_.size();
    const std::size_t second = chance_() % workers_.size();
    return {workers_[second].requests() < workers_[first].requests() ? second : first};
  }

 private:
  Workers workers_;
  std::mt19937 chance_{1};  // NOLINT(bugprone-random-generator-seed): a repeatable run
};

class BoundedHash final : public Policy {
 public:
  explicit BoundedHash(Workers workers) : workers_(workers) {
    for (std::size_t i = 0; i < workers.size(); ++i) {
      keys_.push_back(placement::rendezvous_key(pod_uid(i)));
    }
  }

  Routing route(std::size_t /*request*/, AdapterId adapter, SteadyTime /*now*/) override {
    const double bound = (1.25 * requests_++ / static_cast<double>(workers_.size())) + 1;
    const std::uint64_t key = placement::rendezvous_key(std::to_string(adapter));
    std::pair<std::uint64_t, std::size_t> best;
    for (std::size_t i = 0; i < workers_.size(); ++i) {
      if (workers_[i].requests() >= bound) continue;
      best = std::max(best, {placement::rendezvous_score(key, keys_[i]), i});
    }
    return {best.second};
  }

  void finish(std::size_t /*request*/, SteadyTime /*now*/) override { --requests_; }

 private:
  Workers workers_;
  std::vector<std::uint64_t> keys_;
  std::uint32_t requests_ = 0;
};

class Gateways final : public Policy {
 public:
  Gateways(std::size_t workers, std::size_t gateways) : fleets_(gateways) {
    for (gateway::Fleet& fleet : fleets_) {
      for (std::size_t i = 0; i < workers; ++i) DYN_ASSERT(fleet.add_worker(pod_uid(i)) == i);
    }
  }

  Routing route(std::size_t request, AdapterId adapter, SteadyTime now) override {
    const placement::Version version = version_of(adapter);
    const std::string name = std::to_string(adapter);
    const gateway::Wanted wanted{version, name, {placement::rendezvous_key(name)}};
    const auto route = fleet_of(request).route(wanted, {.now = now});
    DYN_ASSERT(route.has_value());
    routes_.emplace(request, *route);
    if (const auto copy = route->background_copy) {
      copies_.emplace(request, fleet_of(request).open_copy(wanted, *copy, now));
    }
    return {route->worker, route->background_copy};
  }

  void finish(std::size_t request, SteadyTime now) override {
    fleet_of(request).finish(routes_.extract(request).mapped(),
                             gateway::AttemptResult::kInconclusive, now);
  }

  void finish_copy(std::size_t request, SteadyTime now) override {
    fleet_of(request).finish(copies_.extract(request).mapped(),
                             gateway::AttemptResult::kInconclusive, now);
  }

  void observe(std::size_t worker, const placement::HoldingsUpdate& update,
               SteadyTime now) override {
    for (gateway::Fleet& fleet : fleets_) DYN_ASSERT(fleet.apply(worker, update, now).has_value());
  }

 private:
  gateway::Fleet& fleet_of(std::size_t request) { return fleets_[request % fleets_.size()]; }

  std::deque<gateway::Fleet> fleets_;
  std::unordered_map<std::size_t, gateway::Fleet::Route> routes_;
  std::unordered_map<std::size_t, gateway::Fleet::Route> copies_;  // by the request that caused it
};

}  // namespace

std::unique_ptr<Policy> make_blind(Workers workers) {
  return std::make_unique<Blind>(workers);
}

std::unique_ptr<Policy> make_bounded_hash(Workers workers) {
  return std::make_unique<BoundedHash>(workers);
}

std::unique_ptr<Policy> make_gateways(std::size_t workers, std::size_t gateways) {
  return std::make_unique<Gateways>(workers, gateways);
}

}  // namespace dynamod::bench
