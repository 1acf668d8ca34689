// DynamoComponentDeployment: renders its workload, Service and Ingress, keeps them so, and
// reports how its pods are.
#pragma once

#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/graph_controller.h"
#include "controllers/graph/render/pull_secrets.h"
#include "controllers/graph/status/report_component.h"

namespace dynamod::controllers::graph {

class ComponentController final : public runtime::Reconciler {
 public:
  ComponentController(ReconcilerServices services, RenderOptions options)
      : services_(services),
        options_(std::move(options)),
        pull_secrets_(services.client, services.clock, services.log),
        statuses_(
            services.clock, services.client, services.caches.components,
            [&applier = services.applier] { return applier.busy(); }, kStatusPause) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  // Half of a graph's: so it hears of all its components before it says its first word.
  static constexpr Duration kStatusPause = std::chrono::milliseconds(500);

  struct Rendered {
    std::vector<Wanted> objects = {};
    kube::ObjectKey workload = {};
    std::vector<Addition> additions = {};
    std::string outdated = {};  // what to tell if the pods are kept as another version made them
  };

  [[nodiscard]] bool owner_is_going(const kinds::DynamoComponentDeployment& component) const;
  Async<runtime::Requeue> bring_about(ComponentPtr component);
  Async<Platform> find_platform();
  Async<Rendered> render(ComponentPtr component);
  Async<> apply_all(ComponentPtr component, Rendered rendered, ComponentOutcome* outcome,
                    Tally* tally);
  Async<> remove_unwanted(ComponentPtr component, std::vector<Wanted> wanted);
  Async<runtime::Requeue> report(ComponentPtr component, ComponentOutcome outcome);
  void tell_outdated(const kinds::DynamoComponentDeployment& component, std::string text);
  void record(const kinds::DynamoComponentDeployment& component, runtime::EventType type,
              std::string reason, std::string note);

  ReconcilerServices services_;
  RenderOptions options_;  // without what is looked up for each component
  std::optional<Platform> platform_;
  PullSecrets pull_secrets_;
  StatusWriter<kinds::DynamoComponentDeployment> statuses_;
  std::map<kube::ObjectKey, std::string> told_outdated_;  // of which source
};

}  // namespace dynamod::controllers::graph
