// A gateway that cannot learn of the others takes the whole window, so no engine is left idle.
#include "gateway/frontend/queue_keeper.h"

#include <utility>

#include <fmt/format.h>

#include "base/metric_text.h"
#include "gateway/frontend/frontend_fleet.h"
#include "protocol/placement/window_shares.h"

namespace dynamod::gateway {

QueueKeeper::QueueKeeper(const Context& context, SharedState& shared, http::Transport& agents)
    : context_(context),
      shared_(shared),
      agents_(agents),
      id_(fmt::format("{:016x}", context.rng.next())) {}

Async<> QueueKeeper::review_queues() {
  constexpr Duration kInterval = std::chrono::milliseconds(250);
  for (;;) {
    co_await context_.clock.sleep_for(kInterval);
    for (const BasePtr& base : shared_.router.bases())
      base->queue()->review(frontend_fleet(*base, nullptr).window, context_.clock.now());
  }
}

Async<> QueueKeeper::share_windows() {
  for (;;) {
    co_await context_.clock.sleep_for(placement::kShareInterval);
    const std::vector<BasePtr> bases = shared_.router.bases();
    for (const BasePtr& base : bases) {
      const FrontendQueue::Counts counts = base->queue()->counts();
      const auto requests = static_cast<std::uint32_t>(counts.waiting + counts.running);
      WorkerPtr board = frontend_fleet(*base, nullptr).board;
      Result<std::string> answer;
      if (board && requests > 0 && counts.share > 0)
        answer = co_await post_demand(std::move(board), requests);
      base->queue()->set_other_demands(placement::parse_other_demands(answer.value_or("")),
                                       context_.clock.now());
    }
  }
}

Async<std::string> QueueKeeper::post_demand(WorkerPtr board, std::uint32_t requests) {
  constexpr std::size_t kAnswerBytesMax = 4096;
  http::Request request{.method = "POST",
                        .target = std::string(placement::kSharesPath),
                        .body = http::text_body(placement::encode_demand({id_, requests}))};
  shared_.agent_token.add_to(request.headers);
  const http::SendOptions options{.deadline = placement::kShareLifetime};
  CO_TRY(http::Response response,
         co_await agents_.send(board->pod.address, std::move(request), options));
  co_return co_await http::read_all(std::move(response.body), kAnswerBytesMax);
}

std::string QueueKeeper::metrics_text() const {
  const std::vector<BasePtr> bases = shared_.router.bases();
  if (bases.empty()) return "";
  MetricText queued("dynamod_gateway_queued_requests", MetricType::Gauge,
                    "Requests that wait for their turn at Dynamo's frontend.");
  MetricText window("dynamod_gateway_admission_window", MetricType::Gauge,
                    "Requests that this gateway sends Dynamo's frontend at a time; 0 is no limit.");
  for (const BasePtr& base : bases) {
    const MetricLabels label{{"base_model", base->name()}};
    const FrontendQueue::Counts counts = base->queue()->counts();
    queued.add(label, std::uint64_t{counts.waiting});
    window.add(label, std::uint64_t{counts.share});
  }
  return queued.text() + window.text();
}

}  // namespace dynamod::gateway
