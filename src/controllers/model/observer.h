// The first step of a reconcile. The Observer collects what is known about one model into a
// ModelWorld, which is the planner's input. It reads only memory (the informers' caches and the
// workers' latest lists), so it never waits, and it ignores the event that caused the reconcile.
//
// Reconciles begin once the models are listed. The first lists of pods and of adapters are awaited
// only for a limited time, so a world may have a discovery failure or workers that have not
// answered yet. Up to kReconcilesAtOnce (model_operator.cc) models are reconciled concurrently, so
// the caches and the Placer can change at every await.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/calls/trials.h"
#include "controllers/model/placement/placer.h"
#include "controllers/model/state/world.h"
#include "controllers/model/watch/policy_watch.h"

namespace dynamod::controllers::model {

struct ObserveOptions {
  PortOverride worker_port = std::nullopt;
  // Discovery counts as failed after this long without contact with the API server.
  Duration contact_limit = std::chrono::seconds(60);
};

class Observer {
 public:
  // The services must outlive the observer.
  struct Services : Context {
    const Caches& caches;
    const WorkerPool& pool;
    Placer& placer;
    const Trials& trials;
    const PolicyWatch& policy;
  };

  Observer(Services services, ObserveOptions options) : services_(services), options_(options) {}

  // Returns the model's world, and has the Placer assign its workers. The description of the
  // workers is shared by all models of a base model. The caller fills in `history` and
  // `known_since_creation`.
  [[nodiscard]] ModelWorld observe(ModelPtr model);

  // Drops the cached list of the namespace's base models. Call it when a component or a labelled
  // pod appears, disappears or changes its base model.
  void forget_served(const std::string& name_space) { served_.erase(name_space); }

  // These return why the cache cannot be trusted, or nothing while it is current. The first checks
  // only pods, and the second also EndpointSlices.
  [[nodiscard]] std::optional<DiscoveryFailure> pods_failure() const;
  [[nodiscard]] std::optional<DiscoveryFailure> discovery_failure() const;

 private:
  [[nodiscard]] std::shared_ptr<const ServedModels> served_in(const std::string& name_space);
  void observe_names(const PlacedBase& base, const std::vector<std::string>& names,
                     ModelWorld& world) const;
  void observe_endpoints(const std::vector<std::string>& names, ModelWorld& world) const;

  Services services_;
  ObserveOptions options_;
  std::map<std::string, std::shared_ptr<const ServedModels>> served_;  // The key is the namespace.
};

}  // namespace dynamod::controllers::model
