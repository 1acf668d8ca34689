// Maps the model names in requests to adapters and base models, and base models to their workers.
// The choice among those workers is made by BaseWorkers (workers/base_workers.h).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "gateway/attempts/held_requests.h"
#include "gateway/catalogue/catalogue.h"
#include "gateway/catalogue/version_choice.h"
#include "gateway/workers/base_workers.h"

namespace dynamod::gateway {

using BasePtr = std::shared_ptr<BaseWorkers>;

// The result of looking up a model name. It stays valid when the router changes.
struct Target {
  ModelPtr model;  // null for the base model
  BasePtr base;
  // Unless the choice is kStable, `model` describes the canary.
  VersionChoice choice = VersionChoice::kStable;
  std::string alias = {};  // an engine's name for the base model, if the request uses one

  [[nodiscard]] const std::string& name() const;

  [[nodiscard]] bool is_accepted() const { return !model || model->is_accepted; }

  [[nodiscard]] bool is_placeholder() const { return model && model->is_placeholder(); }

  [[nodiscard]] bool is_canary() const { return choice != VersionChoice::kStable; }

  // Returns the digest of the adapter's files: the pinned one, or else what a worker has reported.
  // Returns "" if it is not known.
  [[nodiscard]] std::string digest() const;

  // Switches from the stable version to `chosen`. Unless that is kStable, there must be a canary.
  void select(VersionChoice chosen);
};

// The main thread keeps the router current, and all serving threads read it. Its lock is taken
// before that of a base model. Choosing among plain engines takes only the base model's lock, so
// those choices do not contend across base models. In front of Dynamo, the choice for an adapter's
// stable version also holds the router's lock, because a name must be unique across base models.
class Router {
 public:
  struct Counts {
    std::size_t models = 0;
    std::size_t from_folders = 0;  // Those that are not accepted count too.
    std::size_t workers = 0;
    std::size_t usable_workers = 0;
  };

  // With `base_models`, models and workers of other bases are ignored.
  Router(Upstream upstream, std::span<const std::string> base_models);

  // Adds, updates or removes a model: `before` is null for a new one, and `now` for a deleted one.
  // Wakes its held requests. Returns true if this makes a base model known.
  bool replace_model(const ModelPtr& before, const ModelPtr& now);
  // Returns the name of the known base model with this base_model_hash(), or "".
  [[nodiscard]] std::string base_with_hash(std::string_view hash) const;

  // Returns null if pod.base is not served. The other calls ignore a worker that was removed.
  [[nodiscard]] std::shared_ptr<Worker> add_worker(WorkerPod pod);
  void remove_worker(const Worker& worker);
  void set_terminating(const Worker& worker);
  void disconnect(const Worker& worker);
  // Applies an agent's report, and wakes the held requests that it may help.
  [[nodiscard]] Result<> apply(const Worker& worker, const placement::HoldingsUpdate& update,
                               SteadyTime now);

  // See BaseWorkers::presume_served_names().
  void presume_aliases(BaseWorkers& base, std::vector<std::string> names);

  // Returns nothing for an unknown name. An accepted adapter wins over a base model of the same
  // name, and any adapter over an alias. "" means the base model if only one is listed. The caller
  // must check whether the target is accepted.
  [[nodiscard]] std::optional<Target> find(std::string_view name) const;
  // Returns the worker that has this Worker::response_tag, or null.
  [[nodiscard]] WorkerPtr find_response_tag(std::string_view tag) const;
  // Returns null for an unknown name.
  [[nodiscard]] BasePtr find_base(std::string_view name) const;
  // Returns all known base models, including those that only a DynamoModel names.
  [[nodiscard]] std::vector<BasePtr> bases() const;
  // Returns a few served names, among which near_match() may find the one that was meant.
  [[nodiscard]] std::vector<std::string> similar_names(std::string_view name) const;
  // Returns the base models that are configured or have workers, followed by their aliases.
  [[nodiscard]] std::vector<std::string> base_names() const;
  [[nodiscard]] std::vector<ModelPtr> page(std::string_view after, std::size_t count) const;
  // Returns the models that `publisher` has published, or with "" all published models.
  [[nodiscard]] std::vector<ModelPtr> published(std::string_view publisher) const;
  [[nodiscard]] std::vector<ModelPtr> from_folders() const;
  [[nodiscard]] Counts counts() const;
  // Returns kLoading while no worker is usable or an awaited model is loading. After that it
  // returns kFailed if an awaited model has failed, and otherwise kDone. Workers that are idle or
  // waking have loaded before, so they give kDone too.
  [[nodiscard]] Startup startup() const;

  [[nodiscard]] HeldRequests& held() { return held_; }

  // Expires old failures, and returns every worker.
  [[nodiscard]] std::vector<WorkerHealth> review(SteadyTime now);
  // Detects a name conflict. Returns the adapter's name if a base model has it too, or else another
  // base model that has loaded an adapter of that name, or "".
  [[nodiscard]] std::string rival_base(const Model& model) const;
  // Visits the base models that are configured or have workers, and calls `then`, all under one
  // hold of the router's lock. So no other caller acts between the visits and `then`.
  void for_each_listed(const std::function<void(const BaseWorkers&)>& visit,
                       const std::function<void()>& then) const;

 private:
  using Bases = std::map<std::string, BasePtr, std::less<>>;

  struct KnownBase {
    BasePtr workers;
    std::size_t models = 0;
  };

  [[nodiscard]] KnownBase* find_or_add_base(std::string_view name) DYN_REQUIRES(mutex_);
  void update_base(const KnownBase& known) DYN_REQUIRES(mutex_);
  void index_aliases() DYN_REQUIRES(mutex_);

  Upstream upstream_;
  bool serves_all_bases_ = true;
  HeldRequests held_;  // its lock is taken last
  mutable Mutex mutex_;
  Catalogue catalogue_ DYN_GUARDED_BY(mutex_);
  std::map<Startup, std::size_t> startups_ DYN_GUARDED_BY(mutex_);  // how many models have each
  // These are configured, or have models or workers.
  std::map<std::string, KnownBase, std::less<>> bases_ DYN_GUARDED_BY(mutex_);
  Bases listed_ DYN_GUARDED_BY(mutex_);   // configured, or with workers
  Bases aliases_ DYN_GUARDED_BY(mutex_);  // the engines' other names for base models
};

}  // namespace dynamod::gateway
