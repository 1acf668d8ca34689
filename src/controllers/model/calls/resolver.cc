#include "controllers/model/calls/resolver.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace dynamod::controllers::model {

namespace {

struct ResolveLimits {
  std::size_t per_agent;  // An agent also serves requests.
  std::size_t per_fleet;  // All agents may read one store.
};

constexpr ResolveLimits kAttendedLimits{8, 128};
// Unattended calls leave room for new models, because a download keeps each of them for long.
constexpr ResolveLimits kUnattendedLimits{6, 96};
// These apply to a lane without a running call, because a store that hangs keeps slots for minutes.
constexpr ResolveLimits kReserveLimits{16, 192};
// A failure of the agent is reported only if the next agents fail too.
constexpr unsigned kQuietAgentFailures = 2;
constexpr double kResolveJitter = 0.1;
constexpr Duration kAgentRetryFirst = std::chrono::seconds(1);
constexpr Duration kAgentRetryMax = std::chrono::seconds(30);
// Thousands of models may name a store that is gone.
constexpr Duration kSourceRetryFirst = std::chrono::seconds(30);
constexpr Duration kSourceRetryMax = std::chrono::minutes(5);
// With at most this many jobs, retries during an outage are more frequent, so that its end is
// noticed sooner: the pause starts at kOutageRetryFirst, and doubles after every six failures.
constexpr std::size_t kFewJobs = 64;
constexpr Duration kOutageRetryFirst = std::chrono::seconds(5);

// Whether a resolve failed because of the agent and not the source, so that another may succeed.
bool is_agent_failure(lora::EndpointReason reason) {
  using enum lora::EndpointReason;
  return reason == kUnreachable || reason == kTimeout || reason == kWorkerStarting ||
         reason == kCapacityExceeded || reason == kVolumeFailed || reason == kAgentDenied;
}

// Whether an agent that has the files could succeed all the same.
bool may_be_cached(lora::EndpointReason reason) {
  using enum lora::EndpointReason;
  return reason == kSourceUnavailable || reason == kDigestMismatch || is_agent_failure(reason);
}

}  // namespace

Resolver::Resolver(const Context& context, worker::WorkerClient& client, OnChange on_change)
    : context_(context),
      client_(client),
      on_change_(std::move(on_change)),
      tasks_(context.executor) {}

Resolver::QueuePtr Resolver::queue_of(const std::string& fleet) {
  QueuePtr& queue = fleets_[fleet];
  if (!queue) queue = std::make_shared<Queue>();
  return queue;
}

void Resolver::set_workers(const std::string& fleet, const std::vector<WorkerView>& workers) {
  const QueuePtr queue = queue_of(fleet);
  std::map<std::string, std::shared_ptr<Agent>> known;
  for (const auto& agent : std::exchange(queue->agents, {})) known[agent->address.origin()] = agent;
  for (const WorkerView& worker : workers) {
    if (!worker.answers() || !worker.traits.has_agent || worker.terminating) continue;
    std::shared_ptr<Agent>& agent = known[worker.address.origin()];
    if (!agent) agent = std::make_shared<Agent>(Agent{worker.address});
    queue->agents.push_back(agent);
  }
  for (const WorkerView& worker : workers) {
    if (worker.answers() && worker.terminating) known.erase(worker.address.origin());
  }
  for (const auto& agent : queue->agents) known.erase(agent->address.origin());
  for (const auto& [origin, lost] : known) {
    if (queue->agents.empty()) break;
    for (const auto& interruption : std::exchange(lost->running, {})) interruption->interrupt();
  }
  start_calls(queue);
}

bool Resolver::has_agent(const std::string& fleet) const {
  const auto found = fleets_.find(fleet);
  return found != fleets_.end() && !found->second->agents.empty();
}

bool Resolver::is_busy(const std::string& fleet) const {
  const auto found = fleets_.find(fleet);
  if (found == fleets_.end()) return false;
  Queue& queue = *found->second;
  queue.drop_forgotten_jobs();
  return queue.calls.running() + queue.calls.waiting() > 0;
}

void Resolver::Queue::drop_forgotten_jobs() {
  calls.erase_waiting([](const std::weak_ptr<Job>& job) { return job.expired(); });
}

// Returns the job for this version, or null. A job for another version is dropped.
std::shared_ptr<Resolver::Job> Resolver::find_job(const kinds::DynamoModel& model, Track track,
                                                  const ModelVersion& version) {
  const auto found = jobs_.find({model.metadata.key(), track});
  if (found == jobs_.end()) return nullptr;
  const ModelVersion& asked = found->second->call.version;
  if (found->second->uid == model.metadata.uid && asked.uri == version.uri &&
      same_terms(asked.terms, version.terms))
    return found->second;
  jobs_.erase(found);
  return nullptr;
}

std::shared_ptr<Resolver::Job> Resolver::add_job(const kinds::DynamoModel& model, Track track,
                                                 const ModelVersion& version) {
  return jobs_[{model.metadata.key(), track}] = std::make_shared<Job>(
             Job{model.metadata.key(), model.metadata.uid, {.track = track, .version = version}});
}

Resolution Resolver::find(const kinds::DynamoModel& model, Track track,
                          const ModelVersion& version) {
  const std::shared_ptr<Job> job = jobs_.empty() ? nullptr : find_job(model, track, version);
  return job ? job->resolution : Resolution{};
}

void Resolver::refuse(const kube::ObjectKey& model, Track track, const Failure& failure) {
  const auto job = jobs_.find({model, track});
  if (job == jobs_.end()) return;
  Resolution& resolution = job->second->resolution;
  resolution.revision.clear();
  resolution.digest.clear();
  resolution.summary = {};
  resolution.failure = failure;
  on_change_(model);
}

void Resolver::forget(const kube::ObjectKey& model, std::span<const Track> kept) {
  auto job = jobs_.lower_bound({model, Track::kWanted});
  while (job != jobs_.end() && job->first.first == model)
    job = std::ranges::count(kept, job->first.second) > 0 ? std::next(job) : jobs_.erase(job);
}

void Resolver::submit(const std::string& fleet, const kinds::DynamoModel& model,
                      const ResolveCall& call) {
  std::shared_ptr<Job> job = call.is_fresh ? nullptr : find_job(model, call.track, call.version);
  if (!job) job = add_job(model, call.track, call.version);
  Resolution& resolution = job->resolution;
  if (std::exchange(resolution.is_running, true)) return;
  if (!resolution.since) resolution.since = context_.clock.now();
  resolution.generation = model.metadata.generation;
  resolution.asked_request = call.request;
  job->call = call;
  // If no cache has a required digest, the likeliest agent reads the source.
  auto& caches = job->call.caches;
  if ((call.version.is_pinned() || !call.digest.empty()) && caches.size() > 1)
    caches.push_back(call.caches.front());
  const QueuePtr queue = queue_of(fleet);
  // Without agents nothing leaves the queue, so the jobs of edited models are dropped here.
  if (queue->calls.waiting() > 2 * jobs_.size()) queue->drop_forgotten_jobs();
  CallUrgency urgency = call.is_unattended ? CallUrgency::kInUse : CallUrgency::kAwaited;
  if (job->failures > 0) urgency = CallUrgency::kFailing;
  queue->calls.push({urgency, lane_origin(model, call.version.uri)}, job);
  start_calls(queue);
}

// An agent whose cache may have the version comes first, and otherwise the least busy one. Equals
// take turns, so a retry goes to another agent. Returns its index, or nothing if the job must wait.
std::optional<std::size_t> Resolver::choose_agent(const Queue& queue, const Job& job,
                                                  std::size_t lane_calls) {
  const auto& agents = queue.agents;
  ResolveLimits limits = job.call.is_unattended ? kUnattendedLimits : kAttendedLimits;
  if (lane_calls == 0) limits = kReserveLimits;
  if (queue.calls.running() >= limits.per_fleet) return std::nullopt;
  const auto if_free = [&](std::size_t index) {
    return agents[index]->calls < limits.per_agent ? std::optional(index) : std::nullopt;
  };
  for (const std::string& cache : job.call.caches) {
    const auto found =
        std::ranges::find(agents, cache, [](const auto& agent) { return agent->address.origin(); });
    if (found != agents.end()) return if_free(static_cast<std::size_t>(found - agents.begin()));
  }
  std::size_t best = queue.next_agent % agents.size();
  for (std::size_t step = 1; step < agents.size() && agents[best]->calls > 0; ++step) {
    const std::size_t other = (queue.next_agent + step) % agents.size();
    if (agents[other]->calls < agents[best]->calls) best = other;
  }
  return if_free(best);
}

void Resolver::start_calls(const QueuePtr& queue) {
  const auto has_room = [](const auto& agent) { return agent->calls < kReserveLimits.per_agent; };
  while (queue->calls.running() < kReserveLimits.per_fleet &&
         std::ranges::any_of(queue->agents, has_room)) {
    std::size_t index = 0;  // The last job that may start has chosen this agent.
    auto next = queue->calls.start_next(
        [&](CallUrgency, std::size_t lane_calls, const std::weak_ptr<Job>& waiting) {
          const std::shared_ptr<Job> job = waiting.lock();
          const auto chosen = job ? choose_agent(*queue, *job, lane_calls) : std::nullopt;
          index = chosen.value_or(index);
          return !job || chosen.has_value();
        });
    if (!next) return;
    std::shared_ptr<Job> job = next->second.lock();
    if (!job) {
      queue->calls.finish(next->first);
      continue;
    }
    const std::shared_ptr<Agent> agent = queue->agents[index];
    std::vector<std::string>& caches = job->call.caches;
    const auto asked = std::ranges::find(caches, agent->address.origin());
    if (asked == caches.end()) queue->next_agent = index + 1;
    caches.erase(caches.begin(), asked == caches.end() ? asked : std::next(asked));
    ++agent->calls;
    tasks_.spawn("resolve a source", call(queue, std::move(next->first), agent, std::move(job)));
  }
}

Async<> Resolver::call(QueuePtr queue, CallLane lane, std::shared_ptr<Agent> agent,
                       std::shared_ptr<Job> job) {
  const ModelVersion version = job->call.version;
  const worker::WorkerAddress address(agent->address, job->model.ns);
  lora::SourceTerms terms = version.terms ? *version.terms : lora::SourceTerms();
  if (!job->call.digest.empty()) terms.digest = job->call.digest;
  const bool names_model = job->call.takes_cache || job->call.reads_files;
  worker::ResolveHints hints{.uid = names_model ? job->uid : "",
                             .wants_digest = job->call.reads_files};
  // Only the last call waits for a slow source, so one that hangs hides no agent's cache.
  if (!terms.digest.empty() && !job->call.caches.empty()) hints.listing_limit = Duration::zero();
  const auto interruption = std::make_shared<Interruption>();
  agent->running.insert(interruption);
  auto asking = ask(address, version.uri, terms, hints);
  auto answered = co_await interruptible(interruption, std::move(asking));
  agent->running.erase(interruption);
  queue->calls.finish(lane);
  --agent->calls;
  if (!answered) {
    queue->calls.push_front(lane, job);
    start_calls(queue);
    co_return Result<>{};
  }
  worker::ResolveOutcome outcome = **std::move(answered);
  if (outcome.failure && !job->call.caches.empty() && may_be_cached(outcome.failure->reason)) {
    queue->calls.push_front(lane, job);
    start_calls(queue);
    co_return Result<>{};
  }
  job->resolution.is_running = false;
  if (outcome.failure) {
    record_failure(*job, *outcome.failure);
  } else {
    record_success(*job, std::move(outcome));
    job->resolution.agent = agent->address.origin();
  }
  on_change_(job->model);
  start_calls(queue);
  co_return Result<>{};
}

Async<worker::ResolveOutcome> Resolver::ask(worker::WorkerAddress address, std::string uri,
                                            lora::SourceTerms terms, worker::ResolveHints hints) {
  co_return co_await client_.resolve(std::move(address), std::move(uri), std::move(terms),
                                     std::move(hints));
}

void Resolver::record_success(Job& job, worker::ResolveOutcome outcome) {
  Resolution& resolution = job.resolution;
  resolution.revision = std::move(outcome.revision);
  resolution.digest = std::move(outcome.digest);
  resolution.summary = std::move(outcome.summary);
  resolution.failure.reset();
  resolution.answered_request = resolution.asked_request;
  job.failures = 0;
  const Duration wait = std::min(job.call.interval.value_or(Duration::max()), kSourceRetryFirst);
  resolution.next_at = context_.clock.now() + context_.rng.jitter(wait, kResolveJitter);
}

void Resolver::record_failure(Job& job, const worker::Outcome& outcome) {
  const bool is_agents = is_agent_failure(outcome.reason);
  // The agent goes on with a download that outlasts the call, and a later call gets its result.
  if (job.call.reads_files && outcome.reason == lora::EndpointReason::kTimeout) job.failures = 0;
  Duration wait = backoff(kSourceRetryFirst, job.failures, kSourceRetryMax);
  if (is_agents) wait = backoff(kAgentRetryFirst, job.failures, kAgentRetryMax);
  if (outcome.reason == lora::EndpointReason::kSourceUnavailable && jobs_.size() <= kFewJobs)
    wait = backoff(kOutageRetryFirst, job.failures / 6, kSourceRetryMax);
  wait = std::min(wait, job.call.interval.value_or(Duration::max()));
  ++job.failures;
  job.resolution.next_at = context_.clock.now() + context_.rng.jitter(wait, kResolveJitter);
  context_.log.error("Failed to resolve a source",
                     {{"model", job.model.text()},
                      {"reason", std::string(to_string(outcome.reason))},
                      {"error", outcome.message}});
  if (!is_agents || job.failures > kQuietAgentFailures)
    job.resolution.answered_request = job.resolution.asked_request;
  std::optional<Failure>& failure = job.resolution.failure;
  // Messages differ in addresses and request IDs, which are not worth a status write. A request
  // causes one anyway, and its sender needs the current message.
  if (failure && failure->reason == outcome.reason && failure->cause == outcome.cause &&
      job.resolution.asked_request.empty())
    return;
  if (!is_agents || (!failure && job.failures > kQuietAgentFailures))
    failure = Failure{outcome.reason, outcome.message, {}, outcome.cause};
}

}  // namespace dynamod::controllers::model
