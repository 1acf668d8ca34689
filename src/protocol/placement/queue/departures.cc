#include "protocol/placement/queue/departures.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace dynamod::placement {

namespace {

// A cancelled group falls into one round, while timeouts go on in all of them.
constexpr int kRoundsPerStay = 16;
constexpr Duration kRoundMax = std::chrono::milliseconds(500);
constexpr unsigned kOverloadedRounds = 4;
// The rate of starts is measured over at most this many.
constexpr std::size_t kMeasuredStartsMax = 1024;

constexpr double kAveragedRequests = 32;
constexpr double kPatientAnswersMin = 0.5;

// Fewer requests are no standing queue.
constexpr std::size_t kStandingQueueMin = 9;
// Clients that wait get this many patiences to show themselves before the first refusal.
constexpr int kPatiencesBeforeRefusal = 2;
// This many requests are let in for each that starts, so that there is always a fresh one, also for
// an adapter that has just got a batch slot.
constexpr int kArrivalsPerStart = 3;

}  // namespace

void Departures::note_departure(ClientId client, Duration stay, SteadyTime now) {
  // Patient requests wait for the patience. If each one that is cancelled or late raised it, they
  // would soon all wait for their own timeout.
  if (is_overloaded(now) && is_outlasted_by(stay, now)) {
    patient_answers_ -= patient_answers_ / kAveragedRequests;
    if (patient_answers_ > kPatientAnswersMin) return;
  }
  Client& known = record_of(client);
  // A request that has moved here has a short stay, which must not shorten the memory.
  const Duration wait = std::max(stay, usual_stay_);
  newcomers_ += ((known.has_left_lately(wait, now) ? 0 : 1) - newcomers_) / kAveragedRequests;
  known.note_departure(wait, now);
  all_clients_.note_departure(wait, now);
  const Memory memory{stay, now + (2 * stay)};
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

void Departures::note_start(ClientId client, Duration queued, SteadyTime now) {
  note_wait(client, queued, now);
  starts_.push_back(now);
  while (starts_.size() > kMeasuredStartsMax || starts_.front() < now - patience(now))
    starts_.pop_front();
}

void Departures::note_answer(ClientId client, Duration wait, SteadyTime now) {
  if (is_outlasted_by(wait, now)) patient_answers_ += (1 - patient_answers_) / kAveragedRequests;
  note_wait(client, wait, now);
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
  return 16 * wait > 17 * patience(now);
}

bool Departures::is_patient(ClientId client, SteadyTime now) const {
  const Client* const known = clients_.peek(client);
  return known != nullptr && known->patient_wait > Duration::zero() &&
         !known->has_left_lately(patience(now), now);
}

Duration Departures::time_to_start(std::size_t waiting, SteadyTime now) const {
  const SteadyTime known_since = starts_.size() == kMeasuredStartsMax ? starts_.front() : first_at_;
  const SteadyTime since = std::max(known_since, now - patience(now));
  const auto starts = starts_.end() - std::ranges::lower_bound(starts_, since);
  if (starts == 0) return Duration::max();
  return (now - since) / starts * static_cast<Duration::rep>(waiting);
}

bool Departures::is_hopeless(ClientId client, std::size_t waiting, SteadyTime now) const {
  return waiting >= kStandingQueueMin && is_overloaded(now) && keeps_leaving(client, now) &&
         time_to_start(waiting, now) > patience(now) && arrivals_paid_at_ > now + round_length();
}

Departures::Client& Departures::record_of(ClientId client) {
  Client* const known = clients_.find(client);
  return known != nullptr ? *known : clients_.put(client);
}

// A flood of clients that each ask only now and then is judged as one client.
bool Departures::keeps_leaving(ClientId client, SteadyTime now) const {
  const Client* const known = clients_.peek(client);
  return (known != nullptr && known->keeps_leaving(patience(now), now)) ||
         (newcomers_ > 0.5 && all_clients_.keeps_leaving(patience(now), now));
}

void Departures::Client::note_departure(Duration stay, SteadyTime now) {
  if (!has_left_lately(stay, now)) leaves_since = now;
  left_at = now;
  if (stay >= patient_wait) patient_wait = {};
}

bool Departures::Client::has_left_lately(Duration patience, SteadyTime now) const {
  return left_at >= now - (kPatiencesBeforeRefusal * patience);
}

// Several programs can have one ID, so a single patient request speaks for all of them.
bool Departures::Client::keeps_leaving(Duration patience, SteadyTime now) const {
  return patient_wait == Duration::zero() && has_left_lately(patience, now) &&
         left_at - leaves_since >= kPatiencesBeforeRefusal * patience;
}

Duration Departures::round_length() const {
  return std::min(usual_stay_ / kRoundsPerStay, kRoundMax);
}

// A round lasts until the first event after its time, so none is empty, even on a slow engine.
void Departures::end_round_if_due(SteadyTime now) {
  if (bad_rounds_ >= kOverloadedRounds || now - round_.began_at <= round_length()) return;
  const Round ended = std::exchange(round_, {.began_at = now});
  bad_rounds_ = 2 * ended.departures >= ended.answers ? bad_rounds_ + 1 : 0;
}

void Departures::note_wait(ClientId client, Duration wait, SteadyTime now) {
  if (!is_outlasted_by(wait, now)) return;
  for (Client* known : {&record_of(client), &all_clients_})
    known->patient_wait = std::max(known->patient_wait, wait);
}

}  // namespace dynamod::placement
