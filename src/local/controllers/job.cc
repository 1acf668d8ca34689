// Counting, then ending, creating or waiting.
#include "local/controllers/job.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "local/controllers/replica_plan.h"

namespace dynamod::controllers::builtin {

namespace {

using kube::ConditionStatus;

constexpr const char* kIndexName = "batch.kubernetes.io/job-completion-index";
constexpr Duration kBackoffBase = std::chrono::seconds(10);
constexpr Duration kBackoffMax = std::chrono::minutes(10);

std::int32_t restarts(const Pod& pod) {
  std::int32_t sum = 0;
  for (const auto& container : pod.status.container_statuses) sum += container.restart_count;
  return sum;
}

int index_of(const Pod& pod) {
  const std::string_view text = pod.metadata.annotation(kIndexName);
  int index = -1;
  std::from_chars(text.data(), text.data() + text.size(), index);
  return index;
}

// "0-3,5"
std::string ranges_text(const std::set<int>& indexes) {
  std::string text;
  for (auto first = indexes.begin(); first != indexes.end();) {
    auto last = first;
    for (auto next = std::next(last); next != indexes.end() && *next == *last + 1; ++next)
      last = next;
    text += fmt::format("{}{}", text.empty() ? "" : ",", *first);
    if (last != first) text += fmt::format("{}{}", *last == *first + 1 ? "," : "-", *last);
    first = std::next(last);
  }
  return text;
}

// The pod with this index: its name, its annotation, and the variable by which it knows it.
void give_index(json::value& pod, const std::string& job, int index) {
  json::object& metadata = make_object(pod.as_object(), "metadata");
  const std::string text = std::to_string(index);
  metadata["generateName"] = fmt::format("{}-{}-", job, index);
  make_object(metadata, "annotations")[kIndexName] = text;
  make_object(metadata, "labels")[kIndexName] = text;
  json::object& spec = make_object(pod.as_object(), "spec");
  for (const std::string_view list : {"containers", "initContainers"}) {
    if (!spec.contains(list)) continue;
    for (json::value& container : make_array(spec, list))
      make_array(container.as_object(), "env")
          .push_back(json::object{
              {"name", "JOB_COMPLETION_INDEX"},
              {"valueFrom",
               {{"fieldRef",
                 {{"apiVersion", "v1"},
                  {"fieldPath", fmt::format("metadata.annotations['{}']", kIndexName)}}}}}});
  }
}

class Planner {
 public:
  Planner(const Job& job, const Pods& pods, WallTime now)
      : job_(job), spec_(job.spec), now_(now), plan_{.status = job.status} {
    for (const PodPtr& pod : pods) {
      if (pod->status.phase == "Succeeded") {
        succeeded_.push_back(pod);
      } else if (pod->status.phase == "Failed") {
        failed_.push_back(pod);
      } else if (pod->metadata.deleting()) {
        ++terminating_;
      } else {
        active_.push_back(pod);
      }
    }
  }

  JobPlan plan() {
    if (is_finished(job_.status)) {
      expire();
      return std::move(plan_);
    }
    if (job_.metadata.deleting()) return std::move(plan_);
    count();
    if (spec_.suspend) {
      suspend();
      return std::move(plan_);
    }
    resume();
    if (is_done()) {
      finish("Complete", "SuccessCriteriaMet", "CompletionsReached",
             "Reached expected number of succeeded pods");
    } else if (failures() > spec_.backoff_limit) {
      finish("Failed", "FailureTarget", "BackoffLimitExceeded",
             "Job has reached the specified backoff limit");
    } else if (is_overdue()) {
      finish("Failed", "FailureTarget", "DeadlineExceeded",
             "Job was active longer than specified deadline");
    } else {
      resize();
    }
    return std::move(plan_);
  }

 private:
  [[nodiscard]] bool is_indexed() const { return spec_.completion_mode == "Indexed"; }

  [[nodiscard]] std::int32_t successes() const {
    if (!is_indexed()) return static_cast<std::int32_t>(succeeded_.size());
    return static_cast<std::int32_t>(indexes(succeeded_).size());
  }

  static std::set<int> indexes(const Pods& pods) {
    std::set<int> found;
    for (const PodPtr& pod : pods) found.insert(index_of(*pod));
    found.erase(-1);
    return found;
  }

  // Containers that are started again in place count too.
  [[nodiscard]] std::int32_t failures() const {
    auto count = static_cast<std::int32_t>(failed_.size());
    for (const PodPtr& pod : active_) count += restarts(*pod);
    return count;
  }

  void count() {
    JobStatus& status = plan_.status;
    status.active = static_cast<std::int32_t>(active_.size());
    status.ready = static_cast<std::int32_t>(
        std::ranges::count_if(active_, [](const PodPtr& pod) { return is_ready(*pod); }));
    status.terminating = terminating_;
    status.succeeded = successes();
    status.failed = static_cast<std::int32_t>(failed_.size());
    if (is_indexed()) status.completed_indexes = ranges_text(indexes(succeeded_));
  }

  void set(std::string type, ConditionStatus status, std::string reason, std::string message) {
    set_condition(plan_.status.conditions, {.type = std::move(type),
                                            .status = status,
                                            .last_transition_time = now_,
                                            .reason = std::move(reason),
                                            .message = std::move(message)});
  }

  void suspend() {
    plan_.remove = active_;
    plan_.status.start_time.reset();
    if (!is_suspended()) plan_.event = {false, "Suspended", "Job suspended"};
    set("Suspended", ConditionStatus::kTrue, "JobSuspended", "Job suspended");
  }

  void resume() {
    if (is_suspended()) {
      plan_.event = {false, "Resumed", "Job resumed"};
      set("Suspended", ConditionStatus::kFalse, "JobResumed", "Job resumed");
    }
    if (!plan_.status.start_time) plan_.status.start_time = now_;
  }

  [[nodiscard]] bool is_suspended() const {
    const WorkloadCondition* const known = find_condition(job_.status.conditions, "Suspended");
    return known != nullptr && known->status == ConditionStatus::kTrue;
  }

  // Without a number of completions, one success means that the work is done, and the rest ends.
  [[nodiscard]] bool is_done() const {
    if (spec_.completions) return successes() >= *spec_.completions;
    return successes() > 0 && active_.empty();
  }

  [[nodiscard]] bool is_overdue() {
    if (!spec_.active_deadline_seconds) return false;
    const WallTime end =
        *plan_.status.start_time + std::chrono::seconds(*spec_.active_deadline_seconds);
    if (now_ >= end) return true;
    plan_.look_again = end - now_;
    return false;
  }

  void finish(const char* type, const char* interim, const char* reason, const char* message) {
    plan_.remove = active_;
    plan_.status.active = 0;
    plan_.status.ready = 0;
    set(interim, ConditionStatus::kTrue, reason, message);
    set(type, ConditionStatus::kTrue, reason, message);
    const bool complete = std::string_view(type) == "Complete";
    if (complete) plan_.status.completion_time = now_;
    plan_.event = complete ? JobPlan::Event{false, "Completed", "Job completed"}
                           : JobPlan::Event{true, reason, message};
    if (spec_.ttl_seconds_after_finished)
      plan_.look_again = std::chrono::seconds(*spec_.ttl_seconds_after_finished);
  }

  void expire() {
    if (!spec_.ttl_seconds_after_finished || job_.metadata.deleting()) return;
    for (const char* const type : {"Complete", "Failed"}) {
      const WorkloadCondition* const end = find_condition(job_.status.conditions, type);
      if (end == nullptr || end->status != ConditionStatus::kTrue) continue;
      const WallTime when = end->last_transition_time.value_or(now_) +
                            std::chrono::seconds(*spec_.ttl_seconds_after_finished);
      plan_.remove_job = when <= now_;
      if (!plan_.remove_job) plan_.look_again = when - now_;
    }
  }

  void resize() {
    const auto active = static_cast<std::int32_t>(active_.size());
    std::int32_t wanted = spec_.parallelism;
    if (spec_.completions)
      wanted = std::min(wanted, *spec_.completions - successes());
    else if (successes() > 0)
      wanted = active;
    if (active > wanted) {
      plan_.remove = active_;
      rank_for_removal(plan_.remove, active_, now_);
      plan_.remove.resize(static_cast<std::size_t>(active - wanted));
      plan_.status.active = wanted;
      return;
    }
    if (active == wanted || wait_after_failure()) return;
    create(wanted - active);
    plan_.status.active = active + static_cast<std::int32_t>(plan_.create.size());
  }

  // 10 s after the first failure, then 20 s, 40 s, ...
  bool wait_after_failure() {
    if (failed_.empty()) return false;
    WallTime last{};
    for (const PodPtr& pod : failed_)
      if (const auto* const ready = find_condition(*pod, "Ready"))
        last = std::max(last, ready->last_transition_time.value_or(WallTime()));
    const auto doublings = std::min<std::size_t>(failed_.size() - 1, 6);
    const Duration pause = std::min(kBackoffBase * (1 << doublings), kBackoffMax);
    if (now_ >= last + pause) return false;
    const Duration left = last + pause - now_;
    plan_.look_again = std::min(plan_.look_again.value_or(left), left);
    return true;
  }

  void create(std::int32_t count) {
    const json::value pod = pod_of_template(spec_.pod_template, Job::kType, job_.metadata);
    if (!is_indexed()) {
      plan_.create.assign(static_cast<std::size_t>(count), pod);
      return;
    }
    std::set<int> taken = indexes(succeeded_);
    taken.merge(indexes(active_));
    for (int index = 0; count > 0 && index < spec_.completions.value_or(0); ++index) {
      if (taken.contains(index)) continue;
      give_index(plan_.create.emplace_back(pod), job_.metadata.name, index);
      --count;
    }
  }

  const Job& job_;
  const JobSpec& spec_;
  WallTime now_;
  Pods active_;
  Pods succeeded_;
  Pods failed_;
  std::int32_t terminating_ = 0;
  JobPlan plan_;
};

}  // namespace

bool is_finished(const JobStatus& status) {
  return std::ranges::any_of(status.conditions, [](const WorkloadCondition& condition) {
    return condition.status == ConditionStatus::kTrue &&
           (condition.type == "Complete" || condition.type == "Failed");
  });
}

JobPlan plan_job(const Job& job, const Pods& pods, WallTime now) {
  return Planner(job, pods, now).plan();
}

}  // namespace dynamod::controllers::builtin
