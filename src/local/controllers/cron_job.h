// batch/v1 CronJob, and what it does next. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kube/event.h"
#include "local/controllers/job.h"

namespace dynamod::controllers::builtin {

struct CronJobSpec {
  std::string schedule = {};
  std::string time_zone = {};
  std::string concurrency_policy = {};  // "Allow", "Forbid", "Replace"
  std::optional<std::int64_t> starting_deadline_seconds = {};
  std::int32_t successful_jobs_history_limit = 3;
  std::int32_t failed_jobs_history_limit = 1;
  bool suspend = false;
  json::value job_template = {};

  static constexpr void fields(auto&& field) {
    field("schedule", &CronJobSpec::schedule);
    field("timeZone", &CronJobSpec::time_zone);
    field("concurrencyPolicy", &CronJobSpec::concurrency_policy);
    field("startingDeadlineSeconds", &CronJobSpec::starting_deadline_seconds);
    field("successfulJobsHistoryLimit", &CronJobSpec::successful_jobs_history_limit);
    field("failedJobsHistoryLimit", &CronJobSpec::failed_jobs_history_limit);
    field("suspend", &CronJobSpec::suspend);
    field("jobTemplate", &CronJobSpec::job_template);
  }
};

struct CronJobStatus {
  std::vector<kube::ObjectReference> active = {};
  std::optional<WallTime> last_schedule_time = {};
  std::optional<WallTime> last_successful_time = {};

  static constexpr void fields(auto&& field) {
    field("active", &CronJobStatus::active);
    field("lastScheduleTime", &CronJobStatus::last_schedule_time);
    field("lastSuccessfulTime", &CronJobStatus::last_successful_time);
  }

  friend bool operator==(const CronJobStatus&, const CronJobStatus&) = default;
};

struct CronJob {
  static constexpr kube::ResourceType kType{"batch", "v1", "cronjobs", "CronJob"};

  kube::ObjectMeta metadata = {};
  CronJobSpec spec = {};
  CronJobStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &CronJob::metadata);
    field("spec", &CronJob::spec);
    field("status", &CronJob::status);
  }
};

using JobPtr = std::shared_ptr<const Job>;

struct CronPlan {
  std::optional<json::value> create = {};  // a Job that is due
  std::vector<JobPtr> remove = {};         // replaced, or older than the history goes back
  CronJobStatus status = {};
  std::vector<JobPlan::Event> events = {};
  std::optional<Duration> look_again = {};
};

// `jobs` are all that it owns. Of several times that were missed only the last is made up for.
[[nodiscard]] CronPlan plan_cron_job(const CronJob& cron, const std::vector<JobPtr>& jobs,
                                     WallTime now);

}  // namespace dynamod::controllers::builtin
