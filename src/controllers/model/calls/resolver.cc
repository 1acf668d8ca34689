#include "controllers/model/calls/resolver.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kResolvesPerAgent = 8;    // an agent also serves requests
constexpr std::size_t kResolvesPerFleet = 128;  // all of them may read one store
// Unattended calls leave room for new models, because a download keeps each of them for long.
constexpr std::size_t kUnattendedPerAgent = kResolvesPerAgent * 3 / 4;
constexpr std::size_t kUnattendedPerFleet = kResolvesPerFleet * 3 / 4;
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
  const auto is_wanted = [](const std::weak_ptr<Job>& job) { return !job.expired(); };
  const auto found = fleets_.find(fleet);
  return found != fleets_.end() &&
         (found->second->calls > 0 || std::ranges::any_of(found->second->waiting, is_wanted));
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
  if (queue->waiting.size() > 2 * jobs_.size())
    std::erase_if(queue->waiting, [](const auto& waiting) { return waiting.expired(); });
  const auto is_passed = [&call](const std::weak_ptr<Job>& waiting) {
    const std::shared_ptr<Job> other = waiting.lock();
    return !call.is_unattended && (!other || other->call.is_unattended);
  };
  const auto last = std::find_if_not(queue->waiting.rbegin(), queue->waiting.rend(), is_passed);
  queue->waiting.emplace(last.base(), job);
  start_calls(queue);
}

// An agent whose cache may have the version comes first, and otherwise the least busy one. Equals
// take turns, so a retry goes to another agent. Null if the job has to wait.
std::shared_ptr<Resolver::Agent> Resolver::choose_agent(Queue& queue, Job& job) {
  const auto& agents = queue.agents;
  if (job.call.is_unattended && queue.calls >= kUnattendedPerFleet) return nullptr;
  const std::size_t calls_max = job.call.is_unattended ? kUnattendedPerAgent : kResolvesPerAgent;
  while (!job.call.caches.empty()) {
    const auto found = std::ranges::find(agents, job.call.caches.front(),
                                         [](const auto& agent) { return agent->address.origin(); });
    if (found != agents.end() && (*found)->calls >= calls_max) return nullptr;
    job.call.caches.erase(job.call.caches.begin());
    if (found != agents.end()) return *found;
  }
  std::size_t best = queue.next_agent % agents.size();
  for (std::size_t step = 1; step < agents.size() && agents[best]->calls > 0; ++step) {
    const std::size_t other = (queue.next_agent + step) % agents.size();
    if (agents[other]->calls < agents[best]->calls) best = other;
  }
  if (agents[best]->calls >= calls_max) return nullptr;
  queue.next_agent = best + 1;
  return agents[best];
}

void Resolver::start_calls(const QueuePtr& queue) {
  while (!queue->waiting.empty() && !queue->agents.empty() && queue->calls < kResolvesPerFleet) {
    std::shared_ptr<Job> job = queue->waiting.front().lock();
    const std::shared_ptr<Agent> agent = job ? choose_agent(*queue, *job) : nullptr;
    if (job && !agent) return;
    queue->waiting.pop_front();
    if (!job) continue;
    ++queue->calls;
    ++agent->calls;
    tasks_.spawn("resolve a source", call(queue, agent, std::move(job)));
  }
}

Async<> Resolver::call(QueuePtr queue, std::shared_ptr<Agent> agent, std::shared_ptr<Job> job) {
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
  --queue->calls;
  --agent->calls;
  if (!answered) {
    queue->waiting.emplace_front(job);
    start_calls(queue);
    co_return Result<>{};
  }
  worker::ResolveOutcome outcome = **std::move(answered);
  if (outcome.failure && !job->call.caches.empty() && may_be_cached(outcome.failure->reason)) {
    queue->waiting.emplace_front(job);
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
