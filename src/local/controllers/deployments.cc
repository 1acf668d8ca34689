// One look at a Deployment: the new ReplicaSet first, then the sizes, then what can go, then
// status.
#include "local/controllers/deployments.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "kube/wire/merge_difference.h"
#include "local/controllers/owned.h"

namespace dynamod::controllers::builtin {

using runtime::EventType;

Async<runtime::Requeue> Deployments::reconcile(kube::ObjectKey key) {
  const DeploymentPtr deployment = caches_.deployments.find(key);
  if (!deployment || caches_.is_ending(key.ns)) co_return runtime::Requeue{};
  CO_CHECK(co_await settle_ownership(deployment));
  const RolloutWorld world = observe(deployment);
  const RolloutPlan plan = plan_rollout(world, clock_.wall());

  if (plan.create) CO_CHECK(co_await create_set(deployment, *plan.create));
  for (const RolloutPlan::Change& change : plan.changes)
    CO_CHECK(co_await patch_set(change.set, change.patch));
  const kube::ObjectReference about = kube::reference_to(Deployment::kType, deployment->metadata);
  for (const std::string& event : plan.events)
    events_.record(about, EventType::kNormal, "ScalingReplicaSet", event);
  for (const ReplicaSetPtr& set : plan.remove) {
    const client::RemoveOptions options{
        .uid = set->metadata.uid, .resource_version = "", .propagation = "Background"};
    const auto removed = co_await client_.remove(ReplicaSet::kType, set->metadata.key(), options);
    if (!removed && removed.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(removed.error());
  }
  CO_CHECK(co_await write_status(deployment, &plan));
  co_return runtime::Requeue{plan.look_again};
}

Async<> Deployments::settle_ownership(DeploymentPtr deployment) {
  CO_TRY(const kube::LabelSelector selector, read_selector(deployment->spec.selector));
  const Owner owner{Deployment::kType, deployment->metadata, selector};
  const Claims<ReplicaSet> claims =
      claim(owner, candidates(caches_.replica_sets, deployment->metadata));
  for (const ReplicaSetPtr& orphan : claims.orphans) {
    json::value patch = adoption_patch(owner, orphan->metadata);
    CO_CHECK(co_await patch_set(orphan, std::move(patch)));
  }
  for (const ReplicaSetPtr& runaway : claims.runaways) {
    json::value patch = release_patch(deployment->metadata.uid, runaway->metadata);
    CO_CHECK(co_await patch_set(runaway, std::move(patch)));
  }
  co_return Result<>{};
}

RolloutWorld Deployments::observe(DeploymentPtr deployment) const {
  RolloutWorld world{.deployment = std::move(deployment)};
  world.sets = caches_.replica_sets.by_index(kByHolder, world.deployment->metadata.uid);
  for (const ReplicaSetPtr& set : world.sets) {
    const Pods pods = caches_.pods.by_index(kByHolder, set->metadata.uid);
    const bool running = std::ranges::any_of(pods, [](const PodPtr& pod) { return !ended(*pod); });
    if (running) world.running.insert(set->metadata.uid);
  }
  return world;
}

Async<> Deployments::create_set(DeploymentPtr deployment, json::value set) {
  const std::string name = string_at(set, "metadata.name");
  const auto made = co_await client_.create(ReplicaSet::kType, set);
  if (made) {
    caches_.replica_sets.note_write(*made);
    co_return Result<>{};
  }
  if (made.error().kind == Error::Kind::kAlreadyExists)
    co_return co_await resolve_clash(std::move(deployment), std::move(set));
  const std::string note =
      fmt::format("Failed to create new replica set \"{}\": {}", name, made.error().message);
  events_.record(kube::reference_to(Deployment::kType, deployment->metadata), EventType::kWarning,
                 "ReplicaSetCreateError", note);
  RolloutPlan failed{.status = deployment->status};
  const WallTime now = clock_.wall();
  set_condition(failed.status.conditions, {.type = "Progressing",
                                           .status = kube::ConditionStatus::kFalse,
                                           .last_update_time = now,
                                           .last_transition_time = now,
                                           .reason = "ReplicaSetCreateError",
                                           .message = note});
  CO_CHECK(co_await write_status(std::move(deployment), &failed));
  co_return std::unexpected(made.error());
}

// The name is taken: by our own set, which the cache has not seen yet, or by another template with
// the same hash. Then the next hash is another one.
Async<> Deployments::resolve_clash(DeploymentPtr deployment, json::value wanted) {
  const kube::ObjectKey key{deployment->metadata.ns, string_at(wanted, "metadata.name")};
  CO_TRY(const json::value document, co_await client_.get(ReplicaSet::kType, key));
  std::vector<kube::Problem> ignored;
  const auto existing = kube::from_json<ReplicaSet>(document, ignored);
  const kube::OwnerReference* const holder = existing.metadata.controller_owner();
  if (holder != nullptr && holder->uid == deployment->metadata.uid &&
      same_template(existing.spec.pod_template, deployment->spec.pod_template)) {
    caches_.replica_sets.note_write(document);
    co_return Result<>{};
  }
  RolloutPlan clashed{.status = deployment->status};
  clashed.status.collision_count = deployment->status.collision_count.value_or(0) + 1;
  CO_CHECK(co_await write_status(std::move(deployment), &clashed));
  co_return fail(Error::Kind::kConflict, "create replicasets.apps " + key.text() +
                                             ": the name belongs to another template");
}

Async<> Deployments::patch_set(ReplicaSetPtr set, json::value patch) {
  const client::PatchOptions options{
      .subresource = "", .resource_version = "", .uid = set->metadata.uid};
  CO_TRY(const json::value patched,
         co_await client_.merge_patch(ReplicaSet::kType, set->metadata.key(), std::move(patch),
                                      options));
  caches_.replica_sets.note_write(patched);
  co_return Result<>{};
}

// The revision goes with the status: Kubernetes takes annotations there.
Async<> Deployments::write_status(DeploymentPtr deployment, const RolloutPlan* plan) {
  json::value patch = kube::status_patch(deployment->status, plan->status);
  const bool new_revision = !plan->revision.empty() && !deployment->metadata.deleting() &&
                            deployment->metadata.annotation(kRevision) != plan->revision;
  if (plan->status == deployment->status && !new_revision) co_return Result<>{};
  if (new_revision)
    patch.as_object()["metadata"] = {{"annotations", {{kRevision, plan->revision}}}};
  const client::PatchOptions options{
      .subresource = "status", .resource_version = "", .uid = deployment->metadata.uid};
  const auto written = co_await client_.merge_patch(Deployment::kType, deployment->metadata.key(),
                                                    std::move(patch), options);
  if (!written && written.error().kind == Error::Kind::kNotFound) co_return Result<>{};
  if (!written) co_return std::unexpected(written.error());
  caches_.deployments.note_write(*written);
  co_return Result<>{};
}

}  // namespace dynamod::controllers::builtin
