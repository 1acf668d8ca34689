// The debt of one pod, from its condition to the worker's queue and back.
#include "controllers/model/debts.h"

#include <algorithm>
#include <utility>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/state/debt_record.h"

namespace dynamod::controllers::model {

DebtPlan plan_debts(const std::vector<std::string>& owed, const EndpointView& view,
                    const WantedDebts& wanted, SteadyTime now) {
  DebtPlan plan;
  for (const std::string& name : owed) {
    const AdapterView& adapter = view.adapter(name);
    if (const auto live = wanted.find(name); live != wanted.end()) {
      const bool is_ours = adapter.listed && adapter.source == live->second;
      if (!is_ours || adapter.running) plan.unpaid.push_back(name);
      continue;
    }
    if (surely_absent(*view.worker, adapter)) continue;
    CopyPlan copy{*view.worker, name, adapter, CopyState::kUnexamined, Desired::kNothing};
    pace_unload(copy, now);
    plan.unpaid.push_back(name);
    if (copy.due() == Step::kUnload) plan.unload.push_back(name);
    wake_at(plan.recheck_at, copy.recheck_at);
  }
  return plan;
}

// Nothing when no live model wants it; "" while none of those that do has taken the name.
std::optional<std::string> DebtReconciler::wanted_source(const kube::Pod& pod,
                                                         const std::string& name) const {
  const std::string slug = slug_key(base_key(pod.metadata), name);
  std::optional<std::string> source;
  for (const auto& model : services_.caches.models.by_index(kBySlug, slug)) {
    if (model->metadata.deleting() || model->spec.model_name != name) continue;
    if (is_placed(*model) && !services_.placer.is_assigned(*model, pod.metadata.uid)) continue;
    const auto applied = applied_of(*model);
    const bool is_owner = applied && applied->holds(name);
    if (is_owner) return applied->source;
    source = "";
  }
  return source;
}

Async<runtime::Requeue> DebtReconciler::reconcile(kube::ObjectKey key) {
  const auto pod = services_.caches.pods.find(key);
  if (!pod) co_return runtime::Requeue{};
  const std::vector<std::string> owed = debts_of(*pod);
  if (owed.empty()) co_return runtime::Requeue{};

  auto worker = std::make_shared<WorkerView>(describe_worker(*pod, services_.worker_port));
  static_cast<WorkerContact&>(*worker) = services_.pool.contact_of(worker->pod_uid);
  EndpointView view;
  view.worker = worker;
  services_.pool.show(view, owed);
  WantedDebts wanted;
  for (const std::string& name : owed) {
    view.adapters[name].load.assume_sent();  // what is owed may be a load that was not seen to end
    if (auto source = wanted_source(*pod, name)) wanted.emplace(name, *std::move(source));
  }
  const SteadyTime now = services_.clock.now();
  const DebtPlan plan = plan_debts(owed, view, wanted, now);
  for (const std::string& name : plan.unload) {
    services_.pool.submit({worker->pod_uid, Operation::Kind::kUnload, name, "", "",
                           "pending unload of pod " + key.text()});
  }
  if (plan.unpaid != owed) {
    json::value patch = debt_patch(*pod, plan.unpaid, services_.clock.wall());
    const client::ApplyOptions options{.subresource = "status"};
    CO_CHECK(co_await services_.client.apply(kube::Pod::kType, std::move(patch), options));
    services_.log.info("Unloaded adapters that a deleted model had left behind",
                       {{"pod", key.text()}, {"left", std::to_string(plan.unpaid.size())}});
  }
  if (!plan.recheck_at) co_return runtime::Requeue{};
  co_return runtime::Requeue{*plan.recheck_at - now};
}

}  // namespace dynamod::controllers::model
