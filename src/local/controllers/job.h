// batch/v1 Job, and what it does next. Pure. A pod that has ended is counted while it exists:
// nothing but the Job itself deletes it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "local/controllers/pod.h"
#include "local/controllers/workloads.h"

namespace dynamod::controllers::builtin {

struct JobSpec {
  std::int32_t parallelism = 1;
  std::optional<std::int32_t> completions = {};  // nothing: one success ends it
  std::int32_t backoff_limit = 6;
  std::optional<std::int64_t> active_deadline_seconds = {};
  std::optional<std::int32_t> ttl_seconds_after_finished = {};
  std::string completion_mode = {};  // "NonIndexed" or "Indexed"
  bool suspend = false;
  json::value selector = {};
  json::value pod_template = {};

  static constexpr void fields(auto&& field) {
    field("parallelism", &JobSpec::parallelism);
    field("completions", &JobSpec::completions);
    field("backoffLimit", &JobSpec::backoff_limit);
    field("activeDeadlineSeconds", &JobSpec::active_deadline_seconds);
    field("ttlSecondsAfterFinished", &JobSpec::ttl_seconds_after_finished);
    field("completionMode", &JobSpec::completion_mode);
    field("suspend", &JobSpec::suspend);
    field("selector", &JobSpec::selector);
    field("template", &JobSpec::pod_template);
  }
};

struct JobStatus {
  std::optional<WallTime> start_time = {};
  std::optional<WallTime> completion_time = {};
  std::int32_t active = 0;
  std::optional<std::int32_t> ready = {};
  std::optional<std::int32_t> terminating = {};
  std::int32_t succeeded = 0;
  std::int32_t failed = 0;
  std::string completed_indexes = {};  // "0-3,5"
  WorkloadConditions conditions = {};

  static constexpr void fields(auto&& field) {
    field("startTime", &JobStatus::start_time);
    field("completionTime", &JobStatus::completion_time);
    field("active", &JobStatus::active);
    field("ready", &JobStatus::ready);
    field("terminating", &JobStatus::terminating);
    field("succeeded", &JobStatus::succeeded);
    field("failed", &JobStatus::failed);
    field("completedIndexes", &JobStatus::completed_indexes);
    field("conditions", &JobStatus::conditions);
  }

  friend bool operator==(const JobStatus&, const JobStatus&) = default;
};

struct Job {
  static constexpr kube::ResourceType kType{"batch", "v1", "jobs", "Job"};

  kube::ObjectMeta metadata = {};
  JobSpec spec = {};
  JobStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Job::metadata);
    field("spec", &Job::spec);
    field("status", &Job::status);
  }
};

struct JobPlan {
  struct Event {
    bool warning = false;
    std::string reason = {};
    std::string note = {};
  };

  std::vector<json::value> create = {};
  Pods remove = {};
  bool remove_job = false;  // its time to live has passed
  JobStatus status = {};
  std::optional<Event> event = {};
  std::optional<Duration> look_again = {};
};

// `pods` are all it owns and that exist.
[[nodiscard]] JobPlan plan_job(const Job& job, const Pods& pods, WallTime now);

[[nodiscard]] bool is_finished(const JobStatus& status);

}  // namespace dynamod::controllers::builtin
