// One look at a budget.
#include "local/controllers/disruption_budgets.h"

#include <map>
#include <utility>

#include "kube/runtime/status_write.h"
#include "local/controllers/owned.h"

namespace dynamod::controllers::builtin {

namespace {

runtime::ControllerOptions loop_options() {
  runtime::ControllerOptions options;
  options.resource_type = "PodDisruptionBudget";
  options.log_key = "poddisruptionbudget";
  return options;
}

}  // namespace

DisruptionBudgets::DisruptionBudgets(runtime::InformerServices services, Caches& caches)
    : services_(services),
      caches_(caches),
      budgets_(services, {}),
      loop_(services.context(), *this, loop_options()),
      tasks_(services.executor) {
  budgets_.on_change([this](const BudgetPtr& before, const BudgetPtr& now) {
    loop_.queue().add((now ? now : before)->metadata.key());
  });
  caches_.pods.on_change([this](const PodPtr& before, const PodPtr& now) {
    const std::string& ns = (now ? now : before)->metadata.ns;
    for (const BudgetPtr& budget : budgets_.all())
      if (budget->metadata.ns == ns) loop_.queue().add(budget->metadata.key());
  });
}

void DisruptionBudgets::start() {
  budgets_.start();
  tasks_.spawn("start the controller of PodDisruptionBudgets", begin());
}

Async<> DisruptionBudgets::begin() {
  co_await caches_.wait_synced();
  co_await budgets_.wait_synced();
  loop_.start();
  co_return Result<>{};
}

Task<> DisruptionBudgets::stop() {
  co_await tasks_.stop();
  co_await loop_.stop();
  co_await budgets_.stop();
}

Async<runtime::Requeue> DisruptionBudgets::reconcile(kube::ObjectKey key) {
  const BudgetPtr budget = budgets_.find(key);
  if (!budget) co_return runtime::Requeue{};
  const Pods pods = pods_of(*budget);
  auto status = judge_budget(*budget, pods, expected(pods), services_.clock.wall());
  CO_CHECK(co_await runtime::write_status(services_.client, budgets_, budget, std::move(status)));
  co_return runtime::Requeue{};
}

Pods DisruptionBudgets::pods_of(const DisruptionBudget& budget) const {
  const auto selector = read_selector(budget.spec.selector);
  if (!selector) return {};
  Pods pods = caches_.pods.by_index(kByNamespace, budget.metadata.ns);
  std::erase_if(pods, [&](const PodPtr& pod) { return !selector->matches(pod->metadata.labels); });
  return pods;
}

// What the workloads of these pods want, each counted once; a pod without one wants itself.
std::int32_t DisruptionBudgets::expected(const Pods& pods) const {
  std::map<std::string, std::int32_t> wanted;
  for (const PodPtr& pod : pods) {
    if (ended(*pod)) continue;
    const kube::OwnerReference* const owner = pod->metadata.controller_owner();
    const kube::ObjectKey key{pod->metadata.ns, owner == nullptr ? "" : owner->name};
    const auto replicas = caches_.replica_sets.find(key);
    const auto stateful = caches_.stateful_sets.find(key);
    if (replicas && replicas->metadata.uid == owner->uid) {
      const kube::OwnerReference* const above = replicas->metadata.controller_owner();
      const auto deployment =
          above == nullptr ? nullptr : caches_.deployments.find({key.ns, above->name});
      // In a rollout its ReplicaSets want more than it does.
      if (deployment) wanted[above->uid] = deployment->spec.replicas;
      if (!deployment) wanted[owner->uid] = replicas->spec.replicas;
    } else if (stateful && stateful->metadata.uid == owner->uid) {
      wanted[owner->uid] = stateful->spec.replicas;
    } else {
      wanted[pod->metadata.uid] = 1;
    }
  }
  std::int32_t sum = 0;
  for (const auto& [uid, count] : wanted) sum += count;
  return sum;
}

}  // namespace dynamod::controllers::builtin
