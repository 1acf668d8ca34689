// Two containers run the hook at once, and the kubelet may cancel either call.
#include "agent/demand/drain.h"

#include <cstdint>

#include "base/wait_for.h"

namespace dynamod::agent {

namespace {

constexpr Duration kDrainRecheck = std::chrono::milliseconds(100);
constexpr Duration kWaitRecheck = std::chrono::milliseconds(500);

enum class DrainState : std::uint8_t { kWaiting, kDrained, kOverdue };

// `engine_requests` is absent until the engine has reported them.
DrainState drain_state(Adapters& adapters, const placement::DrainRequest& request, Duration waited,
                       std::optional<std::size_t> engine_requests, bool are_files_needed) {
  using enum DrainState;
  if (adapters.readiness() == Readiness::kStarting || adapters.is_stalled()) return kDrained;
  const auto until = [waited](Duration limit) { return waited < limit ? kWaiting : kOverdue; };
  ResidentTable& table = adapters.slots().table();
  if (table.copies().requests() > 0 || engine_requests > 0U || are_files_needed)
    return until(kFinishLimit);
  if (!engine_requests && waited < kEngineCountLimit) return kWaiting;
  if (table.moving_count() == 0) return engine_requests ? kDrained : kOverdue;
  return until(request.serve_limit ? Duration(*request.serve_limit) : kDrainLimit);
}

}  // namespace

class Drain::Hold {
 public:
  Hold(Drain& drain, Phase& phase) : clock_(drain.clock_), phase_(phase) {
    if (++phase_.holders == 1)
      drain.adapters_.slots().table().copies().announce(Urgency::kHoldings);
  }

  Hold(const Hold&) = delete;
  Hold& operator=(const Hold&) = delete;

  ~Hold() {
    --phase_.holders;
    phase_.until = clock_.now() + kDrainingLasts;
  }

 private:
  const Clock& clock_;
  Phase& phase_;
};

Task<bool> Drain::drain(placement::DrainRequest request) {
  std::optional<Hold> draining;
  std::optional<Hold> closed;
  if (request.starts_drain) draining.emplace(*this, draining_);
  const SteadyTime begun = clock_.now();
  const Duration least = request.asks_engine ? kFrontendDrainMin : kDrainMin;
  co_await clock_.sleep_for(least);
  std::optional<std::size_t> engine_requests = 0;
  const auto state = [&] {
    const SteadyTime now = clock_.now();
    return drain_state(adapters_, request, now - begun, engine_requests,
                       is_terminating_ && now < files_needed_until_);
  };
  const auto is_over = [&state] { return state() != DrainState::kWaiting; };
  for (;;) {
    if (request.asks_engine) engine_requests = co_await adapters_.engine_requests(begun + least);
    const bool has_served = request.serve_limit && clock_.now() >= begun + *request.serve_limit;
    if (is_terminating_ && !closed && (has_served || is_over())) closed.emplace(*this, closed_);
    if (is_over()) co_return state() == DrainState::kDrained;
    if (request.starts_drain && !request.asks_engine) {
      (void)co_await wait_for(clock_, adapters_.slots().table().copies().idle(), kDrainRecheck,
                              is_over);
    } else {
      // Any caller may wait, so this polls: the end of a request must not wake thousands.
      co_await clock_.sleep_for(kWaitRecheck);
    }
  }
}

Task<> Drain::shut_down() {
  is_shutting_down_ = true;
  CopyIndex& copies = adapters_.slots().table().copies();
  copies.announce(Urgency::kHoldings);
  const auto is_idle = [&copies] { return copies.requests() == 0; };
  (void)co_await wait_for(clock_, copies.idle(), kFinishLimit, is_idle);
}

}  // namespace dynamod::agent
