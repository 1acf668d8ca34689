// One look at a model: from the caches and the worker pool to a ModelWorld. Reads only, waits for
// nothing.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/calls/trials.h"
#include "controllers/model/placement/placer.h"
#include "controllers/model/watch/policy_watch.h"
#include "controllers/model/workers/members.h"
#include "controllers/model/workers/worker_pool.h"
#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct ObserveOptions {
  PortOverride worker_port = std::nullopt;
  Duration contact_limit =
      std::chrono::seconds(60);  // out of contact for longer: discovery has failed
};

class Observer {
 public:
  // All outlive the observer.
  Observer(const Clock& clock, const Caches& caches, const WorkerPool& pool, Placer& placer,
           const Trials& trials, const PolicyWatch& policy, ObserveOptions options)
      : clock_(clock),
        caches_(caches),
        pool_(pool),
        placer_(placer),
        trials_(trials),
        policy_(policy),
        options_(options) {}

  [[nodiscard]] ModelWorld observe(std::shared_ptr<const kinds::DynamoModel> model);

  // Valid until the next await.
  [[nodiscard]] const kinds::SourcePolicy& policy() const { return policy_.policy(); }

  // The workers of one base model, kept until forget() says that one of its pods or slices changed.
  [[nodiscard]] const Members& members(const std::string& name_space,
                                       const std::string& base_model);

  void forget(const std::string& base) { members_.erase(base); }

  // A component or a labelled pod of the namespace came, went or changed its base model.
  void forget_served(const std::string& name_space) { served_.erase(name_space); }

  // Why what the caches say of pods, and of pods and slices, must not be relied on; nothing while
  // it may.
  [[nodiscard]] std::optional<DiscoveryFailure> pods_failure() const;
  [[nodiscard]] std::optional<DiscoveryFailure> discovery_failure() const;

 private:
  [[nodiscard]] std::shared_ptr<const ServedModels> served_in(const std::string& name_space);
  void observe_owners(ModelWorld& world) const;
  void observe_id_owner(ModelWorld& world, bool has_dynamo, bool has_answer) const;
  void observe_all_workers(ModelWorld& world);
  void observe_copies(ModelWorld& world);
  void observe_same_name(ModelWorld& world) const;
  [[nodiscard]] EndpointView observe_member(const ModelWorld& world, const Member& member,
                                            const std::vector<std::string>& names) const;

  const Clock& clock_;
  const Caches& caches_;
  const WorkerPool& pool_;
  Placer& placer_;
  const Trials& trials_;
  const PolicyWatch& policy_;
  ObserveOptions options_;
  std::map<std::string, std::map<std::string, Members>>
      members_;  // by base key, then base model name
  std::map<std::string, std::shared_ptr<const ServedModels>> served_;  // by namespace
};

}  // namespace dynamod::controllers::model
