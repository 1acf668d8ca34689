// A worker that was removed needs no review: its queue drains as its running requests end.
#include "gateway/queue/queue_upkeep.h"

#include <utility>
#include <vector>

#include "base/metric_text.h"
#include "gateway/frontend/frontend_fleet.h"
#include "protocol/placement/capabilities.h"
#include "protocol/worker/metric_lines.h"

namespace dynamod::gateway {

namespace {

using namespace std::chrono_literals;

constexpr Duration kQueueReviewInterval = 250ms;
// The least time between readings of an engine that has shown no queue.
constexpr Duration kRoomyEnginePause = 1s;
constexpr Duration kGaugesReadLimit = 5s;
constexpr Duration kGaugesLifetime = 1s;

using WorkerStates = std::vector<std::pair<WorkerPtr, BaseWorkers::WorkerState>>;

// The workers whose requests pass a queue in the gateway.
WorkerStates unprotected_workers(const BaseWorkers& base) {
  WorkerStates found;
  base.for_each_worker(nullptr, [&found](const WorkerPtr& worker, BaseWorkers::WorkerState state) {
    if (!worker->sheds_load) found.emplace_back(worker, state);
  });
  return found;
}

GatewayQueue::Window window_of(const StandbyWindow& window) {
  return {.size = window.size(), .engine = window.engine_size()};
}

}  // namespace

QueueUpkeep::QueueUpkeep(const Context& context, SharedState& shared, http::Transport& agents)
    : context_(context),
      shared_(shared),
      agents_(agents),
      reordered_metric_(context.metrics.counter(
          "dynamod_gateway_reordered_requests_total",
          "Requests that passed an older one of their overloaded tenant in the gateway.")),
      tasks_(context.executor) {}

Async<> QueueUpkeep::run() {
  for (;;) {
    co_await context_.clock.sleep_for(kQueueReviewInterval);
    Watches overloaded;
    for (const BasePtr& base : shared_.router.bases()) {
      if (shared_.options.frontend) {
        review_frontend(*base);
        continue;
      }
      for (const auto& [worker, state] : unprotected_workers(*base))
        review_worker(worker, state, overloaded);
    }
    watches_ = std::move(overloaded);
  }
}

void QueueUpkeep::review_frontend(BaseWorkers& base) {
  const SteadyTime now = context_.clock.now();
  const FrontendFleet fleet = frontend_fleet(base, nullptr);
  base.queue()->set_window(frontend_window(fleet, shared_.options), now);
  reordered_metric_.add(static_cast<double>(base.queue()->review(fleet.batch_slots, now)));
}

void QueueUpkeep::review_worker(const WorkerPtr& worker, BaseWorkers::WorkerState state,
                                Watches& overloaded) {
  const SteadyTime now = context_.clock.now();
  GatewayQueue& queue = *worker->queue;
  reordered_metric_.add(static_cast<double>(queue.review(state.batch_slots, now)));
  const GatewayQueue::Counts counts = queue.counts(now);
  if (!counts.is_overloaded) return queue.set_window({}, now);

  const auto known = watches_.find(worker);
  const auto watch = known != watches_.end() ? known->second : std::make_shared<Watch>();
  overloaded.emplace(worker, watch);
  const StandbyWindow::Load load{
      .in_flight = counts.running,
      .has_backlog = counts.waiting > 0 && counts.share > 0 && counts.running >= counts.share,
      .active_adapters = state.active_adapters,
      .batch_slots = state.batch_slots};
  if (now - watch->read_at >= kGaugesLifetime) watch->window.estimate(load, now);
  queue.set_window(window_of(watch->window), now);
  if (now >= watch->next_read_at && !std::exchange(watch->is_reading, true))
    tasks_.spawn("read a worker's gauges", read_gauges(worker, watch, load));
}

Async<> QueueUpkeep::read_gauges(WorkerPtr worker, std::shared_ptr<Watch> watch,
                                 StandbyWindow::Load load) {
  const SteadyTime began = context_.clock.now();
  const Result<worker::EngineSignals> signals = co_await fetch_signals(worker);
  const SteadyTime now = context_.clock.now();
  if (signals) {
    watch->read_at = now;
    if (const std::optional<bool> has_moved = watch->window.update(*signals, load, now))
      worker->queue->note_progress(*has_moved, now);
  } else {
    watch->window.note_silence(now);
  }
  const Duration pause = watch->window.size() == SIZE_MAX ? kRoomyEnginePause : Duration::zero();
  watch->next_read_at = began + pause;
  watch->is_reading = false;
  worker->queue->set_window(window_of(watch->window), now);
  co_return Result<>();
}

Async<worker::EngineSignals> QueueUpkeep::fetch_signals(WorkerPtr worker) {
  http::Request request{.target = std::string(placement::kEngineMetricsPath)};
  const http::SendOptions options{.deadline = kGaugesReadLimit,
                                  .response_bytes_max = worker::kMetricsPageBytesMax};
  CO_TRY(http::Response page,
         co_await agents_.send(worker->pod.address, std::move(request), options));
  if (page.status >= 500) co_return fail(Error::Kind::kUnavailable, "the engine does not answer");
  worker::EngineSignals signals;
  if (page.status != 200) co_return signals;  // Its metrics are off.
  worker::MetricLines::Visitor add = [&signals](std::string_view line) { signals.add_line(line); };
  CO_CHECK(co_await worker::read_metric_lines(std::move(page.body), std::move(add)));
  co_return signals;
}

std::string QueueUpkeep::metrics_text() const {
  const std::vector<BasePtr> bases = shared_.router.bases();
  if (bases.empty()) return "";
  const SteadyTime now = context_.clock.now();
  MetricText queued("dynamod_gateway_queued_requests", MetricType::Gauge,
                    "Requests that wait for their turn in the gateway's own fair queues.");
  MetricText capped("dynamod_gateway_capped_tenants", MetricType::Gauge,
                    "Overloaded tenants whose requests those queues hold to a smaller batch.");
  MetricText window("dynamod_gateway_admission_window", MetricType::Gauge,
                    "Requests that this gateway sends Dynamo's frontend at a time; 0 is no limit.");
  for (const BasePtr& base : bases) {
    GatewayQueue::Counts all = base->queue()->counts(now);
    for (const auto& [worker, state] : unprotected_workers(*base)) {
      const GatewayQueue::Counts counts = worker->queue->counts(now);
      all.waiting += counts.waiting;
      all.capped_tenants += counts.capped_tenants;
    }
    const MetricLabels label{{"base_model", base->name()}};
    queued.add(label, std::uint64_t{all.waiting});
    capped.add(label, std::uint64_t{all.capped_tenants});
    window.add(label, std::uint64_t{all.share});
  }
  return queued.text() + capped.text() + (shared_.options.frontend ? window.text() : "");
}

}  // namespace dynamod::gateway
