// Talks to the supervisors through their sockets, so no process ID is ever guessed.
#include "local/node/leftover_pods.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/task_group.h"
#include "base/with_timeout.h"

namespace dynamod::node {

namespace {

constexpr int kPodRecordFormat = 1;
constexpr std::int64_t kUsualGraceSeconds = 30;
constexpr std::int64_t kGraceSecondsMax = 600;
constexpr Duration kSupervisorExitLimit = std::chrono::seconds(60);  // a GPU is released slowly

LeftoverPod read_pod_record(const Files& files, const std::string& folder, const std::string& uid) {
  const auto document = decode_json(files.read(folder + kPodRecord).value_or(""));
  const json::object record =
      document && document->is_object() ? document->get_object() : json::object{{"name", uid}};
  const std::int64_t seconds = integer_in(record, "graceSeconds", kUsualGraceSeconds);
  return {.name = std::string(text_in(record, "name")),
          .grace = std::chrono::seconds(std::clamp<std::int64_t>(seconds, 0, kGraceSecondsMax))};
}

Async<> terminate_containers(LeftoverPod pod) {
  for (const shim::RunStatus& run : pod.runs) {
    if (run.running) CO_CHECK(co_await pod.supervisor->signal(run.id, SIGTERM));
  }
  while (std::ranges::any_of(pod.runs, &shim::RunStatus::running)) {
    CO_TRY(pod.runs, co_await pod.supervisor->next_runs());
  }
  co_return Result<>();
}

// The watch breaks when the process exits, whether or not the request was answered.
Async<> end_supervisor(std::shared_ptr<PodSupervisor> supervisor) {
  (void)co_await supervisor->end();
  for (;;) {
    const auto runs = co_await supervisor->next_runs();
    if (!runs) co_return Result<>();
  }
}

Async<> stop_leftover(Clock* clock, LeftoverPod pod, std::vector<std::string>* stuck) {
  (void)co_await with_timeout(*clock, pod.grace, "terminate", terminate_containers(pod));
  const Result<> ended =
      co_await with_timeout(*clock, kSupervisorExitLimit, "end", end_supervisor(pod.supervisor));
  if (!ended) stuck->push_back(pod.name);
  co_return Result<>();
}

}  // namespace

Result<> write_pod_record(Folders& folders, const std::string& pod_folder,
                          const kube::ObjectMeta& pod, Duration grace) {
  json::object labels;
  for (const auto& [name, value] : pod.labels) labels[name] = value;
  const json::object record{
      {"format", kPodRecordFormat},
      {"name", pod.key().text()},
      {"labels", labels},
      {"graceSeconds", std::chrono::duration_cast<std::chrono::seconds>(grace).count()}};
  return folders.fill(pod_folder + kPodRecord, encode_json(record));
}

Async<std::vector<LeftoverPod>> find_leftover_pods(LeftoverServices services,
                                                   std::string node_folder) {
  std::vector<LeftoverPod> pods;
  const auto uids = services.folders.list(node_folder + "/pods");
  if (!uids && uids.error().kind == Error::Kind::kNotFound) co_return pods;
  if (!uids) co_return std::unexpected(uids.error());
  for (const std::string& uid : *uids) {
    const std::string folder = fmt::format("{}/pods/{}", node_folder, uid);
    const auto supervisor = co_await services.runtime.find(folder);
    if (!supervisor) continue;
    LeftoverPod pod = read_pod_record(services.files, folder, uid);
    pod.supervisor = *supervisor;
    const auto runs = co_await with_timeout(services.clock, kSupervisorAnswerLimit, pod.name,
                                            pod.supervisor->next_runs());
    if (!runs && runs.error().kind != Error::Kind::kTimeout) continue;  // it has just exited
    if (runs) pod.runs = *runs;
    pods.push_back(std::move(pod));
  }
  std::ranges::sort(pods, {}, &LeftoverPod::name);
  co_return pods;
}

Async<> stop_leftover_pods(LeftoverServices services, std::vector<LeftoverPod> pods) {
  std::vector<std::string> stuck;
  TaskGroup stops(services.executor);
  for (LeftoverPod& pod : pods)
    stops.spawn("stop a pod", stop_leftover(&services.clock, std::move(pod), &stuck));
  co_await stops.wait_idle();
  co_await stops.stop();
  if (stuck.empty()) co_return Result<>();
  co_return fail(Error::Kind::kTimeout,
                 fmt::format("the supervisors of these pods do not exit: {}. `pgrep -af pod-shim` "
                             "lists supervisors, and `kill -9` of one also ends its pod",
                             fmt::join(stuck, ", ")));
}

}  // namespace dynamod::node
