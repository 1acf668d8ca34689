// The reconciler of base weights. When pods name a base DynamoModel, it pins the model to one
// revision and one set of files, and has the pods' agents fetch them. It alone writes
// status.weights, from which the model controller derives the conditions.
//
// Each reconcile takes the agents' latest reports from a WeightsFleet, calls plan_weights(), stores
// the result, and gives the fleet the new orders. The pin is stored before an order carries it, so
// no worker gets content that a restarted operator would not know about. If a write to the model
// fails, the fleet keeps its previous orders.
//
// Last, it updates each pod's weights::kPodCondition, which covers all models that the pod names.
// Unless one of them has failed, the condition waits until the pod's agent has been called about
// every one of them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "controllers/model/state/world.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/watch/policy_watch.h"
#include "controllers/model/weights/weights_fleet.h"
#include "kinds/worker/worker_port.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::controllers::model {

// Its keys name DynamoModels. A model that a pod names is reconciled even if it does not exist, so
// that the pod's condition can say so. A finalizer keeps a pinned model while a workload, or a pod
// that has not ended, names it.
class WeightsReconciler final : public runtime::Reconciler {
 public:
  // The services must outlive the reconciler.
  struct Services : Context {
    client::KubeClient& client;
    runtime::EventRecorder& events;
    worker::WorkerClient& workers;
    Caches& caches;
    const PolicyWatch& policy;
    kinds::PortOverride worker_port;
    std::function<void(const kube::ObjectKey&, Duration delay)> enqueue;
  };

  // An empty `name_space` selects all namespaces.
  WeightsReconciler(Services services, const std::string& name_space);

  // Starts the watch of pods. Reconciles do nothing until it has listed them.
  void start();
  // Call after the controller has stopped.
  Task<> stop();

  // Queues a reconcile if the model's weights are managed here. One of the arguments may be null.
  void model_changed(const ModelPtr& before, const ModelPtr& now);

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  struct Entry {
    std::shared_ptr<WeightsFleet> fleet;
    std::string uid = {};  // identifies the object to which the next two fields belong
    // The last status that was written. It stands in where an old CRD drops the field.
    kinds::WeightsStatus written = {};
    SteadyTime written_at = {};
  };

  Entry& entry_of(const kube::ObjectKey& key, const ModelPtr& model);
  [[nodiscard]] WeightsWorld observe(const kube::ObjectKey& key, const ModelPtr& model,
                                     const Entry& entry) const;
  Async<ModelPtr> write_metadata(ModelPtr model, std::optional<kinds::PinRecord> record,
                                 bool is_kept);
  Async<std::optional<Duration>> write_status(ModelPtr model, kinds::WeightsStatus stored,
                                              kinds::WeightsStatus status);
  void announce(const kinds::DynamoModel& model, const kinds::WeightsStatus& stored,
                const kinds::WeightsStatus& status);
  Async<> write_pod_conditions(std::shared_ptr<WeightsFleet> fleet);
  [[nodiscard]] std::optional<WeightsState> state_of_pod(const WeightsFleet::Member& member) const;
  [[nodiscard]] bool has_ended(const std::string& id) const;
  Async<std::string> find_workload(kube::ObjectKey key);

  Services services_;
  std::string name_space_;
  runtime::Informer<kube::Pod> pods_;
  std::map<kube::ObjectKey, Entry> entries_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
