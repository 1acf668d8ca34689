// The controller of PodDisruptionBudgets: keeps their statuses as disruption_budget.h says. It has
// its own copy of them: nobody else looks at them.
#pragma once

#include "kube/runtime/controller.h"
#include "local/controllers/caches.h"
#include "local/controllers/disruption_budget.h"

namespace dynamod::controllers::builtin {

class DisruptionBudgets final : public runtime::Reconciler {
 public:
  // `caches` outlive it, and start after it was made.
  DisruptionBudgets(runtime::InformerServices services, Caches& caches);

  void start();
  Task<> stop();

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  using BudgetPtr = std::shared_ptr<const DisruptionBudget>;

  Async<> begin();
  [[nodiscard]] Pods pods_of(const DisruptionBudget& budget) const;
  [[nodiscard]] std::int32_t expected(const Pods& pods) const;

  runtime::InformerServices services_;
  Caches& caches_;
  runtime::Informer<DisruptionBudget> budgets_;
  runtime::Controller loop_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::builtin
