// Each request costs the API server a connection, so the intervals grow with the number of pods.
#include "ui/view/poller.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/with_timeout.h"
#include "protocol/worker/lora_api.h"
#include "ui/view/model_health.h"

namespace dynamod::view {

namespace {

using namespace std::chrono_literals;

constexpr Duration kPollTick = 100ms;
constexpr std::size_t kStartsPerTickMax = 16;  // the first round over 200 workers takes 1.3 s
constexpr std::size_t kMetricsBytesMax = std::size_t{64} << 20;  // about 1 kB for each tenant
constexpr std::size_t kRunningMax = 512;  // reached only if that many pods hang
constexpr Duration kPollLimit = 5s;
constexpr Duration kPollInterval = 2s;
constexpr Duration kIntervalPerPod = 50ms;  // idle workers together get 20 requests a second
// A worker that loads is polled this often, to show its progress.
constexpr Duration kBusyInterval = 300ms;
constexpr Duration kBusyIntervalPerPod = 15ms;
constexpr Duration kForbiddenInterval = 30s;

Duration scaled(Duration least, Duration per_pod, std::size_t pods) {
  return std::max(least, per_pod * static_cast<std::int64_t>(pods));
}

Reading::State state_after(const Error& error) {
  using enum Error::Kind;
  if (error.kind == kForbidden) return Reading::State::kForbidden;
  const bool has_answered = error.kind == kBadRequest || error.kind == kTooLarge;
  return has_answered ? Reading::State::kRejected : Reading::State::kUnreachable;
}

}  // namespace

std::uint16_t metrics_port(const kube::Pod& pod) {
  constexpr std::uint16_t kDefaultPort = 8080;
  for (const kube::Container& container : pod.spec.containers) {
    const auto port = std::ranges::find(container.ports, "metrics", &kube::ContainerPort::name);
    if (port != container.ports.end()) return static_cast<std::uint16_t>(port->container_port);
  }
  return kDefaultPort;
}

Poller::Poller(Context context, PodTransports transports, std::function<void()> on_change)
    : context_(std::move(context)),
      transports_(std::move(transports)),
      on_change_(std::move(on_change)),
      paused_at_(context_.clock.now()),
      resumed_(context_.executor),
      tasks_(context_.executor) {}

void Poller::start() {
  tasks_.spawn("poll pods", run());
}

void Poller::set_target(const kube::ObjectKey& pod, std::optional<PollTarget> target) {
  if (!target) {
    schedules_.erase(pod);
    readings_.erase(pod);
    return;
  }
  Schedule& schedule = schedules_[pod];
  if (schedule.target.uid != target->uid || !readings_.contains(pod)) {
    schedule = {};
    readings_[pod] = {};
  }
  if (schedule.target == *target) return;
  schedule.target = *std::move(target);
  schedule.due = {};
  // A failure from before the pod was ready says nothing about it now.
  if (Reading& reading = readings_[pod]; reading.state == Reading::State::kUnreachable)
    reading = {};
}

void Poller::hurry(const kube::ObjectKey& pod) {
  const auto found = schedules_.find(pod);
  if (found == schedules_.end() || readings_.at(pod).state != Reading::State::kAnswered) return;
  Schedule& schedule = found->second;
  schedule.is_hurried = true;
  schedule.due = std::min(schedule.due, schedule.asked + pause_after(schedule, readings_.at(pod)));
}

void Poller::set_active(bool is_active) {
  if (is_active != paused_at_.has_value()) return;
  const SteadyTime now = context_.clock.now();
  if (!is_active) {
    paused_at_ = now;
    return;
  }
  if (now - *paused_at_ > kRateWindow) {
    for (auto& [pod, reading] : readings_) reading = {};
    for (auto& [pod, schedule] : schedules_) schedule.due = {};
    on_change_();
  }
  paused_at_.reset();
  resumed_.notify();
}

Async<> Poller::run() {
  while (true) {
    while (paused_at_) co_await resumed_.wait();
    start_due_requests();
    co_await context_.clock.sleep_for(kPollTick);
  }
}

void Poller::start_due_requests() {
  const SteadyTime now = context_.clock.now();
  std::vector<std::pair<const kube::ObjectKey, Schedule>*> due;
  for (auto& entry : schedules_) {
    if (!entry.second.is_running && entry.second.due <= now) due.push_back(&entry);
  }
  std::ranges::sort(due, {},
                    [](const auto* entry) { return std::tie(entry->second.due, entry->first); });
  due.resize(std::min(due.size(), kStartsPerTickMax));
  for (auto* entry : due) {
    if (tasks_.size() > kRunningMax) return;
    auto& [pod, schedule] = *entry;
    schedule.is_running = true;
    schedule.is_hurried = false;
    schedule.asked = now;
    tasks_.spawn("poll " + pod.text(), poll(pod, schedule.target));
  }
}

Async<> Poller::poll(kube::ObjectKey pod, PollTarget target) {
  Result<PodAnswer> fetched =
      co_await with_timeout(context_.clock, kPollLimit, "pod " + pod.name, fetch(pod, target));
  const PodAnswer answer =
      fetched ? *std::move(fetched) : PodAnswer{std::unexpected(fetched.error())};
  const auto found = schedules_.find(pod);
  if (found == schedules_.end() || found->second.target.uid != target.uid) co_return Result<>();
  Schedule& schedule = found->second;
  schedule.is_running = false;
  if (!answer.body && schedule.target != target) co_return Result<>();  // it is due again
  Reading& reading = readings_.at(pod);
  const bool has_new_report = reading.engine != answer.engine;
  const bool has_changed = record(reading, target.kind, answer) || has_new_report;
  reading.engine = answer.engine;
  if (answer.engine && answer.engine->without_batch_slot > 0)
    reading.lacked_batch_slot = context_.clock.wall();
  schedule.due = context_.clock.now() + pause_after(schedule, reading);
  if (reading.state == Reading::State::kForbidden) forbid_namespace(pod.ns);
  if (has_changed) on_change_();
  co_return Result<>();
}

Async<Poller::PodAnswer> Poller::fetch(kube::ObjectKey pod, PollTarget target) {
  if (target.kind == PollTarget::Kind::kWorker)
    co_return co_await get(pod, target, std::string(worker::kLorasPath));
  if (target.kind == PollTarget::Kind::kFrontend)
    co_return co_await get(pod, target, std::string(worker::kServedModelsPath));
  CO_TRY(PodAnswer metrics, co_await get(pod, target, "/metrics"));
  CO_TRY(PodAnswer activity, co_await get(pod, target, std::string(telemetry::kActivityPath)));
  if (activity.body) metrics.activity = *std::move(activity.body);
  co_return metrics;
}

Async<Poller::PodAnswer> Poller::get(kube::ObjectKey pod, PollTarget target, std::string path) {
  const bool is_worker = target.kind == PollTarget::Kind::kWorker;
  http::Transport& transport = transports_(pod.ns);
  const Url peer{.scheme = "http", .host = pod.name, .port = target.port, .target = "/"};
  http::Request request{.target = path};
  if (is_worker) request.headers.add(std::string(telemetry::kEngineReportHeader), "1");
  const http::SendOptions options;
  CO_TRY(http::Response response, co_await transport.send(peer, std::move(request), options));
  const std::size_t size_max = is_worker ? worker::kAnswerSizeMax : kMetricsBytesMax;
  CO_TRY(std::string body, co_await http::read_all(std::move(response.body), size_max));
  auto engine =
      telemetry::parse_engine_report(response.headers.get(telemetry::kEngineReportHeader));
  if (response.status == 200) co_return PodAnswer{std::move(body), std::move(engine)};
  const std::string cause = string_at(decode_json(body).value_or(nullptr), "message");
  co_return PodAnswer{
      fail(Error::Kind::kBadRequest, fmt::format("GET {}: HTTP {}{}{}", path, response.status,
                                                 cause.empty() ? "" : ": ", cause)),
      std::move(engine)};
}

bool Poller::record(Reading& reading, PollTarget::Kind kind, const PodAnswer& answer) {
  const Result<std::string>& body = answer.body;
  const auto fail_with = [&reading](const Error& error) {
    const Reading::State state = state_after(error);
    // The view has one notice for a missing permission.
    std::string problem = state == Reading::State::kForbidden ? "" : message_text(error.message);
    const bool has_changed = reading.state != state || reading.problem != problem;
    reading = {.state = state, .problem = std::move(problem)};
    return has_changed;
  };
  if (!body) return fail_with(body.error());
  if (kind == PollTarget::Kind::kWorker) {
    Result<WorkerList> list = read_worker_list(*body, texts_);
    if (!list) return fail_with(list.error());
    if (reading.list == *list) return false;
    reading.list = *std::move(list);
  } else if (kind == PollTarget::Kind::kFrontend) {
    std::optional<worker::ServedNames> served = worker::parse_served_names(*body);
    if (!served) return fail_with({Error::Kind::kBadRequest, "its answer is no list of models"});
    if (reading.served == served) return false;
    reading.served = std::move(served);
  } else {
    Result<GatewaySample> sample = read_gateway_sample(*body, context_.clock.now());
    if (!sample) return fail_with(sample.error());
    add_sample(reading.samples, *std::move(sample));
    reading.activity.reset();
    if (answer.activity) {
      Result<telemetry::Activity> activity = telemetry::parse_activity(*answer.activity);
      if (!activity) return fail_with(activity.error());
      reading.activity = *std::move(activity);
    }
  }
  reading.state = Reading::State::kAnswered;
  reading.problem.clear();
  return true;
}

// One refusal stands for all pods of the namespace, which spares the API server the others.
void Poller::forbid_namespace(const std::string& ns) {
  const SteadyTime due = context_.clock.now() + kForbiddenInterval;
  for (auto at = schedules_.lower_bound({ns, ""}); at != schedules_.end(); ++at) {
    if (at->first.ns != ns) return;
    at->second.due = due;
    readings_.at(at->first) = {.state = Reading::State::kForbidden};
  }
}

Duration Poller::pause_after(const Schedule& schedule, const Reading& reading) const {
  if (schedule.target.kind == PollTarget::Kind::kGateway)
    return reading.samples.size() == 1 ? kPollInterval / 2 : kPollInterval;
  if (schedule.target.kind == PollTarget::Kind::kFrontend) return kPollInterval;
  if (schedule.is_hurried || (reading.list && reading.list->is_changing()))
    return scaled(kBusyInterval, kBusyIntervalPerPod, schedules_.size());
  return scaled(kPollInterval, kIntervalPerPod, schedules_.size());
}

}  // namespace dynamod::view
