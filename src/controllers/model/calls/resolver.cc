// The queues, the choice of an agent, and the back-off after a failure.
#include "controllers/model/calls/resolver.h"

#include <algorithm>
#include <array>
#include <utility>

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kResolvesPerAgent = 8;    // an agent also serves requests
constexpr std::size_t kResolvesPerFleet = 128;  // all of them may read one store
// A failure of the agent is reported only if the next agents fail too.
constexpr unsigned kQuietAgentFailures = 2;
constexpr unsigned kResolveDoublingsMax = 5;
constexpr double kResolveJitter = 0.1;

struct ResolveBackoff {
  Duration first;
  Duration longest;
};

constexpr ResolveBackoff kAgentBackoff{std::chrono::seconds(1), std::chrono::seconds(30)};
// Thousands of models may name a store that is gone.
constexpr ResolveBackoff kSourceBackoff{std::chrono::seconds(30), std::chrono::minutes(5)};

}  // namespace

bool is_agent_failure(lora::EndpointReason reason) {
  using enum lora::EndpointReason;
  return reason == kUnreachable || reason == kTimeout || reason == kWorkerStarting ||
         reason == kCapacityExceeded || reason == kAgentDenied;
}

Resolver::Resolver(const Context& context, worker::WorkerClient& client, OnChange on_change)
    : context_(context),
      client_(client),
      on_change_(std::move(on_change)),
      tasks_(context.executor) {}

Resolver::QueuePtr Resolver::queue_of(const QueueKey& key) {
  QueuePtr& queue = fleets_[key];
  if (!queue) queue = std::make_shared<Queue>();
  return queue;
}

void Resolver::set_agents(const std::string& fleet, const std::vector<Candidate>& agents) {
  for (const bool needs_terms : {false, true}) {
    const QueuePtr queue = queue_of({fleet, needs_terms});
    std::map<std::string, std::shared_ptr<Agent>> known;
    for (const auto& agent : std::exchange(queue->agents, {}))
      known[agent->address.origin()] = agent;
    for (const Candidate& candidate : agents) {
      if (needs_terms && !candidate.enforces_terms) continue;
      std::shared_ptr<Agent>& agent = known[candidate.address.origin()];
      if (!agent) agent = std::make_shared<Agent>(Agent{candidate.address});
      agent->enforces_terms = candidate.enforces_terms;
      queue->agents.push_back(agent);
    }
    start_calls(queue);
  }
}

bool Resolver::has_agent(const std::string& fleet, const SourceView& source) const {
  const auto found = fleets_.find({fleet, source.needs_agent});
  return found != fleets_.end() && !found->second->agents.empty();
}

bool Resolver::is_busy(const std::string& fleet) const {
  const auto is_wanted = [](const std::weak_ptr<Job>& job) { return !job.expired(); };
  return std::ranges::any_of(std::array{false, true}, [&](bool needs_terms) {
    const auto found = fleets_.find({fleet, needs_terms});
    return found != fleets_.end() &&
           (found->second->calls > 0 || std::ranges::any_of(found->second->waiting, is_wanted));
  });
}

void Resolver::forget_fleet(const std::string& fleet) {
  for (const bool needs_terms : {false, true}) fleets_.erase({fleet, needs_terms});
}

// Drops the job of an earlier source.
std::shared_ptr<Resolver::Job> Resolver::find_job(const kinds::DynamoModel& model,
                                                  const SourceView& source) {
  const auto found = jobs_.find(model.metadata.key());
  if (found == jobs_.end()) return nullptr;
  const Job& job = *found->second;
  if (job.uid == model.metadata.uid && job.uri == model.spec.source->uri &&
      same_terms(job.terms, source.terms))
    return found->second;
  jobs_.erase(found);
  return nullptr;
}

std::shared_ptr<Resolver::Job> Resolver::add_job(const kinds::DynamoModel& model,
                                                 const SourceView& source) {
  return jobs_[model.metadata.key()] = std::make_shared<Job>(Job{.model = model.metadata.key(),
                                                                 .uid = model.metadata.uid,
                                                                 .uri = model.spec.source->uri,
                                                                 .terms = source.terms});
}

Resolution Resolver::find(const kinds::DynamoModel& model, const SourceView& source) {
  std::shared_ptr<Job> job = find_job(model, source);
  if (!job && source.interval) {
    job = add_job(model, source);
    job->resolution.generation = model.status.observed_generation;
    job->resolution.next_at = context_.clock.now() + context_.rng.jitter(*source.interval / 2, 1.0);
  }
  return job ? job->resolution : Resolution{};
}

void Resolver::submit(const std::string& fleet, const kinds::DynamoModel& model,
                      const SourceView& source) {
  std::shared_ptr<Job> job = find_job(model, source);
  if (!job) job = add_job(model, source);
  Resolution& resolution = job->resolution;
  if (std::exchange(resolution.is_running, true)) return;
  if (!resolution.since) resolution.since = context_.clock.now();
  resolution.generation = model.metadata.generation;
  resolution.asked_request = source.request;
  job->interval = source.interval;
  const QueuePtr queue = queue_of({fleet, source.needs_agent});
  // Without agents nothing leaves the queue, so the jobs of edited models are dropped here.
  if (queue->waiting.size() > 2 * jobs_.size())
    std::erase_if(queue->waiting, [](const auto& waiting) { return waiting.expired(); });
  queue->waiting.emplace_back(job);
  start_calls(queue);
}

// The least busy agent is next. Equals take turns, so a retry goes to another agent.
void Resolver::start_calls(const QueuePtr& queue) {
  const auto& agents = queue->agents;
  while (!queue->waiting.empty() && !agents.empty() && queue->calls < kResolvesPerFleet) {
    std::size_t best = queue->next_agent % agents.size();
    for (std::size_t step = 1; step < agents.size() && agents[best]->calls > 0; ++step) {
      const std::size_t other = (queue->next_agent + step) % agents.size();
      if (agents[other]->calls < agents[best]->calls) best = other;
    }
    if (agents[best]->calls >= kResolvesPerAgent) return;
    std::shared_ptr<Job> job = queue->waiting.front().lock();
    queue->waiting.pop_front();
    if (!job) continue;
    queue->next_agent = best + 1;
    ++queue->calls;
    ++agents[best]->calls;
    tasks_.spawn("resolve a source", call(queue, agents[best], std::move(job)));
  }
}

Async<> Resolver::call(QueuePtr queue, std::shared_ptr<Agent> agent, std::shared_ptr<Job> job) {
  const worker::WorkerAddress address(agent->address, job->model.ns);
  const lora::SourceTerms terms =
      job->terms && agent->enforces_terms ? *job->terms : lora::SourceTerms();
  worker::ResolveOutcome outcome = co_await client_.resolve(address, job->uri, terms);
  --queue->calls;
  --agent->calls;
  job->resolution.is_running = false;
  if (outcome.failure) {
    record_failure(*job, *outcome.failure);
  } else {
    record_success(*job, std::move(outcome));
  }
  on_change_(job->model);
  start_calls(queue);
  co_return Result<>{};
}

void Resolver::record_success(Job& job, worker::ResolveOutcome outcome) {
  Resolution& resolution = job.resolution;
  resolution.revision = std::move(outcome.revision);
  resolution.digest = std::move(outcome.digest);
  resolution.failure.reset();
  resolution.answered_request = resolution.asked_request;
  job.failures = 0;
  const Duration wait = job.interval.value_or(kSourceBackoff.first);
  resolution.next_at = context_.clock.now() + context_.rng.jitter(wait, kResolveJitter);
}

void Resolver::record_failure(Job& job, const worker::Outcome& outcome) {
  const bool is_agents = is_agent_failure(outcome.reason);
  const ResolveBackoff backoff = is_agents ? kAgentBackoff : kSourceBackoff;
  const unsigned factor = 1U << std::min(job.failures++, kResolveDoublingsMax);
  const Duration wait =
      std::min({backoff.longest, backoff.first * factor, job.interval.value_or(Duration::max())});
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
  if (failure && failure->reason == outcome.reason && job.resolution.asked_request.empty()) return;
  if (!is_agents || (!failure && job.failures > kQuietAgentFailures))
    failure = Failure{outcome.reason, outcome.message};
}

}  // namespace dynamod::controllers::model
