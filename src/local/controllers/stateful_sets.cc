// One look at a StatefulSet.
#include "local/controllers/stateful_sets.h"

#include <utility>

#include "kube/documents.h"
#include "kube/runtime/status_write.h"

namespace dynamod::controllers::builtin {

Async<runtime::Requeue> StatefulSets::reconcile(kube::ObjectKey key) {
  const SetPtr set = caches_.stateful_sets.find(key);
  if (!set || caches_.is_ending(key.ns)) co_return runtime::Requeue{};
  CO_CHECK(co_await pods_.settle_ownership(StatefulSet::kType, set->metadata, set->spec.selector));
  const Pods pods = caches_.pods.by_index(kByHolder, set->metadata.uid);
  const RevisionWorld history{.owner = set->metadata,
                              .pod_template = set->spec.pod_template,
                              .known = caches_.revisions.by_index(kByHolder, set->metadata.uid),
                              .live = live_revisions(pods),
                              .limit = set->spec.revision_history_limit};
  const RevisionPlan revision = plan_revisions(history);
  const StatefulPlan plan = plan_stateful_set(*set, pods, revision.name, clock_.wall());
  if (!set->metadata.deleting()) {
    const RevisionWriter writer{client_, caches_.revisions};
    CO_CHECK(co_await write_revisions(writer, revision,
                                      revision_of(StatefulSet::kType, history, revision)));
    CO_CHECK(co_await create_claims(plan.claims));
    const kube::ObjectReference about = kube::reference_to(StatefulSet::kType, set->metadata);
    CO_CHECK(co_await pods_.create(plan.create, about));
    CO_CHECK(co_await pods_.remove(plan.remove, about));
  }
  CO_CHECK(co_await runtime::write_status(client_, caches_.stateful_sets, set, plan.status));
  co_return runtime::Requeue{plan.look_again};
}

// Claims outlive their pods: most are there.
Async<> StatefulSets::create_claims(std::vector<json::value> claims) {
  for (const json::value& claim : claims) {
    const auto made = co_await client_.create(kube::kClaims, claim);
    if (!made && made.error().kind != Error::Kind::kAlreadyExists)
      co_return std::unexpected(made.error());
  }
  co_return Result<>{};
}

}  // namespace dynamod::controllers::builtin
