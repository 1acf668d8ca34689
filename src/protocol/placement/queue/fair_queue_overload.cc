// The part of FairQueue that learns from clients that give up, and decides what follows for their
// tenant.
#include <algorithm>
#include <utility>

#include "base/seconds.h"
#include "protocol/placement/queue/fair_queue.h"

namespace dynamod::placement {

// Two kinds of standing queue are not refused. Requests that only lack a batch slot are needed when
// their adapter's turn comes. An engine that has lately answered nothing may have been paused, and
// gets a patience to catch up.
std::optional<Duration> FairQueue::overload_of(const Request& request, SteadyTime now) const {
  const auto found = tenants_.find(request.tenant);
  if (found == tenants_.end() || request.has_waited) return std::nullopt;
  const Tenant& known = found->second;
  if (!known.departures || !known.departures->is_hopeless(request.client, known.waiting, now))
    return std::nullopt;
  const Duration patience = known.departures->patience(now);
  const bool is_full = running_.size() >= window_ || (is_capped(known, now) && pace_.is_slowed());
  if (!is_full || known.unanswered_at >= now - patience) return std::nullopt;
  return patience;
}

FairQueue::Shedding FairQueue::shedding(SteadyTime now) const {
  Shedding found;
  for (const auto& [name, tenant] : tenants_) {
    if (is_overloaded(tenant, now)) ++found.overloaded_tenants;
    if (tenant.waiting == 0 || !is_capped(tenant, now)) continue;
    ++found.capped_tenants;
    found.capped_requests += tenant.waiting;
  }
  return found;
}

Run FairQueue::run_of(const Entry& entry, SteadyTime now) const {
  const SteadyTime began_at = entry.state == State::kWaiting ? now : entry.started_at;
  return {.began_at = began_at,
          .ended_at = now,
          .batch = std::max(batch(), entry.batch_at_start),
          .batch_at_start = entry.batch_at_start,
          .queued = began_at - entry.added_at};
}

void FairQueue::learn(const Entry& entry, Ending ending, SteadyTime now) {
  Tenant& tenant = entry.tenant->second;
  forget_old_departures(tenant, now);
  if (ending.kind == Ending::Kind::kOther) return;
  Run run = run_of(entry, now);
  run.output_tokens = ending.output_tokens;
  const Tokens tokens{entry.tokens, static_cast<double>(ending.output_tokens)};
  learn_own_stops(entry, ending, now);
  const bool has_read_enough = entry.is_stream && tokens.output > 0 && tenant.closes_streams();
  const bool is_served = ending.kind == Ending::Kind::kAnswered || has_read_enough;
  tenant.net_work += (is_served ? run.time() : -run.time()) - (tenant.net_work / 64);
  if (!is_served) return learn_from_departure(entry, run, tokens);
  pace_.note_answer(run, tokens);
  tenant.cap.note_answer(run, pace_, tenant.started);
  // A stream's client may have a timeout only for the first token.
  if (tenant.departures)
    tenant.departures->note_answer(entry.client, entry.is_stream ? run.queued : run.stay(), now);
}

// A client that leaves says something about the load only if it has spent much of its time waiting,
// or in an engine that its batch has slowed down.
void FairQueue::learn_from_departure(const Entry& entry, const Run& run, Tokens tokens) {
  Tenant& tenant = entry.tenant->second;
  const SteadyTime now = run.ended_at;
  // A queued request has seen nothing of the engine, so the latest one that started speaks for it.
  const bool is_queued = entry.state == State::kWaiting && !running_.empty();
  pace_.note_loss(is_queued ? run_of(running_.back(), now) : run);
  const bool is_timeout = is_same_timeout(run.stay(), std::exchange(tenant.last_stay, run.stay()));
  if (!run.has_queued()) {
    const BatchVerdict verdict = pace_.note_departure(run, tokens);
    tenant.cap.note_departure(run, verdict, tenant.started);
    // A request that started far beyond the present window has probably waited inside the engine.
    const bool has_waited_in_engine = entry.batch_at_start / 2 > window_;
    if (verdict != BatchVerdict::kTooSlow && verdict != BatchVerdict::kNoAnswers &&
        !has_waited_in_engine)
      return;
  }
  // Neither an editor nor a pause begins an overload, because the order of arrival then serves the
  // other clients best.
  const bool is_editor =
      !is_timeout && run.stay() < pace_.long_answer() * 5 / 4 && tenant.net_work > Duration::zero();
  if (!is_overloaded(tenant, now) && (is_editor || pace_.was_paused(entry.added_at, now))) return;
  if (!tenant.departures) tenant.departures.emplace(now);
  tenant.departures->note_departure(entry.client, run.stay(), now);
  if (!pace_.has_answered_since(now - tenant.departures->patience(now))) tenant.unanswered_at = now;
}

// Some clients close every stream when they have read enough. Behind a steady queue that looks like
// a timeout. Once the newest request goes first, they differ: they leave long before the patience
// is over, or long after. That finding lasts until the tenant's clients behave differently.
void FairQueue::learn_own_stops(const Entry& entry, Ending ending, SteadyTime now) {
  Tenant& tenant = entry.tenant->second;
  if (ending.kind == Ending::Kind::kAnswered) {
    tenant.own_stops -= tenant.own_stops / 16;
    return;
  }
  if (!entry.is_stream || ending.output_tokens == 0 || !tenant.departures) return;
  const bool was_found = tenant.closes_streams();
  const Duration usual = tenant.departures->usual_stay();
  const bool is_timeout = is_same_timeout(usual, now - entry.added_at);
  tenant.own_stops += ((is_timeout ? 0 : 1) - tenant.own_stops) / 16;
  if (was_found || !tenant.closes_streams()) return;
  // The departures so far were taken for timeouts.
  tenant.own_stops = 1;
  tenant.departures.reset();
  tenant.cap = {};
}

void FairQueue::forget_old_departures(Tenant& tenant, SteadyTime now) {
  if (!tenant.departures || tenant.departures->patience(now) > Duration::zero()) return;
  tenant.departures.reset();
  tenant.cap = {};
}

bool FairQueue::is_overloaded(const Tenant& tenant, SteadyTime now) {
  return tenant.departures && tenant.departures->is_overloaded(now);
}

// A request shows that its client is patient by outlasting the others. The client's next requests
// need not show it again, and start early enough to be answered within the patience.
bool FairQueue::is_due(const Entry& entry, SteadyTime now) const {
  const Tenant& tenant = entry.tenant->second;
  if (!tenant.departures) return false;
  const Duration wait = now - entry.added_at;
  return tenant.departures->is_outlasted_by(wait, now) ||
         (entry.is_patient && wait >= slack_of(tenant, now) &&
          tenant.departures->is_patient(entry.client, now));
}

bool FairQueue::is_capped(const Tenant& tenant, SteadyTime now) const {
  return tenant.cap.is_reached_by(tenant.started) && batch() >= pace_.uncapped_batch() &&
         is_overloaded(tenant, now);
}

// Returns how long a request may queue and still be answered in time, with a margin. It may be
// negative.
Duration FairQueue::slack_of(const Tenant& tenant, SteadyTime now) const {
  const Duration stay = tenant.departures ? tenant.departures->usual_stay() : Duration::zero();
  if (!pace_.has_answered_since(now - stay)) return Duration::zero();
  return std::min(stay * 3 / 4, stay - (pace_.long_answer() * 9 / 8));
}

bool FairQueue::is_queue_short(const Tenant& tenant, SteadyTime now) const {
  return tenant.departures &&
         static_cast<double>(tenant.waiting) * pace_.mean_answer_seconds() <=
             static_cast<double>(tenant.started + 1) * to_seconds(slack_of(tenant, now));
}

}  // namespace dynamod::placement
