// Reads the caches and the worker pool into the ModelWorld of one reconcile. It never waits.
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
  // After a longer time without contact to the API server, discovery has failed.
  Duration contact_limit = std::chrono::seconds(60);
};

class Observer {
 public:
  // All outlive the observer.
  struct Services : Context {
    const Caches& caches;
    const WorkerPool& pool;
    Placer& placer;
    const Trials& trials;
    const PolicyWatch& policy;
  };

  Observer(Services services, ObserveOptions options) : services_(services), options_(options) {}

  // Everything but `history` and `known_since_creation`.
  [[nodiscard]] ModelWorld observe(ModelPtr model);

  // A component or a labelled pod of the namespace came, went or changed its base model.
  void forget_served(const std::string& name_space) { served_.erase(name_space); }

  // Why the cached pods, or the pods and slices, are unreliable; nothing while they are current.
  [[nodiscard]] std::optional<DiscoveryFailure> pods_failure() const;
  [[nodiscard]] std::optional<DiscoveryFailure> discovery_failure() const;

 private:
  [[nodiscard]] std::shared_ptr<const ServedModels> served_in(const std::string& name_space);
  void observe_names(const PlacedBase& base, const std::vector<std::string>& names,
                     ModelWorld& world) const;
  void observe_endpoints(const std::vector<std::string>& names, ModelWorld& world) const;

  Services services_;
  ObserveOptions options_;
  std::map<std::string, std::shared_ptr<const ServedModels>> served_;  // by namespace
};

}  // namespace dynamod::controllers::model
