// One look at a CronJob.
#include "local/controllers/cron_jobs.h"

#include <utility>

#include "kube/runtime/status_write.h"

namespace dynamod::controllers::builtin {

namespace {

constexpr Duration kLastEvents = std::chrono::milliseconds(200);

runtime::EventRecorderOptions event_options(std::string instance) {
  runtime::EventRecorderOptions options;
  options.controller = "cronjob-controller";
  options.instance = std::move(instance);
  options.form = runtime::EventForm::kCore;
  return options;
}

runtime::ControllerOptions loop_options() {
  runtime::ControllerOptions options;
  options.resource_type = "CronJob";
  options.log_key = "cronjob";
  return options;
}

}  // namespace

CronJobs::CronJobs(runtime::InformerServices services, Caches& caches, std::string instance)
    : services_(services),
      caches_(caches),
      cron_jobs_(services, {}),
      events_({services.context(), services.client}, event_options(std::move(instance))),
      loop_(services.context(), *this, loop_options()),
      tasks_(services.executor) {
  cron_jobs_.on_change([this](const CronJobPtr& before, const CronJobPtr& now) {
    loop_.queue().add((now ? now : before)->metadata.key());
  });
  caches_.jobs.on_change([this](const JobPtr& before, const JobPtr& now) {
    const kube::ObjectMeta& job = (now ? now : before)->metadata;
    const kube::OwnerReference* const owner = job.controller_owner();
    if (owner != nullptr && owner->kind == CronJob::kType.kind)
      loop_.queue().add({job.ns, owner->name});
  });
}

void CronJobs::start() {
  events_.start();
  cron_jobs_.start();
  tasks_.spawn("start the controller of CronJobs", begin());
}

Async<> CronJobs::begin() {
  co_await caches_.wait_synced();
  co_await cron_jobs_.wait_synced();
  loop_.start();
  co_return Result<>{};
}

Task<> CronJobs::stop() {
  co_await tasks_.stop();
  co_await loop_.stop();
  co_await events_.drain(kLastEvents);
  co_await events_.stop();
  co_await cron_jobs_.stop();
}

Async<runtime::Requeue> CronJobs::reconcile(kube::ObjectKey key) {
  const CronJobPtr cron = cron_jobs_.find(key);
  if (!cron || caches_.is_ending(key.ns)) co_return runtime::Requeue{};
  std::vector<JobPtr> jobs;
  for (const JobPtr& job : caches_.jobs.all()) {
    const kube::OwnerReference* const owner = job->metadata.controller_owner();
    if (owner != nullptr && owner->uid == cron->metadata.uid) jobs.push_back(job);
  }
  CronPlan plan = plan_cron_job(*cron, jobs, services_.clock.wall());
  const kube::ObjectReference about = kube::reference_to(CronJob::kType, cron->metadata);
  for (const JobPlan::Event& event : plan.events) tell(about, event);
  for (const JobPtr& job : plan.remove) CO_CHECK(co_await remove_job(job, about));
  if (plan.create) CO_CHECK(co_await create_job(*std::move(plan.create), about));
  CO_CHECK(
      co_await runtime::write_status(services_.client, cron_jobs_, cron, std::move(plan.status)));
  co_return runtime::Requeue{plan.look_again};
}

Async<> CronJobs::create_job(json::value job, kube::ObjectReference about) {
  const std::string name = string_at(job, "metadata.name");
  const auto made = co_await services_.client.create(Job::kType, std::move(job));
  if (made) {
    caches_.jobs.note_write(*made);
    tell(about, {false, "SuccessfulCreate", "Created job " + name});
    co_return Result<>{};
  }
  if (made.error().kind == Error::Kind::kAlreadyExists) co_return Result<>{};
  tell(about, {true, "FailedCreate", "Error creating job: " + made.error().message});
  co_return std::unexpected(made.error());
}

Async<> CronJobs::remove_job(JobPtr job, kube::ObjectReference about) {
  const client::RemoveOptions options{
      .uid = job->metadata.uid, .resource_version = "", .propagation = "Background"};
  const auto removed = co_await services_.client.remove(Job::kType, job->metadata.key(), options);
  if (!removed && removed.error().kind == Error::Kind::kNotFound) co_return Result<>{};
  CO_CHECK(removed);
  tell(about, {false, "SuccessfulDelete", "Deleted job " + job->metadata.name});
  co_return Result<>{};
}

void CronJobs::tell(const kube::ObjectReference& about, const JobPlan::Event& event) {
  events_.record(about, event.warning ? runtime::EventType::kWarning : runtime::EventType::kNormal,
                 event.reason, event.note);
}

}  // namespace dynamod::controllers::builtin
