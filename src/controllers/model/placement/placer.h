// Decides which workers should hold each model. An All model goes to every worker in service, once
// it is admitted (newcomers.h). A placed model (Replicas or OnDemand) gets workers with free slots,
// chosen by rendezvous hashing so that a change of the fleet moves few copies.
//
// The Placer keeps a Fleet and a Ledger for each base model, and enqueues the models that a
// worker's change affects. It also owns the Resolver, the RetentionLog and the FrontendLists.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controllers/model/calls/follower.h"
#include "controllers/model/calls/frontend_lists.h"
#include "controllers/model/calls/resolver.h"
#include "controllers/model/calls/retention_log.h"
#include "controllers/model/calls/second_copies.h"
#include "controllers/model/idle/model_needs.h"
#include "controllers/model/placement/fleet_summary.h"
#include "controllers/model/planning/model_plan.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/workers/worker_pool.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::controllers::model {

enum class Priority : std::uint8_t { kNormal, kBackground };

// The state of one base model in one namespace.
struct PlacedBase {
  std::string id;  // its key, a slash, and its name
  std::string key;
  std::string name_space;
  std::string name;
  Fleet fleet = Fleet();
  std::vector<MemberWarning> warnings = {};  // each is reported when it appears
  FleetSummary summary = {};
  Ledger ledger = {};
  std::set<kube::ObjectKey> newcomers = {};  // These All models are not admitted yet.
  std::size_t services = 0;
  kinds::IdleState idle = kinds::IdleState::kAwake;  // See combined_idle_state().
  NeedsTracker needs = {};
  bool has_one_batch_slot = false;
  bool has_old_dynamo = false;  // a worker or its frontend; see kinds::predates_holder_routing()
  std::set<Text> passed_over = {};  // pods that some model found full, or must wait for
  bool is_stale = true;             // `fleet` must be rebuilt before it is used
};

class Placer {
 public:
  // The services must outlive the placer.
  struct Services : Context {
    Caches& caches;
    const WorkerPool& pool;
    worker::WorkerClient& workers;
    runtime::EventRecorder& events;
    PortOverride worker_port;
    LocalCache local_cache = {};
    std::string cluster = {};  // See RetentionLog::Services.
  };

  using Enqueue = std::function<void(const kube::ObjectKey& model, Priority priority)>;

  Placer(Services services, Enqueue enqueue);

  // Call for every change of a model. It enters a newly seen placed model in the ledger from its
  // stored status. It tells the agents of a LoRA model's versions and of its deletion. Only the
  // deletion of a placed model waits for them to confirm that. One of the arguments may be null.
  void model_changed(const ModelPtr& before, const ModelPtr& now);
  // Marks a fleet as stale after a change of a pod, an EndpointSlice or a worker's traits. `base`
  // is a base key, or a namespace for all of its base models.
  void workers_changed(const std::string& base);
  // Call for every pod that is seen. Its cache may have the files of deleted models, even if its
  // base model has no models any more.
  void pod_appeared(const kube::Pod& pod);
  // Acts on those changes now. Otherwise a timer does, so that several are taken together.
  void refresh_scheduled();

  // Returns the current state of the model's base model. The reference is valid until the next
  // await.
  [[nodiscard]] PlacedBase& base_of(const kinds::DynamoModel& model);

  // Sets world.placement or world.refusal, and returns the workers that the reconcile must examine,
  // by pod name: for a placed model, those that have, may have or are to get a copy. `names` are
  // the adapter names that the model may have on workers.
  [[nodiscard]] std::vector<EndpointView> assign(ModelWorld& world,
                                                 const std::vector<std::string>& names);
  // Enters the model's copies in the ledger. No await may come between assign() and this call, or
  // another model could be assigned the same slot.
  void record(const ModelWorld& world);

  // Adds the resolver's results to world.source and world.canary. Call it for every LoRA model,
  // before assign().
  void observe_resolution(ModelWorld& world);

  // These call SecondCopies::review() and SecondCopies::lacks_holder().
  void review_disks(ModelWorld& world) {
    if (world.is_lora()) second_copies_.review(base_of(*world.model).id, world);
  }

  [[nodiscard]] bool lacks_holder(const kinds::DynamoModel& model) {
    return second_copies_.lacks_holder(find_or_add(model).id, model);
  }

  // Sets world.frontends if the workers are Dynamo's and use versioned names.
  void observe_frontends(ModelWorld& world);
  // Starts the plan's resolves, and its calls to frontends.
  void resolve(const kinds::DynamoModel& model, const ModelPlan& plan);

  [[nodiscard]] bool is_assigned(const kinds::DynamoModel& model, const Text& pod_uid);
  // The models that are assigned to the pod, or will be once its worker is usable.
  [[nodiscard]] std::vector<kube::ObjectKey> models_for(const kube::Pod& pod);

  [[nodiscard]] kinds::ModelNeeds needs_of(const std::string& name_space, const std::string& base);

  Task<> stop();

 private:
  PlacedBase& find_or_add(const kinds::DynamoModel& model);
  [[nodiscard]] std::vector<PlacedBase*> bases_with_prefix(const std::string& prefix);
  [[nodiscard]] bool has_placed_models(const PlacedBase& base) const;
  [[nodiscard]] Occupancy occupancy_of(const PlacedBase& base) const;
  [[nodiscard]] PlacementView view_of(const PlacedBase& base, const ModelWorld& world);
  [[nodiscard]] std::set<std::size_t> holders(const PlacedBase& base,
                                              const std::vector<std::string>& names) const;
  void track_newcomer(const ModelPtr& before, const ModelPtr& now, bool is_same);
  [[nodiscard]] std::optional<Obstacle> admit(PlacedBase& base, const ModelWorld& world,
                                              const std::vector<std::string>& names);
  void schedule(PlacedBase& base, Duration delay);
  void refresh(PlacedBase& base);
  [[nodiscard]] std::vector<std::size_t> rebuild(PlacedBase& base);
  void report_warnings(PlacedBase& base, std::vector<MemberWarning> warnings);
  void enqueue_listed(const PlacedBase& base, const WorkerView& worker);
  void enqueue_with_spares(const Text& pod_uid);
  void enqueue_indexed(const std::string& policy, Priority priority);
  Async<> await_frontends();

  Services services_;
  Enqueue enqueue_;
  std::map<std::string, PlacedBase> bases_;  // The key is the base's ID.
  std::set<std::string> scheduled_;          // ids
  std::optional<std::pair<SteadyTime, Clock::TimerId>> timer_;
  bool knows_frontends_ = false;
  bool stopped_ = false;
  Resolver resolver_;
  Follower follower_{services_.context(), services_.workers,
                     [this](const kube::ObjectKey& model) { enqueue_(model, Priority::kNormal); }};
  RetentionLog retention_;
  SecondCopies second_copies_;
  FrontendLists frontend_lists_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
