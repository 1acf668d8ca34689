// One look at a DaemonSet.
#include "local/controllers/daemon_sets.h"

#include <utility>

#include "kube/runtime/status_write.h"

namespace dynamod::controllers::builtin {

Async<runtime::Requeue> DaemonSets::reconcile(kube::ObjectKey key) {
  const auto set = caches_.daemon_sets.find(key);
  if (!set || caches_.is_ending(key.ns)) co_return runtime::Requeue{};
  CO_CHECK(co_await pods_.settle_ownership(DaemonSet::kType, set->metadata, set->spec.selector));
  const Pods pods = caches_.pods.by_index(kByHolder, set->metadata.uid);
  const RevisionWorld history{.owner = set->metadata,
                              .pod_template = set->spec.pod_template,
                              .known = caches_.revisions.by_index(kByHolder, set->metadata.uid),
                              .live = live_revisions(pods),
                              .limit = set->spec.revision_history_limit};
  const RevisionPlan revision = plan_revisions(history);
  const DaemonPlan plan =
      plan_daemon_set(*set, pods, caches_.nodes.all(), revision.name, clock_.wall());
  if (!set->metadata.deleting()) {
    const RevisionWriter writer{client_, caches_.revisions};
    CO_CHECK(co_await write_revisions(writer, revision,
                                      revision_of(DaemonSet::kType, history, revision)));
    const kube::ObjectReference about = kube::reference_to(DaemonSet::kType, set->metadata);
    CO_CHECK(co_await pods_.remove(plan.remove, about));
    CO_CHECK(co_await pods_.create(plan.create, about));
  }
  CO_CHECK(co_await runtime::write_status(client_, caches_.daemon_sets, set, plan.status));
  co_return runtime::Requeue{plan.look_again};
}

}  // namespace dynamod::controllers::builtin
