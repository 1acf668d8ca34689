// One look at a ReplicaSet.
#include "local/controllers/replica_sets.h"

#include <algorithm>
#include <utility>

#include "kube/runtime/status_write.h"

namespace dynamod::controllers::builtin {

Async<runtime::Requeue> ReplicaSets::reconcile(kube::ObjectKey key) {
  SetPtr set = caches_.replica_sets.find(key);
  if (!set || caches_.is_ending(key.ns)) co_return runtime::Requeue{};
  CO_CHECK(co_await pods_.settle_ownership(ReplicaSet::kType, set->metadata, set->spec.selector));
  Result<> managed;
  if (!set->metadata.deleting()) managed = co_await manage(set);

  set = caches_.replica_sets.find(key);
  if (!set) co_return runtime::Requeue{};
  const WallTime now = clock_.wall();
  ReplicaCounts counts{.active = present(*set), .terminating = terminating(*set)};
  if (!managed) counts.failure = managed.error().message;
  ReplicaSetStatus status = report_replicas(*set, counts, now);
  CO_TRY(const runtime::StatusWrite written,
         co_await runtime::write_status(client_, caches_.replica_sets, set, std::move(status)));
  if (written == runtime::StatusWrite::kGone) co_return runtime::Requeue{};
  if (!managed) co_return std::unexpected(managed.error());
  co_return runtime::Requeue{until_available(counts.active, set->spec.min_ready_seconds, now)};
}

Async<> ReplicaSets::manage(SetPtr set) {
  const ReplicaPlan plan = plan_replicas(*set, present(*set), siblings(*set), clock_.wall());
  const kube::ObjectReference about = kube::reference_to(ReplicaSet::kType, set->metadata);
  if (plan.create > 0) {
    const json::value pod =
        pod_of_template(set->spec.pod_template, ReplicaSet::kType, set->metadata);
    std::vector<json::value> pods(plan.create, pod);
    CO_CHECK(co_await pods_.create(std::move(pods), about));
  }
  if (!plan.remove.empty()) CO_CHECK(co_await pods_.remove(plan.remove, about));
  co_return Result<>{};
}

Pods ReplicaSets::present(const ReplicaSet& set) const {
  Pods pods = caches_.pods.by_index(kByHolder, set.metadata.uid);
  std::erase_if(pods, [&](const PodPtr& pod) { return !pods_.is_present(*pod); });
  return pods;
}

std::size_t ReplicaSets::terminating(const ReplicaSet& set) const {
  const Pods pods = caches_.pods.by_index(kByHolder, set.metadata.uid);
  return static_cast<std::size_t>(std::ranges::count_if(
      pods, [&](const PodPtr& pod) { return !ended(*pod) && !pods_.is_present(*pod); }));
}

Pods ReplicaSets::siblings(const ReplicaSet& set) const {
  if (set.metadata.controller_owner() == nullptr) return present(set);
  Pods all;
  for (const SetPtr& other : caches_.replica_sets.by_index(kByHolder, holder_key(set.metadata)))
    std::ranges::copy(present(*other), std::back_inserter(all));
  return all;
}

}  // namespace dynamod::controllers::builtin
