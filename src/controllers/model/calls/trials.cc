#include "controllers/model/calls/trials.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kTrialCallsPerWorker = 4;  // its agent also serves requests
// A long load is asked for again after this time, so that it does not keep other calls waiting.
constexpr Duration kEnsureHold = std::chrono::seconds(10);
// Bounds the calls to an agent that answers "loading" without holding the request.
constexpr Duration kEnsurePause = std::chrono::milliseconds(250);

const char* failure_title(Track track) {
  if (track == Track::kCanary) return "Failed to load a canary";
  return track == Track::kWanted ? "Failed to load an update" : "A check of a model failed";
}

}  // namespace

Trials::Trials(Services services, Enqueue enqueue)
    : services_(services), enqueue_(std::move(enqueue)), tasks_(services.executor) {}

std::map<Track, TrialProgress> Trials::find(const kinds::DynamoModel& model) const {
  std::map<Track, TrialProgress> trials;
  const auto found = runs_.empty() ? runs_.end() : runs_.find(model.metadata.key());
  if (found == runs_.end()) return trials;
  for (const auto& [track, run] : found->second) {
    if (run->uid == model.metadata.uid) trials.emplace(track, run->progress);
  }
  return trials;
}

void Trials::apply(const kinds::DynamoModel& model, const std::vector<TrialPlan>& plans) {
  if (plans.empty()) {
    if (!runs_.empty()) forget(model.metadata.key());
    return;
  }
  std::map<Track, RunPtr>& runs = runs_[model.metadata.key()];
  std::map<Track, RunPtr> before = std::exchange(runs, {});
  for (const TrialPlan& plan : plans) {
    RunPtr run = before[plan.track];
    if (!run || run->uid != model.metadata.uid ||
        !is_same_trial(run->progress.version, plan.version)) {
      run = std::make_shared<Run>(
          Run{.model = model.metadata.key(),
              .uid = model.metadata.uid,
              .track = plan.track,
              .progress = {.version = plan.version, .since = services_.clock.now()}});
    }
    runs.emplace(plan.track, run);
    if (std::exchange(run->progress.attempt, plan.attempt) != plan.attempt)
      run->progress.deaths = 0;
    run->progress.gateway_seen_at = plan.gateway_seen_at;
    std::erase_if(run->progress.copies, [this](const auto& entry) {
      const WorkerQueue* worker = services_.pool.find(entry.first);
      return worker == nullptr || worker->identity().incarnation != entry.second.incarnation;
    });
    for (const TrialCall& call : plan.calls) submit(run, plan, call);
  }
}

void Trials::submit(const RunPtr& run, const TrialPlan& plan, const TrialCall& call) {
  const WorkerView& worker = *call.worker;
  record_call(run->progress.copies[worker.pod_uid], worker, plan.attempt, services_.clock.now());
  const bool is_check = plan.track == Track::kAccepted;
  const QueueKey key{worker.pod_uid, is_check};
  Queue& queue = queues_[key];
  queue.waiting.push_back({.run = run,
                           .incarnation = worker.incarnation,
                           .request = {.name = plan.name,
                                       .uid = run->uid,
                                       .uri = plan.version.uri,
                                       .revision = plan.version.revision,
                                       .terms = demand_terms(plan.version),
                                       .hold = kEnsureHold,
                                       .peers = call.hints.peers,
                                       .known_digest = call.hints.digest,
                                       .is_canary = !is_check && worker.traits.holds_versions,
                                       .is_check = is_check}});
  if (queue.running == kTrialCallsPerWorker) return;
  ++queue.running;
  tasks_.spawn("try a version", drain(key));
}

Async<> Trials::drain(QueueKey key) {
  while (!queues_.at(key).waiting.empty()) {
    Call call = std::move(queues_.at(key).waiting.front());
    queues_.at(key).waiting.pop_front();
    if (!call.run.expired()) co_await ensure(key.first, std::move(call));
  }
  if (--queues_.at(key).running == 0) queues_.erase(key);
  co_return Result<>{};
}

Task<> Trials::ensure(Text pod_uid, Call call) {
  using Answered = worker::EnsureOutcome::Kind;
  const WorkerQueue* queue = services_.pool.find(pod_uid);
  // Another pod may have its address by now.
  if (queue == nullptr || queue->identity().incarnation != call.incarnation) {
    enqueue_(call.run.lock()->model);
    co_return;
  }
  const std::string pod = queue->identity().pod_name.str();
  const worker::WorkerAddress address = queue->identity().worker_address();
  const worker::EnsureOutcome outcome = co_await services_.client.ensure(address, call.request);
  if (outcome.kind == Answered::kLoading) co_await services_.clock.sleep_for(kEnsurePause);

  const RunPtr run = call.run.lock();
  if (!run) co_return;
  if (outcome.has_engine_died) ++run->progress.deaths;
  if (outcome.kind != Answered::kLoaded && outcome.kind != Answered::kLoading) {
    services_.log.error(failure_title(run->track),
                        {{"model", run->model.text()},
                         {"pod", pod},
                         {"reason", std::string(to_string(outcome.reason))},
                         {"error", outcome.message}});
  }
  const auto found = run->progress.copies.find(pod_uid);
  bool is_news = true;
  if (found != run->progress.copies.end() && found->second.incarnation == call.incarnation) {
    is_news = found->second.state != TrialCopy::State::kLoaded || outcome.kind != Answered::kLoaded;
    record_answer(found->second, run->track, outcome, services_.clock.now());
  }
  if (is_news) enqueue_(run->model);
}

}  // namespace dynamod::controllers::model
