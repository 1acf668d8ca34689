// The engines of one base model's workers, and what follows from them for each route.
#pragma once

#include <array>
#include <atomic>
#include <bitset>
#include <optional>
#include <vector>

#include "gateway/routing/candidate.h"
#include "protocol/engines/route_rules.h"
#include "protocol/engines/salt_gaps.h"
#include "protocol/inference/routes.h"
#include "protocol/placement/holdings.h"

namespace dynamod::gateway {

// Whether `engine` keeps the caches of tenants apart on `route`.
[[nodiscard]] bool isolates(const engines::ServingEngine& engine, const inference::Route& route);

// An engine that this gateway does not know counts as `of_pod`, in the version assumed for that.
[[nodiscard]] engines::ServingEngine reported_engine(const placement::HoldingsUpdate& update,
                                                     std::optional<engines::EngineKind> of_pod);

// Describes a request that must not share a cache with other tenants.
struct SaltedRequest {
  const inference::Route* route = nullptr;
  bool is_beam_search = false;
};

struct IsolationObstacle {
  engines::ServingEngine engine;
  engines::SaltGap gap = engines::SaltGap::kNone;  // With kNone, it shares on the whole route.
};

// Only omissions() may be called without the owner's lock.
class WorkerEngines {
 public:
  // Without an engine, the worker is forgotten. `gap` is the one that its flags may open.
  void set(WorkerId id, const std::optional<engines::ServingEngine>& engine,
           engines::SaltGap gap = engines::SaltGap::kNone);

  // Appends the workers that would not isolate the request.
  void add_sharing(const SaltedRequest& request, std::vector<WorkerId>& ids) const;
  // Returns one of the engines, if there are some and none would isolate the request.
  [[nodiscard]] std::optional<IsolationObstacle> obstacle(const SaltedRequest& request) const;

  // What any of them drops from a prompt.
  [[nodiscard]] engines::Omissions omissions(const inference::Route& route) const {
    return omissions_[route.index].load(std::memory_order_relaxed);
  }

 private:
  using Routes = std::bitset<inference::kRoutesMax>;

  struct Known {
    engines::ServingEngine engine;
    engines::SaltGap gap = engines::SaltGap::kNone;
    Routes shared = {};  // The engine does not isolate tenants on these routes.

    [[nodiscard]] bool shares(const SaltedRequest& request) const;
  };

  std::vector<std::optional<Known>> workers_;  // The index is a WorkerId.
  Routes shared_;  // At least one worker does not isolate tenants on these routes.
  std::array<std::atomic<engines::Omissions>, inference::kRoutesMax> omissions_{};
};

}  // namespace dynamod::gateway
