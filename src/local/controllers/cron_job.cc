// One look: what has ended, what is due, what is too old.
#include "local/controllers/cron_job.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "kube/encode.h"
#include "local/controllers/cron_schedule.h"
#include "local/controllers/owned.h"

namespace dynamod::controllers::builtin {

namespace {

constexpr const char* kScheduledAt = "batch.kubernetes.io/cronjob-scheduled-timestamp";
// How far to look back for the last time that was due: a few steps in each, however long the
// machine was off.
constexpr Duration kLooks[] = {std::chrono::minutes(1), std::chrono::hours(1),
                               std::chrono::hours(24), std::chrono::hours(24 * 31),
                               std::chrono::hours(24 * 366 * 5)};

const WorkloadCondition* outcome_of(const Job& job) {
  for (const char* const type : {"Complete", "Failed"}) {
    const WorkloadCondition* const found = find_condition(job.status.conditions, type);
    if (found != nullptr && found->status == kube::ConditionStatus::kTrue) return found;
  }
  return nullptr;
}

class Planner {
 public:
  Planner(const CronJob& cron, const std::vector<JobPtr>& jobs, WallTime now)
      : cron_(cron), jobs_(jobs), now_(now) {}

  CronPlan run() {
    plan_.status = cron_.status;
    plan_.status.active.clear();
    for (const JobPtr& job : jobs_) look_at(*job);
    forget_old("Complete", cron_.spec.successful_jobs_history_limit);
    forget_old("Failed", cron_.spec.failed_jobs_history_limit);
    if (!cron_.spec.suspend && !cron_.metadata.deleting()) schedule();
    return std::move(plan_);
  }

 private:
  void tell(bool warning, std::string reason, std::string note) {
    plan_.events.push_back({warning, std::move(reason), std::move(note)});
  }

  void look_at(const Job& job) {
    const WorkloadCondition* const outcome = outcome_of(job);
    if (outcome == nullptr) {
      plan_.status.active.push_back(kube::reference_to(Job::kType, job.metadata));
      plan_.status.active.back().resource_version.clear();  // it would never rest
      return;
    }
    if (outcome->type == "Complete" && job.status.completion_time)
      plan_.status.last_successful_time = std::max(
          plan_.status.last_successful_time.value_or(WallTime()), *job.status.completion_time);
    const auto& before = cron_.status.active;
    const auto known = std::ranges::find(before, job.metadata.uid, &kube::ObjectReference::uid);
    if (known != before.end())
      tell(false, "SawCompletedJob",
           fmt::format("Saw completed job: {}, condition: {}", job.metadata.name, outcome->type));
  }

  void forget_old(std::string_view outcome, std::int32_t limit) {
    std::vector<JobPtr> ended;
    for (const JobPtr& job : jobs_) {
      const WorkloadCondition* const found = outcome_of(*job);
      if (found != nullptr && found->type == outcome && !job->metadata.deleting())
        ended.push_back(job);
    }
    std::ranges::sort(ended, std::greater(), [](const JobPtr& job) {
      return job->status.start_time.value_or(WallTime());
    });
    for (std::size_t i = std::size_t(std::max(limit, 0)); i < ended.size(); ++i)
      plan_.remove.push_back(ended[i]);
  }

  void schedule() {
    if (!cron_.spec.time_zone.empty() && !is_utc(cron_.spec.time_zone))
      return tell(true, "UnknownTimeZone",
                  fmt::format("on one machine times are UTC: remove timeZone {}, or write the "
                              "schedule in UTC with timeZone Etc/UTC",
                              cron_.spec.time_zone));
    const auto times = CronSchedule::parse(cron_.spec.schedule);
    if (!times) return tell(true, "UnparseableSchedule", times.error().message);
    const auto due = last_due(*times);
    if (due) begin(*due);
    const auto next = times->next(std::max(now_, due.value_or(now_)));
    if (!next)
      return tell(true, "InvalidSchedule",
                  fmt::format("invalid schedule: {}: that day never comes", cron_.spec.schedule));
    plan_.look_again = *next - now_;
  }

  static bool is_utc(std::string_view zone) {
    return zone == "UTC" || zone == "Etc/UTC" || zone == "GMT" || zone == "Etc/GMT";
  }

  std::optional<WallTime> last_due(const CronSchedule& times) {
    WallTime from = std::max(cron_.metadata.creation_timestamp.value_or(now_),
                             cron_.status.last_schedule_time.value_or(WallTime()));
    if (const auto deadline = cron_.spec.starting_deadline_seconds)
      from = std::max(from, now_ - Duration(std::chrono::seconds(*deadline)));
    std::optional<WallTime> due;
    for (const Duration look : kLooks) {
      auto next = times.next(std::max(from, now_ - look));
      for (; next && *next <= now_; next = times.next(*next)) due = next;
      if (due) break;
    }
    return due;
  }

  void begin(WallTime due) {
    const bool busy = !plan_.status.active.empty();
    if (busy && cron_.spec.concurrency_policy == "Forbid")
      return tell(false, "JobAlreadyActive",
                  "Not starting job because prior execution is running and concurrency policy is "
                  "Forbid");
    if (busy && cron_.spec.concurrency_policy == "Replace")
      for (const JobPtr& job : jobs_)
        if (outcome_of(*job) == nullptr) plan_.remove.push_back(job);
    plan_.create = new_job(due);
    plan_.status.last_schedule_time = due;
  }

  // Named after the minute, so that it is made once, whoever asks again.
  [[nodiscard]] json::value new_job(WallTime due) const {
    json::object job =
        cron_.spec.job_template.is_object() ? cron_.spec.job_template.get_object() : json::object();
    job["apiVersion"] = Job::kType.api_version();
    job["kind"] = Job::kType.kind;
    json::object& metadata = make_object(job, "metadata");
    const auto minute = std::chrono::floor<std::chrono::minutes>(due).time_since_epoch().count();
    metadata["name"] = fmt::format("{}-{}", cron_.metadata.name, minute);
    metadata["namespace"] = cron_.metadata.ns;
    make_object(metadata, "annotations")[kScheduledAt] = format_time(due);
    const kube::OwnerReference owner = controller_reference(CronJob::kType, cron_.metadata);
    metadata["ownerReferences"] = json::array{kube::to_json(owner)};
    return job;
  }

  const CronJob& cron_;
  const std::vector<JobPtr>& jobs_;
  WallTime now_;
  CronPlan plan_;
};

}  // namespace

CronPlan plan_cron_job(const CronJob& cron, const std::vector<JobPtr>& jobs, WallTime now) {
  return Planner(cron, jobs, now).run();
}

}  // namespace dynamod::controllers::builtin
