// Models of other routers. Each keeps prefixes apart by adapter, in an index of the engine's size.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "bench/placement/ttft/routers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::bench {

namespace {

// One worker, as a router sees it for one request.
struct Candidate {
  std::size_t index = 0;
  const Engine* engine = nullptr;
  double cached_share = 0;
  double uncached_tokens = 0;
  double queued_tokens = 0;  // sent, and without a first token
};

// In an order that starts at random, so that the first of equals is any of them.
using Candidates = std::vector<Candidate>;
using Rule = std::size_t (*)(Candidates&, const Request&, const EngineOptions&);

std::uint32_t requests_on(const Candidate& one) {
  return one.engine->requests();
}

double total_requests(const Candidates& all) {
  double requests = 0;
  for (const Candidate& one : all) requests += requests_on(one);
  return requests;
}

std::size_t least_loaded(const Candidates& all) {
  return std::ranges::min_element(all, {}, requests_on)->index;
}

// The rule of release 0.1.0: a holder below 1.5 times the mean load, or else a new copy on
// the less busy of the first two such workers in rendezvous order.
std::size_t holders_first(Candidates& all, const Request& request, const EngineOptions& options) {
  const Adapter adapter = request.adapter;
  if (adapter == 0) return least_loaded(all);
  const double bound = std::max<double>(
      options.slots.batch, 1.5 * total_requests(all) / static_cast<double>(all.size()));
  const auto is_busy = [&](const Candidate& one) {
    return requests_on(one) >= bound || !one.engine->has_batch_slot(adapter);
  };
  const auto rank = [&](const Candidate& one) {
    const Engine& engine = *one.engine;
    return std::tuple(is_busy(one), engine.is_loading(adapter), !engine.has_batch_slot(adapter),
                      !is_busy(one) && !engine.is_active(adapter), engine.requests(), one.index);
  };
  std::optional<Candidate> best;
  bool is_any_loaded = false;
  for (const Candidate& one : all) {
    if (!one.engine->is_loaded(adapter) && !one.engine->is_loading(adapter)) continue;
    is_any_loaded = is_any_loaded || one.engine->is_loaded(adapter);
    if (!best || rank(one) < rank(*best)) best = one;
  }
  if (best && !(is_busy(*best) && is_any_loaded)) return best->index;
  const std::uint64_t key = placement::rendezvous_key(std::to_string(adapter));
  std::ranges::sort(
      all, {}, [&](const Candidate& one) { return placement::rendezvous_score(key, one.index); });
  if (!std::ranges::all_of(all, is_busy)) {
    std::erase_if(all, is_busy);
  } else if (best) {
    return best->index;
  }
  all.resize(std::min<std::size_t>(all.size(), 2));
  return least_loaded(all);
}

// The less loaded of two random workers.
std::size_t blind(Candidates& all, const Request& request, const EngineOptions& options) {
  return least_loaded(
      {all[0], all[placement::rendezvous_score(request.id, options.seed) % all.size()]});
}

// The first worker in the adapter's hash order whose load is below 1.25 times the mean, plus one.
std::size_t bounded_hash(Candidates& all, const Request& request,
                         const EngineOptions& /*options*/) {
  const double bound = (1.25 * total_requests(all) / static_cast<double>(all.size())) + 1;
  const std::uint64_t key = placement::rendezvous_key(std::to_string(request.adapter));
  const auto rank = [&](const Candidate& one) {
    return requests_on(one) < bound ? placement::rendezvous_score(key, one.index) : 0;
  };
  return std::ranges::max(all, {}, rank).index;
}

// vllm-router and SGLang's router: the longest prefix if it is above 30 %, unless the loads differ
// by 64 and by a factor of 1.5.
std::size_t cache_aware(Candidates& all, const Request& /*request*/,
                        const EngineOptions& /*options*/) {
  const auto [idlest, busiest] = std::ranges::minmax(all, {}, requests_on);
  const bool is_uneven = requests_on(busiest) - requests_on(idlest) > 64 &&
                         requests_on(busiest) > 1.5 * requests_on(idlest);
  const Candidate& best = *std::ranges::min_element(all, {}, [](const Candidate& one) {
    return std::tuple(one.uncached_tokens, requests_on(one));
  });
  return !is_uneven && best.cached_share > 0.3 ? best.index : least_loaded(all);
}

// llm-d's scorers: prefix 3, queue 2, KV cache use 2, and the optional one for LoRA 1.
std::size_t scorers(Candidates& all, const Request& request, const EngineOptions& /*options*/) {
  const auto waiting = [](const Candidate& one) {
    return static_cast<double>(one.engine->waiting());
  };
  const double shortest = waiting(std::ranges::min(all, {}, waiting));
  const double longest = waiting(std::ranges::max(all, {}, waiting));
  const auto score = [&](const Candidate& one) {
    const Engine& engine = *one.engine;
    const double idle_lora = engine.has_batch_slot(request.adapter) ? 0.8 : 0;
    return (3 * one.cached_share) +
           (2 * (longest - waiting(one)) / std::max(1.0, longest - shortest)) +
           (2 * std::max(0.0, 1 - engine.cache_usage())) +
           (engine.is_active(request.adapter) ? 1 : idle_lora);
  };
  return std::ranges::max_element(all, {}, score)->index;
}

// LMetric: the least product of the tokens to prefill and the batch size.
std::size_t lmetric(Candidates& all, const Request& /*request*/, const EngineOptions& /*options*/) {
  const auto product = [](const Candidate& one) {
    return (one.queued_tokens + one.uncached_tokens) * (requests_on(one) + 1);
  };
  return std::ranges::min_element(all, {}, product)->index;
}

class ModelRouter final : public Router {
 public:
  ModelRouter(const Cluster& cluster, Rule rule)
      : cluster_(cluster),
        rule_(rule),
        chance_(cluster.options.seed),
        indexes_(cluster.engines.size()),
        queued_tokens_(cluster.engines.size()) {}

  void route(Request& request) override {
    const std::size_t count = cluster_.engines.size();
    const std::size_t first = chance_() % count;
    Candidates all;
    for (std::size_t offset = 0; offset < count; ++offset) {
      all.push_back(describe((first + offset) % count, request));
    }
    const std::size_t worker = rule_(all, request, cluster_.options);
    queued_tokens_[worker] += tokens_[request.id] = describe(worker, request).uncached_tokens;
    add_to_cache(request, indexes_[worker], cluster_.options);
    cluster_.engines[worker].admit(request);
  }

  void on_first_token(const Request& request) override {
    queued_tokens_[request.worker] -= tokens_.extract(request.id).mapped();
  }

 private:
  [[nodiscard]] Candidate describe(std::size_t worker, const Request& request) const {
    const double cached = cached_tokens_of(request, indexes_[worker], cluster_.options);
    return {worker, &cluster_.engines[worker], cached / request.prompt_tokens,
            request.prompt_tokens - cached, queued_tokens_[worker]};
  }

  Cluster cluster_;
  Rule rule_;
  std::mt19937_64 chance_;
  std::vector<placement::RecentKeys> indexes_;
  std::vector<double> queued_tokens_;
  std::unordered_map<std::size_t, double> tokens_;  // of each queued request, by its id
};

}  // namespace

std::unique_ptr<Router> make_model_router(const Cluster& cluster, std::string_view name) {
  const std::map<std::string_view, Rule> rules{{"holders-first", holders_first},
                                               {"cache-aware", cache_aware},
                                               {"llm-d", scorers},
                                               {"lmetric", lmetric},
                                               {"blind", blind},
                                               {"bounded-hash", bounded_hash}};
  return std::make_unique<ModelRouter>(cluster, rules.at(name));
}

}  // namespace dynamod::bench
