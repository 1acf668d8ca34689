// The queues, the choice of an agent, and the back-off after a failure.
#include "controllers/model/placement/resolver.h"

#include <algorithm>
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

bool is_agent_failure(lora::EndpointReason reason) {
  using enum lora::EndpointReason;
  return reason == kUnreachable || reason == kTimeout || reason == kWorkerStarting ||
         reason == kCapacityExceeded || reason == kAgentDenied;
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

void Resolver::set_agents(const std::string& fleet, const std::vector<Url>& agents) {
  const QueuePtr queue = queue_of(fleet);
  std::map<std::string, std::shared_ptr<Agent>> known;
  for (const auto& agent : std::exchange(queue->agents, {})) known[agent->address.origin()] = agent;
  for (const Url& address : agents) {
    const auto found = known.find(address.origin());
    queue->agents.push_back(found != known.end() ? found->second
                                                 : std::make_shared<Agent>(Agent{address}));
  }
  start_calls(queue);
}

Resolution Resolver::find(const kinds::DynamoModel& model) const {
  const auto found = jobs_.find(model.metadata.key());
  if (found == jobs_.end() || !model.spec.source) return {};
  const Job& job = *found->second;
  const bool is_current = job.uid == model.metadata.uid && job.uri == model.spec.source->uri;
  return is_current ? job.resolution : Resolution{};
}

void Resolver::submit(const std::string& fleet, const kinds::DynamoModel& model) {
  const bool is_known = find(model).since.has_value();
  std::shared_ptr<Job>& job = jobs_[model.metadata.key()];
  if (!is_known) {
    job = std::make_shared<Job>(Job{.model = model.metadata.key(),
                                    .uid = model.metadata.uid,
                                    .uri = model.spec.source->uri,
                                    .resolution = {.since = context_.clock.now()}});
  }
  if (std::exchange(job->resolution.is_running, true)) return;
  const QueuePtr queue = queue_of(fleet);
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
  worker::ResolveOutcome outcome = co_await client_.resolve(address, job->uri);
  --queue->calls;
  --agent->calls;
  job->resolution.is_running = false;
  if (outcome.failure) {
    record_failure(*job, *outcome.failure);
  } else {
    job->resolution.revision = std::move(outcome.revision);
    job->resolution.failure.reset();
  }
  on_change_(job->model);
  start_calls(queue);
  co_return Result<>{};
}

void Resolver::record_failure(Job& job, const worker::Outcome& outcome) {
  const bool is_agents = is_agent_failure(outcome.reason);
  const ResolveBackoff backoff = is_agents ? kAgentBackoff : kSourceBackoff;
  const unsigned factor = 1U << std::min(job.failures++, kResolveDoublingsMax);
  const Duration wait = std::min(backoff.longest, backoff.first * factor);
  job.resolution.retry_at = context_.clock.now() + context_.rng.jitter(wait, kResolveJitter);
  context_.log.error("Failed to resolve a source",
                     {{"model", job.model.text()},
                      {"reason", std::string(to_string(outcome.reason))},
                      {"error", outcome.message}});
  std::optional<Failure>& failure = job.resolution.failure;
  // Messages differ in addresses and request IDs, which are not worth a status write.
  if (failure && failure->reason == outcome.reason) return;
  if (!is_agents || (!failure && job.failures > kQuietAgentFailures))
    failure = Failure{outcome.reason, outcome.message};
}

}  // namespace dynamod::controllers::model
