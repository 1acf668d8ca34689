// Each answer moves the limit by at most half a request, so it changes by at most half while as
// many requests pass as it admits. That keeps it stable although their times arrive late.
#include "gateway/tenants/patience.h"

#include <algorithm>
#include <chrono>

#include "base/seconds.h"

namespace dynamod::gateway {

namespace {

// Fewer say nothing, and could be one user's.
constexpr std::size_t kAbandonedMin = 4;
// With so many, one more request adds little to the wait.
constexpr std::size_t kLargeBatchMin = 32;
// Shorter gaps between answers or refusals are chance.
constexpr Duration kGapMin = std::chrono::seconds(1);
// The clients may have changed, which only requests that wait longer can show. Finding the limit
// again costs about two patiences of answers.
constexpr int kPatiencesPerLimit = 40;

// Whether `part` is enough of `whole` to be why a client has left.
bool is_much_of(Duration part, Duration whole) {
  return 4 * part >= whole;
}

}  // namespace

std::optional<Patience::Request> Patience::admit(SteadyTime now) {
  if (limit_ && has_load_ended(now)) lift_limit();
  if (limit_ && static_cast<double>(unanswered_) >= *limit_) {
    refused_at_ = now;
    return std::nullopt;
  }
  return Request{.arrived_at = now, .ahead = unanswered_++};
}

// The target leaves most of the spare time for slower workers, and for a stream to finish.
void Patience::note_first_byte(Request& request, Duration queued, SteadyTime now) {
  const Duration took = std::max(now - request.arrived_at, Duration(1));
  request.first_byte = took;
  --unanswered_;
  if (!limit_) return;
  quickest_ = std::min(quickest_, took - std::min(queued, took));
  const Duration target = quickest_ + ((std::max(patience_, took) - quickest_) * 2 / 5);
  const double lead = 1 - (to_seconds(took) / to_seconds(target));
  // A GPU's answers slow down with its batch, and not in a queue. Larger batches are more
  // efficient, so the limit grows quickly while answers are early, and then only to find the
  // clients' patience.
  if (sees_queue_ && request.ahead >= kLargeBatchMin && 10 * queued < took)
    return move_limit(request, 2 * took < patience_ ? 1 : 0.05);
  if (queued > Duration::zero()) return move_limit(request, lead);
  // A late answer that has not queued may just be a long one, and engines must not go idle for it.
  move_limit(request, std::max(lead, sees_queue_ ? 0.25 : 0.0));
}

void Patience::end(const Request& request, End end, Duration queued, SteadyTime now) {
  if (!request.first_byte) --unanswered_;
  if (end == End::kFailed) return;
  // A user who stops a stream that began promptly has been served.
  const Duration lifetime = now - request.arrived_at;
  if (end == End::kAbandoned && is_much_of(request.first_byte.value_or(lifetime), lifetime))
    return note_abandoned(request, queued, now);
  remember(false);
  answered_at_ = now;
  answered_ahead_ = request.ahead;
}

// Some clients abandon most requests at any load, as an editor does at each key. So a limit also
// takes a sign of load: a wait in a queue, or several requests and no answer at all.
void Patience::note_abandoned(const Request& request, Duration queued, SteadyTime now) {
  const Duration lifetime = now - request.arrived_at;
  patience_ = abandoned_.none() && !limit_ ? lifetime : ((3 * patience_) + lifetime) / 4;
  abandoned_at_ = now;
  remember(true);
  const bool has_queued = queued > Duration::zero() && is_much_of(queued, lifetime);
  const bool is_jammed =
      request.ahead >= kAbandonedMin && answered_at_ < request.arrived_at && lifetime >= kGapMin;
  const auto count = static_cast<double>(request.ahead + 1);
  if (is_mostly_abandoned() && (has_queued || is_jammed)) {
    // While the queue still grows, the latest answer shows best what can be done in time.
    const bool is_growing = !limit_ && answered_at_ >= request.arrived_at;
    const double too_many = has_queued && !is_growing
                                ? count
                                : std::min(count, static_cast<double>(answered_ahead_ + 1));
    limit_ = std::max(std::min(limit_.value_or(count), too_many / 2), 1.0);
    sees_queue_ = has_queued;
  } else if (limit_ && !sees_queue_ && request.ahead == 0) {
    lift_limit();
  } else if (limit_ && (has_queued || !sees_queue_ || request.ahead >= kLargeBatchMin)) {
    move_limit(request, -1);
  }
}

void Patience::remember(bool is_abandoned) {
  (abandoned_ <<= 1)[0] = is_abandoned;
  remembered_ = std::min(remembered_ + 1, kRemembered);
}

bool Patience::is_mostly_abandoned() const {
  return abandoned_.count() >= kAbandonedMin && 2 * abandoned_.count() > remembered_;
}

bool Patience::has_load_ended(SteadyTime now) const {
  if (now - abandoned_at_ >= kPatiencesPerLimit * std::max(patience_, kGapMin)) return true;
  if (unanswered_ == 0) return refused_at_ <= now - kGapMin;
  return !abandoned_[0] &&
         std::max(refused_at_, abandoned_at_) <= now - std::max(patience_, kGapMin);
}

// A request that had far more before it says nothing about the present limit.
void Patience::move_limit(const Request& request, double steps) {
  DYN_ASSERT(limit_);
  if (static_cast<double>(request.ahead) < 1.5 * *limit_)
    limit_ = std::max(*limit_ + (steps / 2), 1.0);
}

void Patience::lift_limit() {
  limit_.reset();
  quickest_ = Duration::max();
  abandoned_.reset();
  remembered_ = 0;
}

}  // namespace dynamod::gateway
