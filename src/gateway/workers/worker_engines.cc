// The table is read when a worker's engine changes, so a request tests only a bit.
#include "gateway/workers/worker_engines.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <vector>

#include "gateway/routing/candidate.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/route_rules.h"
#include "protocol/inference/routes.h"
#include "protocol/placement/holdings.h"

namespace dynamod::gateway {

bool isolates(const engines::ServingEngine& engine, const inference::Route& route) {
  if (!inference::runs_model(route.operation)) return true;
  const std::optional<engines::Salt> salt = engines::salt_on(engine, route.path);
  return salt && *salt <= engines::Salt::kNotNeeded;
}

engines::ServingEngine reported_engine(const placement::HoldingsUpdate& update,
                                       std::optional<engines::EngineKind> of_pod) {
  if (const engines::EngineTraits* traits = engines::find_engine(update.engine))
    return {traits->kind, engines::parse_engine_version(update.engine_version)};
  if (!of_pod) return {};
  return {of_pod, engines::traits_of(*of_pod).versions.assumed, true};
}

void WorkerEngines::set(WorkerId id, const std::optional<engines::ServingEngine>& engine,
                        engines::SaltGap gap) {
  workers_.resize(std::max(workers_.size(), id + 1));
  std::optional<Known>& worker = workers_[id];
  if (worker ? worker->engine == engine && worker->gap == gap : !engine) return;
  worker.reset();
  if (engine) {
    Known& known = worker.emplace(Known{*engine, gap});
    for (const inference::Route& route : inference::routes()) {
      known.shared[route.index] =
          !isolates(*engine, route) || engines::has_salt_gap(*engine, route.path, gap);
    }
  }
  shared_.reset();
  std::vector<engines::ServingEngine> distinct;
  for (const std::optional<Known>& known : workers_) {
    if (!known) continue;
    shared_ |= known->shared;
    if (std::ranges::count(distinct, known->engine) == 0) distinct.push_back(known->engine);
  }
  for (const inference::Route& route : inference::routes()) {
    engines::Omissions any;
    for (const engines::ServingEngine& one : distinct) {
      const engines::Omissions own = engines::omissions_on(one, route.path);
      any = {any.block || own.block, any.line || own.line};
    }
    omissions_[route.index].store(any, std::memory_order_relaxed);
  }
}

bool WorkerEngines::Known::shares(const SaltedRequest& request) const {
  return shared[request.route->index] ||
         (request.is_beam_search &&
          engines::has_salt_gap(engine, request.route->path, engines::SaltGap::kBeamSearch));
}

void WorkerEngines::add_sharing(const SaltedRequest& request, std::vector<WorkerId>& ids) const {
  if (!shared_[request.route->index] && !request.is_beam_search) return;
  for (WorkerId id = 0; id < workers_.size(); ++id) {
    const std::optional<Known>& known = workers_[id];
    if (known && known->shares(request)) ids.push_back(id);
  }
}

std::optional<IsolationObstacle> WorkerEngines::obstacle(const SaltedRequest& request) const {
  const Known* found = nullptr;
  for (const std::optional<Known>& known : workers_) {
    if (!known) continue;
    if (!known->shares(request)) return std::nullopt;
    if (found == nullptr || !found->engine.version) found = &*known;
  }
  if (found == nullptr) return std::nullopt;
  if (!isolates(found->engine, *request.route)) return IsolationObstacle{found->engine};
  const bool is_from_flags = found->shared[request.route->index];
  return IsolationObstacle{found->engine,
                           is_from_flags ? found->gap : engines::SaltGap::kBeamSearch};
}

}  // namespace dynamod::gateway
