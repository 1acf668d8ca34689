#include "controllers/model/planning/trial_round.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "controllers/model/planning/peers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

// Each edit and each request in an annotation is a fresh attempt.
std::size_t attempt_of(const kinds::DynamoModel& model) {
  return std::hash<std::string_view>()(model.metadata.annotation(kinds::kReconcileAnnotation)) +
         (3 * std::hash<std::string_view>()(model.metadata.annotation(kinds::kRetryAnnotation))) +
         static_cast<std::size_t>(model.metadata.generation);
}

}  // namespace

std::vector<const WorkerView*> rank_workers(const ModelWorld& world, const TrialProgress* progress,
                                            std::size_t count) {
  std::set<Text> holders;
  for (const DemandReport& report : world.demand) {
    if (!report.failure) holders.insert(report.pod_uid);
  }
  for (const EndpointView& endpoint : world.endpoints) {
    if (endpoint.adapter(world.name()).listed) holders.insert(endpoint.worker->pod_uid);
  }
  const auto has_loaded = [&](const WorkerView& worker) {
    if (progress == nullptr) return false;
    const auto copy = progress->copies.find(worker.pod_uid);
    return copy != progress->copies.end() && copy->second.state == TrialCopy::State::kLoaded;
  };

  const std::uint64_t key = placement::rendezvous_key(world.name());
  std::vector<std::tuple<bool, bool, std::uint64_t, const WorkerView*>> ranks;
  for (const WorkerView& worker : *world.workers) {
    if (!worker.is_usable() || !worker.traits.has_agent) continue;
    ranks.emplace_back(has_loaded(worker), holders.contains(worker.pod_uid),
                       placement::rendezvous_score(key, worker.key), &worker);
  }
  const auto end = ranks.begin() + static_cast<std::ptrdiff_t>(std::min(count, ranks.size()));
  std::ranges::partial_sort(ranks, end, std::greater());
  std::vector<const WorkerView*> ranked;
  for (auto rank = ranks.begin(); rank != end; ++rank) ranked.push_back(std::get<3>(*rank));
  return ranked;
}

TrialRound::TrialRound(const ModelWorld& world, Track track, ModelVersion version, std::string name,
                       SteadyTime now)
    : world_(world),
      trial_{.track = track,
             .version = std::move(version),
             .name = std::move(name),
             .attempt = attempt_of(*world.model)},
      now_(now) {
  static const TrialProgress kNoProgress;
  const auto found = world.trials.find(track);
  const bool has_begun =
      found != world.trials.end() && is_same_trial(found->second.version, trial_.version);
  progress_ = has_begun ? &found->second : &kNoProgress;
}

const TrialCopy& TrialRound::copy_on(const WorkerView& worker) const {
  static const TrialCopy kNoCopy;
  const auto found = progress_->copies.find(worker.pod_uid);
  if (found == progress_->copies.end() || found->second.incarnation != worker.incarnation)
    return kNoCopy;
  const TrialCopy& copy = found->second;
  const bool counts =
      copy.attempt == trial_.attempt || copy.state == TrialCopy::State::kLoaded || copy.is_running;
  return counts ? copy : kNoCopy;
}

void TrialRound::ask(const WorkerView& worker) {
  using State = TrialCopy::State;
  const TrialCopy& copy = copy_on(worker);
  asked_.push_back(&worker);
  ++tally_.asked;
  tally_.is_running |= copy.is_running;
  if (copy.state == State::kUnknown) {
    ++tally_.unknown;
    tally_.inherited += worker.predates_process ? 1 : 0;
  } else if (copy.state == State::kLoaded) {
    ++tally_.loaded;
    if (tally_.holder == nullptr) tally_.holder = &worker;
    tally_.loaded_at = std::max(tally_.loaded_at, copy.loaded_at);
    if (tally_.digest.empty()) tally_.digest = copy.digest;
  } else if (copy.state != State::kLoading) {
    if (!tally_.failure || (copy.has_failed() && tally_.failed == 0))
      tally_.failure = {copy.failure.reason, copy.failure.message, worker.pod_name};
    ++(copy.has_failed() ? tally_.failed : tally_.refused);
    tally_.without_room += copy.lacks_slot ? 1 : 0;
    tally_.has_no_output |= copy.state == State::kNoOutput;
  }
}

void TrialRound::ask(const std::set<Text>& pod_uids) {
  for (const WorkerView& worker : *world_.workers) {
    if (worker.takes_trials() && pod_uids.contains(worker.pod_uid)) ask(worker);
  }
}

void TrialRound::ask_spares(bool after_failures) {
  const auto needs_spare = [&] {
    return tally_.spares < kTrialSparesMax &&
           tally_.asked == tally_.refused + (after_failures ? tally_.failed : 0);
  };
  if (!needs_spare()) return;
  for (const WorkerView* worker : rank_workers(world_, progress_, world_.workers->size())) {
    if (!needs_spare()) break;
    const bool has_other_role = !asked_.empty() && worker->prefills() != asked_[0]->prefills();
    if (has_other_role || std::ranges::find(asked_, worker) != asked_.end()) continue;
    ++tally_.spares;
    ask(*worker);
  }
}

TrialCopy::State TrialRound::ask_partner() {
  const WorkerView& holder = *tally_.holder;
  const auto has_other_role = [&](const WorkerView& other) {
    return other.graph == holder.graph && other.is_prefill != holder.is_prefill;
  };
  if (std::ranges::none_of(*world_.workers, has_other_role)) return TrialCopy::State::kLoaded;
  for (const WorkerView* worker : rank_workers(world_, progress_, world_.workers->size())) {
    if (!has_other_role(*worker) || worker->generation != holder.generation) continue;
    ask(*worker);
    return copy_on(*worker).state;
  }
  return TrialCopy::State::kRefused;
}

TrialPlan& TrialRound::finish(Agenda& agenda, const Period& period) {
  std::optional<Holders> holders;
  for (const WorkerView* worker : period ? std::span(asked_) : std::span<const WorkerView*>()) {
    const TrialCopy& copy = copy_on(*worker);
    const std::optional<Duration> wait = period(*worker, copy);
    const bool is_due = !copy.is_running && (!copy.at || (wait && *copy.at + *wait <= now_));
    if (wait) wake_at(agenda.recheck_at, (is_due || copy.is_running ? now_ : *copy.at) + *wait);
    if (!is_due) continue;
    if (!holders) holders = holders_of(world_, trial_.version);
    trial_.calls.push_back({worker, hints_for(*holders, *worker)});
  }
  return agenda.trials.emplace_back(std::move(trial_));
}

}  // namespace dynamod::controllers::model
