// All times are parts or multiples of the patience, so the rules hold for any timeout.
#include "protocol/placement/queue/departures.h"

#include <algorithm>
#include <utility>

namespace dynamod::placement {

namespace {

// A cancelled group falls into one round, while timeouts go on in all of them.
constexpr int kRoundsPerStay = 16;
constexpr unsigned kOverloadedRounds = 4;
// The rate of starts is measured over at most this many.
constexpr std::size_t kMeasuredStartsMax = 1024;

// Fewer requests are no standing queue.
constexpr std::size_t kStandingQueueMin = 9;
// Clients that wait get this many patiences to show themselves before the first refusal.
constexpr int kPatiencesBeforeRefusal = 2;
// This many requests are let in for each that starts, so that there is always a fresh one, also for
// an adapter that has just got a batch slot.
constexpr int kArrivalsPerStart = 3;

}  // namespace

void Departures::note_departure(Duration stay, SteadyTime now) {
  const Memory memory{stay, now + (2 * stay)};
  last_at_ = now;
  usual_stay_ += usual_stay_ == Duration::zero() ? stay : (stay - usual_stay_) / 8;
  if (memory.until >= lasting_stay_.until) lasting_stay_ = memory;
  if (now >= longest_stay_.until || stay >= longest_stay_.time) longest_stay_ = memory;
  end_round_if_due(now);
  ++round_.departures;
}

// The budget is a token bucket that holds one round. Arrivals beyond it leave no further debt.
void Departures::note_arrival(SteadyTime now) {
  const Duration cost = std::min(time_to_start(1, now) / kArrivalsPerStart, patience(now));
  arrivals_paid_at_ = std::clamp(arrivals_paid_at_, now, now + round_length()) + cost;
}

void Departures::note_start(Duration queued, SteadyTime now) {
  note_wait(queued, now);
  starts_.push_back(now);
  while (starts_.size() > kMeasuredStartsMax || starts_.front() < now - patience(now))
    starts_.pop_front();
}

void Departures::note_answer(Duration wait, SteadyTime now) {
  note_wait(wait, now);
  end_round_if_due(now);
  ++round_.answers;
}

Duration Departures::patience(SteadyTime now) const {
  if (now < longest_stay_.until) return longest_stay_.time;
  return now < lasting_stay_.until ? lasting_stay_.time : Duration::zero();
}

bool Departures::is_overloaded(SteadyTime now) const {
  return bad_rounds_ >= kOverloadedRounds && now < lasting_stay_.until;
}

// The margin allows for timeouts that began a moment before the request reached the queue.
bool Departures::is_outlasted_by(Duration wait, SteadyTime now) const {
  return 8 * wait > 9 * patience(now);
}

Duration Departures::time_to_start(std::size_t waiting, SteadyTime now) const {
  const SteadyTime known_since = starts_.size() == kMeasuredStartsMax ? starts_.front() : first_at_;
  const SteadyTime since = std::max(known_since, now - patience(now));
  const auto starts = starts_.end() - std::ranges::lower_bound(starts_, since);
  if (starts == 0) return Duration::max();
  return (now - since) / starts * static_cast<Duration::rep>(waiting);
}

bool Departures::is_hopeless(std::size_t waiting, SteadyTime now) const {
  if (waiting < kStandingQueueMin || !is_overloaded(now)) return false;
  const Duration known = patience(now);
  if (last_at_ - first_at_ < kPatiencesBeforeRefusal * known) return false;
  // A refusal could hit the next request of a client that waits. But if the patience has grown
  // beyond its wait, that client may be one of those that give up.
  if (patient_wait_ > known) return false;
  return time_to_start(waiting, now) > known && arrivals_paid_at_ > now + round_length();
}

Duration Departures::round_length() const {
  return usual_stay_ / kRoundsPerStay;
}

// A round lasts until the first event after its time, so none is empty, even on a slow engine.
void Departures::end_round_if_due(SteadyTime now) {
  if (bad_rounds_ >= kOverloadedRounds || now - round_.began_at <= round_length()) return;
  const Round ended = std::exchange(round_, {.began_at = now});
  bad_rounds_ = 2 * ended.departures >= ended.answers ? bad_rounds_ + 1 : 0;
}

void Departures::note_wait(Duration wait, SteadyTime now) {
  if (is_outlasted_by(wait, now)) patient_wait_ = std::max(patient_wait_, wait);
}

}  // namespace dynamod::placement
