// What the names in requests stand for: the catalogue of adapters, and the base models with their
// workers. A gateway's threads share it. Its lock is taken before that of a base model.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "gateway/attempts/held_requests.h"
#include "gateway/catalogue/catalogue.h"
#include "gateway/catalogue/version_choice.h"
#include "gateway/workers/base_workers.h"

namespace dynamod::gateway {

using BasePtr = std::shared_ptr<BaseWorkers>;

// What a name in a request stands for.
struct Target {
  ModelPtr model;  // null for the base model
  BasePtr base;
  VersionChoice choice = VersionChoice::kStable;  // otherwise `model` is the canary's
  std::string alias = {};  // an engine's name for the base model, if the request uses one

  [[nodiscard]] const std::string& name() const;

  [[nodiscard]] bool is_accepted() const { return !model || model->is_accepted; }

  [[nodiscard]] bool is_canary() const { return choice != VersionChoice::kStable; }

  // Of the adapter's files: the pinned one, or what a worker has reported. "" if it is not known.
  [[nodiscard]] std::string digest() const;

  // Turns the stable version into its canary, which it must have, unless `chosen` is kStable.
  void select(VersionChoice chosen);
};

class Router {
 public:
  struct Counts {
    std::size_t models = 0;
    std::size_t workers = 0;
    std::size_t usable_workers = 0;
  };

  // With `base_models`, models and workers of other bases are ignored.
  Router(Upstream upstream, std::span<const std::string> base_models);

  // Either may be null. Returns true if this makes a base model known.
  bool replace_model(const ModelPtr& before, const ModelPtr& now);
  // The known base model with this base_model_hash(), or "".
  [[nodiscard]] std::string base_with_hash(std::string_view hash) const;

  // Returns null if pod.base is not served. The other calls ignore a worker that was removed.
  [[nodiscard]] std::shared_ptr<Worker> add_worker(WorkerPod pod);
  void remove_worker(const Worker& worker);
  void set_terminating(const Worker& worker);
  void disconnect(const Worker& worker);
  [[nodiscard]] Result<> apply(const Worker& worker, const placement::HoldingsUpdate& update,
                               SteadyTime now);

  // An accepted adapter wins over a base model of the same name, and any adapter over an alias. ""
  // is the base model if only one is listed. The target's model may be one that is not accepted.
  [[nodiscard]] std::optional<Target> find(std::string_view name) const;
  // The worker that has this Worker::response_tag, or null.
  [[nodiscard]] WorkerPtr find_response_tag(std::string_view tag) const;
  // Null for an unknown name.
  [[nodiscard]] BasePtr find_base(std::string_view name) const;
  // Also those that only a DynamoModel names.
  [[nodiscard]] std::vector<BasePtr> bases() const;
  // A few served names, among which near_match() may find the one that was meant.
  [[nodiscard]] std::vector<std::string> similar_names(std::string_view name) const;
  // The base models that are configured or have workers, then the aliases.
  [[nodiscard]] std::vector<std::string> base_names() const;
  [[nodiscard]] std::vector<ModelPtr> page(std::string_view after, std::size_t count) const;
  // As in Catalogue.
  [[nodiscard]] std::vector<ModelPtr> published(std::string_view publisher) const;
  [[nodiscard]] Counts counts() const;
  // kLoading while no worker is usable or an awaited model loads, else kFailed if one has failed.
  [[nodiscard]] Startup startup() const;

  [[nodiscard]] HeldRequests& held() { return held_; }

  // Expires old failures, and returns every worker.
  [[nodiscard]] std::vector<WorkerHealth> review(SteadyTime now);
  // The other base model that has the adapter's name, or has loaded an adapter of that name; or "".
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

  // All of these need the lock.
  [[nodiscard]] KnownBase* find_or_add_base(std::string_view name);
  void update_base(const KnownBase& known);
  void index_aliases();

  Upstream upstream_;
  bool serves_all_bases_ = true;
  HeldRequests held_;  // its lock is taken last
  mutable std::mutex mutex_;
  Catalogue catalogue_;
  std::map<Startup, std::size_t> startups_;              // how many models have each
  std::map<std::string, KnownBase, std::less<>> bases_;  // configured, or with models or workers
  Bases listed_;                                         // configured, or with workers
  Bases aliases_;                                        // the engines' other names for base models
};

}  // namespace dynamod::gateway
