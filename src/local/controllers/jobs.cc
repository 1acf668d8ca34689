// One look at a Job.
#include "local/controllers/jobs.h"

#include <utility>

#include "kube/runtime/status_write.h"

namespace dynamod::controllers::builtin {

using runtime::EventType;

Async<runtime::Requeue> Jobs::reconcile(kube::ObjectKey key) {
  const JobPtr job = caches_.jobs.find(key);
  if (!job || caches_.is_ending(key.ns)) co_return runtime::Requeue{};
  Pods pods = caches_.pods.by_index(kByHolder, job->metadata.uid);
  std::erase_if(pods,
                [&](const PodPtr& pod) { return is_active(*pod) && !pods_.is_present(*pod); });
  const JobPlan plan = plan_job(*job, pods, clock_.wall());
  const kube::ObjectReference about = kube::reference_to(Job::kType, job->metadata);
  if (plan.remove_job) {
    const client::RemoveOptions options{
        .uid = job->metadata.uid, .resource_version = "", .propagation = "Foreground"};
    const auto removed = co_await client_.remove(Job::kType, key, options);
    if (!removed && removed.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(removed.error());
    co_return runtime::Requeue{};
  }
  CO_CHECK(co_await pods_.remove(plan.remove, about));
  CO_CHECK(co_await pods_.create(plan.create, about));
  CO_CHECK(co_await runtime::write_status(client_, caches_.jobs, job, plan.status));
  if (plan.event)
    events_.record(about, plan.event->warning ? EventType::kWarning : EventType::kNormal,
                   plan.event->reason, plan.event->note);
  co_return runtime::Requeue{plan.look_again};
}

}  // namespace dynamod::controllers::builtin
