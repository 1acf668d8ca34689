// A gateway that cannot learn of the others takes the whole window, so no engine is left idle.
#include "gateway/frontend/frontend_upkeep.h"

#include <utility>

#include <fmt/format.h>

#include "gateway/attempts/dispatcher.h"
#include "gateway/frontend/frontend_fleet.h"
#include "protocol/placement/window_shares.h"

namespace dynamod::gateway {

FrontendUpkeep::FrontendUpkeep(const Context& context, SharedState& shared, http::Transport& agents)
    : context_(context),
      shared_(shared),
      agents_(agents),
      id_(fmt::format("{:016x}", context.rng.next())) {}

Async<> FrontendUpkeep::share_windows() {
  for (;;) {
    co_await context_.clock.sleep_for(placement::kShareInterval);
    const std::vector<BasePtr> bases = shared_.router.bases();
    for (const BasePtr& base : bases) {
      const GatewayQueue::Counts counts = base->queue()->counts(context_.clock.now());
      const auto requests = static_cast<std::uint32_t>(counts.waiting + counts.running);
      WorkerPtr board = frontend_fleet(*base, nullptr).board;
      Result<std::string> answer;
      if (board && requests > 0 && counts.share > 0) {
        http::Request request{.method = "POST",
                              .target = std::string(placement::kSharesPath),
                              .body = http::text_body(placement::encode_demand({id_, requests}))};
        answer = co_await call(std::move(board), std::move(request));
      }
      base->queue()->set_other_demands(placement::parse_other_demands(answer.value_or("")),
                                       context_.clock.now());
    }
  }
}

Async<> FrontendUpkeep::keep_accepted_copies() {
  constexpr Duration kInterval = std::chrono::seconds(5);  // half of the shortest idle time
  for (;;) {
    co_await context_.clock.sleep_for(kInterval);
    const std::vector<BasePtr> bases = shared_.router.bases();
    for (const BasePtr& base : bases) {
      const std::vector<BaseWorkers::ReplacedCopy> copies = base->replaced_copies();
      for (const BaseWorkers::ReplacedCopy& copy : copies) {
        const std::optional<Target> target = shared_.router.find(copy.name);
        if (!target || !target->model || !target->model->version.is_served_by(copy.version))
          continue;
        http::Request request = ensure_request(*target, Fetch::kNever, Duration::zero());
        (void)co_await call(copy.worker, std::move(request));
      }
    }
  }
}

Async<std::string> FrontendUpkeep::call(WorkerPtr worker, http::Request request) {
  constexpr std::size_t kAnswerBytesMax = 4096;
  shared_.agent_token.add_to(request.headers);
  const http::SendOptions options{.deadline = placement::kShareLifetime};
  CO_TRY(http::Response response,
         co_await agents_.send(worker->pod.address, std::move(request), options));
  co_return co_await http::read_all(std::move(response.body), kAnswerBytesMax);
}

}  // namespace dynamod::gateway
