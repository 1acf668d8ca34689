// A request that had N before it and took T shows that about N x target / T would take the target.
#include "gateway/tenants/patience.h"

#include <algorithm>
#include <chrono>

#include "base/seconds.h"

namespace dynamod::gateway {

namespace {

// Fewer say nothing, and could be one user's.
constexpr std::size_t kAbandonedMin = 4;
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

// The target lies halfway between the quickest answer and the patience.
void Patience::note_first_byte(Request& request, SteadyTime now) {
  const Duration took = std::max(now - request.arrived_at, Duration(1));
  request.first_byte = took;
  --unanswered_;
  if (!limit_ || static_cast<double>(request.ahead) >= *limit_) return;
  quickest_ = std::min(quickest_, took);
  const Duration target = (std::max(patience_, took) + quickest_) / 2;
  const double fitting =
      static_cast<double>(request.ahead + 1) * to_seconds(target) / to_seconds(took);
  if (fitting > *limit_) move_limit_toward(std::min(fitting, 4 * *limit_));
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
    const double too_many =
        has_queued ? count : std::min(count, static_cast<double>(answered_ahead_ + 1));
    limit_ = std::max(std::min(limit_.value_or(count), too_many / 2), 1.0);
  } else if (limit_ && request.ahead == 0 && !has_queued) {
    lift_limit();
  } else if (limit_ && 0.75 * count < *limit_) {
    move_limit_toward(0.75 * count);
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

// It gets most of the way with as many requests as it admits at a time.
void Patience::move_limit_toward(double target) {
  DYN_ASSERT(limit_);
  limit_ = std::max(*limit_ + ((target - *limit_) / std::max(*limit_, 2.0)), 1.0);
}

void Patience::lift_limit() {
  limit_.reset();
  quickest_ = Duration::max();
  abandoned_.reset();
  remembered_ = 0;
}

}  // namespace dynamod::gateway
