// The engines of one base model's workers, and what follows from them for each route.
#pragma once

#include <array>
#include <atomic>
#include <bitset>
#include <optional>
#include <vector>

#include "gateway/routing/candidate.h"
#include "protocol/engines/route_rules.h"
#include "protocol/inference/routes.h"
#include "protocol/placement/holdings.h"

namespace dynamod::gateway {

// Whether `engine` keeps the caches of tenants apart on `route`.
[[nodiscard]] bool isolates(const engines::ServingEngine& engine, const inference::Route& route);

// An engine that this gateway does not know counts as `of_pod`, in the version assumed for that.
[[nodiscard]] engines::ServingEngine reported_engine(const placement::HoldingsUpdate& update,
                                                     std::optional<engines::EngineKind> of_pod);

// Only omissions() may be called without the owner's lock.
class WorkerEngines {
 public:
  // Without an engine, the worker is forgotten.
  void set(WorkerId id, const std::optional<engines::ServingEngine>& engine);

  // Appends the workers that do not isolate tenants on `route`.
  void add_sharing(const inference::Route& route, std::vector<WorkerId>& ids) const;
  // One of the engines, if there are some and none isolates tenants on `route`.
  [[nodiscard]] std::optional<engines::ServingEngine> obstacle(const inference::Route& route) const;

  // What any of them drops from a prompt.
  [[nodiscard]] engines::Omissions omissions(const inference::Route& route) const {
    return omissions_[route.index].load(std::memory_order_relaxed);
  }

 private:
  using Routes = std::bitset<inference::kRoutesMax>;

  struct Known {
    engines::ServingEngine engine;
    Routes shared = {};  // The engine does not isolate tenants on these routes.
  };

  std::vector<std::optional<Known>> workers_;  // The index is a WorkerId.
  Routes shared_;  // At least one worker does not isolate tenants on these routes.
  std::array<std::atomic<engines::Omissions>, inference::kRoutesMax> omissions_{};
};

}  // namespace dynamod::gateway
