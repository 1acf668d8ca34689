// The controller of CronJobs: carries out the plans of cron_job.h. It has its own copy of them:
// nobody else looks at them.
#pragma once

#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"
#include "local/controllers/caches.h"
#include "local/controllers/cron_job.h"

namespace dynamod::controllers::builtin {

class CronJobs final : public runtime::Reconciler {
 public:
  // `caches` outlive it, and start after it was made. `instance` as in events.
  CronJobs(runtime::InformerServices services, Caches& caches, std::string instance);

  void start();
  Task<> stop();

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  using CronJobPtr = std::shared_ptr<const CronJob>;

  Async<> begin();
  Async<> create_job(json::value job, kube::ObjectReference about);
  Async<> remove_job(JobPtr job, kube::ObjectReference about);
  void tell(const kube::ObjectReference& about, const JobPlan::Event& event);

  runtime::InformerServices services_;
  Caches& caches_;
  runtime::Informer<CronJob> cron_jobs_;
  runtime::EventRecorder events_;
  runtime::Controller loop_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::builtin
