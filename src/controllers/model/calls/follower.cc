#include "controllers/model/calls/follower.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text/timestamp.h"
#include "base/with_timeout.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/following.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"
#include "protocol/lora/inner_prefix.h"

namespace dynamod::controllers::model {

namespace {

// A store that has not listed the files by then counts as down.
constexpr Duration kLookListingLimit = std::chrono::seconds(20);
// An agent goes on with a download that takes longer, and a later look gets its result.
constexpr Duration kLookCallLimit = kLookListingLimit + std::chrono::seconds(10);
constexpr double kLookJitter = 0.1;
// With a store that takes 400 ms, one lane reads 2,400 sources in 30 s.
constexpr std::size_t kLaneLooksMax = 32;
constexpr std::size_t kBackgroundLaneLooksMax = 8;
// Beyond this many running looks, only a lane that has none may start one.
constexpr std::size_t kSharedLooksMax = 40;
// An agent takes 64 calls of the operator at once, of which 16 are resolves.
constexpr std::size_t kFleetLooksMax = 48;
constexpr std::size_t kLookAgentsMax = 3;
constexpr std::size_t kNeighboursMax = 4;
// A failure of the agent is reported only if the next agents fail too.
constexpr unsigned kUnreportedAgentFailures = 2;
constexpr Duration kAgentLookRetryFirst = std::chrono::seconds(1);
constexpr Duration kSourceLookRetryFirst = std::chrono::seconds(30);
constexpr Duration kLookRetryMax = std::chrono::minutes(5);

bool says_nothing_of_source(lora::EndpointReason reason) {
  using enum lora::EndpointReason;
  return reason != kSourceNotFound && reason != kSourceDenied && reason != kSourceUnavailable &&
         reason != kInvalidAdapter;
}

worker::ResolveOutcome failed_call(lora::EndpointReason reason, std::string message) {
  return {worker::Outcome{.reason = reason, .message = std::move(message)}, ""};
}

// A listing checks no content, so it needs neither a digest nor keys.
lora::SourceTerms listing_terms(const ModelVersion& version) {
  if (!version.terms) return {};
  const lora::SourceTerms& terms = *version.terms;
  return {.secret = terms.secret, .allowed = terms.allowed, .within = terms.within};
}

// Returns "" if a request may still wait for the look. The value starts with the time of its
// writing.
std::string past_look_request(const kube::ObjectMeta& metadata, WallTime now) {
  const std::string_view value = metadata.annotation(kinds::kLookAnnotation);
  const WallTime written = parse_time(value.substr(0, value.find(' '))).value_or(WallTime());
  return written > now - std::chrono::minutes(1) ? "" : std::string(value);
}

SourceWatch::Stored stored_source(const ModelWorld& world) {
  const auto& accepted = world.status().accepted;
  if (!accepted || accepted->source_hash != world.source.version.source) return {};
  return {.revision = kinds::last_seen(*world.model).revision,
          .is_gone = world.status().gone.has_value()};
}

bool has_loaded_copy(const ModelWorld& world) {
  const auto is_loaded = [](const DemandReport& one) { return !one.failure && !one.is_past; };
  return world.is_listed(world.name()) || std::ranges::any_of(world.demand, is_loaded);
}

bool passes_over_next_look(const ModelWorld& world) {
  return std::ranges::any_of(kinds::seen_of(*world.model), [&](const kinds::SeenFiles& files) {
    return files.source == world.source.version.source && files.revision.empty();
  });
}

}  // namespace

struct Follower::Followed {
  kube::ObjectKey model;
  std::string uid;
  std::string uri;
  lora::SourceTerms terms;
  std::string origin;
  AgentsPtr agents;
  SourceWatch watch;
  std::string request;        // This value of kinds::kLookAnnotation has been acted on.
  std::string proposal = {};  // The same holds for this value of SourceView::request.
  std::size_t agent = 0;      // It indexes the fleet's agents, modulo their number.
  Duration interval = {};
  std::optional<WallTime> used_at = {};  // Only a folder's model has it.
  kinds::IdleState idle = kinds::IdleState::kAwake;

  std::optional<Clock::TimerId> timer = {};
  SteadyTime hurried_at = SteadyTime::min();  // look_soon() had an effect at this time.
  std::uint64_t ticket = 0;
  bool is_running = false;
  bool is_due_again = false;  // The running look has begun too early for a new reason.
  bool is_stale = false;      // It has begun before the operator last read the files.
  bool is_overdue = false;
  bool is_awaited = false;    // A gateway has asked for the look.
  bool has_proposal = false;  // The answer to a proposal waits for the look.
  bool is_loaded = false;
  bool passes_over = false;  // A rollback declines the files that the next look finds.
  unsigned source_failures = 0;
  unsigned agent_failures = 0;

  [[nodiscard]] bool is_quiet(WallTime now) const {
    return used_at && *used_at <= now - kinds::kQuietAfter;
  }
};

Follower::Follower(const Context& context, worker::WorkerClient& client, OnChange on_change)
    : context_(context),
      client_(client),
      on_change_(std::move(on_change)),
      tasks_(context.executor) {}

Follower::AgentsPtr Follower::agents_of(const std::string& fleet) {
  AgentsPtr& agents = fleets_[fleet];
  if (!agents) agents = std::make_shared<Agents>();
  return agents;
}

void Follower::set_workers(const std::string& fleet, const std::vector<WorkerView>& workers) {
  const AgentsPtr agents = agents_of(fleet);
  agents->addresses.clear();
  for (const WorkerView& worker : workers) {
    if (worker.answers() && worker.traits.has_agent && !worker.terminating)
      agents->addresses.push_back(worker.address);
  }
  start_looks(agents);
}

void Follower::forget_fleet(const std::string& fleet) {
  fleets_.erase(fleet);
}

Follower::FollowedPtr Follower::add(const std::string& fleet, const ModelWorld& world) {
  const kube::ObjectMeta& metadata = world.model->metadata;
  forget(metadata.key());
  auto followed = std::make_shared<Followed>(
      Followed{.model = metadata.key(),
               .uid = metadata.uid,
               .uri = world.source.version.uri,
               .terms = listing_terms(world.source.version),
               .origin = lane_origin(*world.model, world.source.version.uri),
               .agents = agents_of(fleet),
               .watch = SourceWatch(stored_source(world)),
               .request = past_look_request(metadata, context_.clock.wall()),
               .agent = static_cast<std::uint32_t>(context_.rng.next())});
  if (kinds::is_folder_model(metadata) && world.status().accepted && !world.status().gone) {
    Neighbours& neighbours = followed->agents->folders[followed->origin];
    if (neighbours.size() < kNeighboursMax) neighbours.push_back(followed->uri);
  }
  followed_.emplace(metadata.key(), followed);
  return followed;
}

SourceLook Follower::observe(const std::string& fleet, const ModelWorld& world) {
  const kube::ObjectMeta& metadata = world.model->metadata;
  const auto found = followed_.find(metadata.key());
  const bool is_new = found == followed_.end() || found->second->uid != metadata.uid ||
                      found->second->uri != world.source.version.uri ||
                      found->second->terms != listing_terms(world.source.version) ||
                      found->second->agents != agents_of(fleet);
  const FollowedPtr followed = is_new ? add(fleet, world) : found->second;
  const Duration earlier_period = period_of(*followed);
  followed->interval = world.source.interval.value_or(kQuietLookPeriod);
  followed->is_loaded = has_loaded_copy(world);
  followed->passes_over = passes_over_next_look(world);
  followed->used_at.reset();
  if (kinds::is_folder_model(metadata))
    followed->used_at =
        parse_time(metadata.annotation(kinds::kUsedAtAnnotation)).value_or(WallTime());
  const Duration period = period_of(*followed);

  const bool has_unlisted_version = followed->watch.set_stored(stored_source(world));
  const std::string request(metadata.annotation(kinds::kLookAnnotation));
  const bool is_requested = std::exchange(followed->request, request) != request;
  // A rollback to another URI passes over the files of the first look, so that look must not wait.
  const bool is_proposed =
      std::exchange(followed->proposal, world.source.request) != world.source.request &&
      !world.source.request.empty();
  const kinds::IdleState idle = std::exchange(followed->idle, world.idle);
  const bool is_waking = idle != world.idle && world.idle != kinds::IdleState::kIdle &&
                         (idle != kinds::IdleState::kWaking || followed->is_overdue) &&
                         !followed->is_quiet(context_.clock.wall());
  if (is_waking) followed->agent_failures = 0;
  followed->is_stale = followed->is_stale || has_unlisted_version;
  followed->is_awaited = followed->is_awaited || is_requested;
  followed->has_proposal = followed->has_proposal || is_proposed;
  followed->is_overdue = followed->is_overdue || is_requested || is_waking;
  if (is_requested || is_proposed || is_waking || has_unlisted_version || period < earlier_period) {
    enqueue(followed);
  } else if (is_new) {
    look_at(followed, context_.clock.now() + context_.rng.jitter(period / 2, 1.0));
  }
  return look_of(*followed);
}

void Follower::look_soon(const kube::ObjectKey& model) {
  const auto found = followed_.find(model);
  if (found == followed_.end() || !found->second->timer) return;  // A look is under way.
  const FollowedPtr& followed = found->second;
  const SteadyTime now = context_.clock.now();
  if (now < followed->hurried_at + kSettleTime) return;
  followed->hurried_at = now;
  followed->is_overdue = true;
  enqueue(followed);
}

void Follower::forget(const kube::ObjectKey& model) {
  const auto node = followed_.extract(model);
  if (!node) return;
  Followed& followed = *node.mapped();
  if (followed.timer) context_.clock.cancel(*followed.timer);
  ++followed.ticket;
}

Task<> Follower::stop() {
  while (!followed_.empty()) forget(kube::ObjectKey(followed_.begin()->first));
  co_await tasks_.stop();
}

Duration Follower::period_of(const Followed& followed) const {
  return followed.is_quiet(context_.clock.wall()) ? std::max(followed.interval, kQuietLookPeriod)
                                                  : followed.interval;
}

SourceLook Follower::look_of(const Followed& followed) const {
  SourceLook look = followed.watch.look();
  look.is_pending = look.is_pending || followed.is_overdue ||
                    (followed.has_proposal && look.state == SourceState::kGone);
  look.period = period_of(followed);
  return look;
}

void Follower::look_at(const FollowedPtr& followed, SteadyTime time) {
  followed->timer = context_.clock.at(time, [this, weak = std::weak_ptr(followed)] {
    if (const FollowedPtr due = weak.lock()) {
      due->timer.reset();
      enqueue(due);
    }
  });
}

void Follower::enqueue(const FollowedPtr& followed) {
  if (const auto timer = std::exchange(followed->timer, std::nullopt))
    context_.clock.cancel(*timer);
  if (followed->is_running) {
    followed->is_due_again = true;
    return;
  }
  CallUrgency urgency = CallUrgency::kInUse;
  if (followed->is_quiet(context_.clock.wall())) urgency = CallUrgency::kQuiet;
  if (followed->source_failures > 0) urgency = CallUrgency::kFailing;
  if (followed->is_awaited) urgency = CallUrgency::kAwaited;
  followed->agents->queue.push({urgency, followed->origin}, {followed, ++followed->ticket});
  start_looks(followed->agents);
}

void Follower::start_looks(const AgentsPtr& agents) {
  const auto may_start = [&agents](CallUrgency urgency, std::size_t running, const Ticket&) {
    const std::size_t running_max =
        urgency <= CallUrgency::kInUse ? kLaneLooksMax : kBackgroundLaneLooksMax;
    return running == 0 || (running < running_max && agents->queue.running() < kSharedLooksMax);
  };
  while (!agents->addresses.empty() && agents->queue.running() < kFleetLooksMax) {
    auto next = agents->queue.start_next(may_start);
    if (!next) return;
    FollowedPtr followed = next->second.followed.lock();
    if (!followed || followed->ticket != next->second.number) {
      agents->queue.finish(next->first);
      continue;
    }
    followed->is_running = true;
    followed->is_stale = false;
    tasks_.spawn("look at a source", run_look(std::move(next->first), std::move(followed)));
  }
}

Async<> Follower::run_look(CallLane lane, FollowedPtr followed) {
  const auto pace =
      followed->is_overdue ? SourceWatch::Pace::kOverdue : SourceWatch::Pace::kRegular;
  const Report report = co_await ask_agents(followed);
  followed->is_running = false;
  followed->agents->queue.finish(lane);
  if (const auto found = followed_.find(followed->model);
      found != followed_.end() && found->second == followed) {
    const SourceLook before = look_of(*followed);
    const bool is_concluded = !followed->is_stale && record(*followed, report, pace);
    if (std::exchange(followed->is_due_again, false)) {
      enqueue(followed);
    } else {
      if (is_concluded)
        followed->is_overdue = followed->is_awaited = followed->has_proposal = false;
      look_at(followed, next_look(*followed));
    }
    if (look_of(*followed) != before) on_change_(followed->model);
  }
  start_looks(followed->agents);
  co_return Result<>();
}

// One worker may lack the volume or the credentials, so its word that nothing is there is checked.
Task<Follower::Report> Follower::ask_agents(FollowedPtr followed) {
  Report report{.outcome = failed_call(lora::EndpointReason::kWorkerStarting, "")};
  const AgentsPtr agents = followed->agents;
  for (std::size_t asked = 0; asked < std::min(agents->addresses.size(), kLookAgentsMax); ++asked) {
    Url agent = agents->addresses[followed->agent % agents->addresses.size()];
    Report next = co_await ask_agent(followed, std::move(agent));
    if (asked == 0 || next.finding != Finding::kAgentFailure) report = std::move(next);
    if (report.finding == Finding::kFiles) break;
    ++followed->agent;
    const bool is_denied = report.outcome.failure->reason == lora::EndpointReason::kSourceDenied;
    if (report.finding != Finding::kNothing && !is_denied) break;
  }
  co_return report;
}

// Some registries and the hub answer 401 or 403 for a repository that does not exist. That differs
// from revoked credentials only in that the same agent can still list another adapter.
Task<Follower::Report> Follower::ask_agent(FollowedPtr followed, Url agent) {
  auto listing = list(followed, agent, followed->uri);
  Result<worker::ResolveOutcome> listed =
      co_await with_timeout(context_.clock, kLookCallLimit, "the agent", std::move(listing));
  if (!listed)
    co_return Report{.outcome =
                         failed_call(lora::EndpointReason::kTimeout, listed.error().message)};
  Report report{Finding::kFiles, *std::move(listed)};
  if (!report.outcome.failure) co_return report;
  const lora::EndpointReason reason = report.outcome.failure->reason;
  report.finding =
      says_nothing_of_source(reason) ? Finding::kAgentFailure : Finding::kSourceFailure;
  if (reason == lora::EndpointReason::kSourceNotFound) report.finding = Finding::kNothing;
  if (!followed->used_at || reason != lora::EndpointReason::kSourceDenied ||
      report.outcome.failure->cause != lora::Cause::kCredentials)
    co_return report;

  const Neighbours neighbours = followed->agents->folders[followed->origin];
  for (const std::string& neighbour : neighbours) {
    if (neighbour == followed->uri) continue;
    auto checking = list(followed, agent, neighbour);
    const Result<worker::ResolveOutcome> checked =
        co_await with_timeout(context_.clock, kLookCallLimit, "the agent", std::move(checking));
    if (checked && !checked->failure) {
      report.finding = Finding::kNothing;
      break;
    }
    // Forgetting it spares the store when all adapters are refused.
    std::erase(followed->agents->folders[followed->origin], neighbour);
  }
  co_return report;
}

Async<worker::ResolveOutcome> Follower::list(FollowedPtr followed, Url agent, std::string uri) {
  worker::WorkerAddress address(std::move(agent), followed->model.ns);
  lora::SourceTerms terms = followed->terms;
  // A neighbour may be in another tenant's part of the folder.
  if (uri != followed->uri)
    std::ranges::transform(terms.within, terms.within.begin(), lora::prefix_root);
  worker::ResolveHints hints{.listing_limit = kLookListingLimit, .only_lists = true};
  co_return co_await client_.resolve(std::move(address), std::move(uri), std::move(terms),
                                     std::move(hints));
}

// Returns false if the report says nothing, so that another agent must be asked.
bool Follower::record(Followed& followed, const Report& report, SourceWatch::Pace pace) {
  const SteadyTime now = context_.clock.now();
  const bool is_agents = report.finding == Finding::kAgentFailure;
  followed.agent_failures = is_agents ? followed.agent_failures + 1 : 0;
  const std::optional<worker::Outcome>& failed = report.outcome.failure;
  if (is_agents && (followed.agent_failures <= kUnreportedAgentFailures ||
                    failed->reason == lora::EndpointReason::kWorkerStarting))
    return false;
  followed.source_failures = failed ? followed.source_failures + 1 : 0;
  if (!failed) {
    lora::Listing listing = report.outcome.listing;
    // While nothing answers the waiting requests, new weights of unknown age need not settle. A new
    // config alone still waits for them.
    if (pace == SourceWatch::Pace::kOverdue && !followed.is_loaded && !listing.age)
      listing.age = kSettleTime;
    // Files that are declined need not settle. A wait would decline the next upload too.
    if (followed.passes_over) {
      listing.age = lora::kListedAgeMax;
      pace = SourceWatch::Pace::kOverdue;
    }
    followed.watch.see_files(report.outcome.revision, listing, pace, now);
    if (!followed.used_at) return true;
    Neighbours& neighbours = followed.agents->folders[followed.origin];
    std::erase(neighbours, followed.uri);
    neighbours.push_front(followed.uri);
    if (neighbours.size() > kNeighboursMax) neighbours.pop_back();
    return true;
  }
  if (followed.source_failures == 1) {
    context_.log.error("Failed to look at a source",
                       {{"model", followed.model.text()},
                        {"reason", std::string(to_string(failed->reason))},
                        {"error", failed->message}});
  }
  Failure failure{failed->reason, failed->message, {}, failed->cause};
  if (report.finding == Finding::kNothing) {
    followed.watch.see_nothing(std::move(failure), pace, now);
  } else {
    followed.watch.see_failure(std::move(failure));
  }
  return true;
}

SteadyTime Follower::next_look(const Followed& followed) {
  Duration wait = period_of(followed);
  if (followed.agent_failures > 0) {
    wait = std::min(wait, backoff(kAgentLookRetryFirst, followed.agent_failures - 1, wait));
  } else if (followed.source_failures > 0 && !followed.is_quiet(context_.clock.wall())) {
    wait =
        std::min(wait, backoff(kSourceLookRetryFirst, followed.source_failures - 1, kLookRetryMax));
  }
  const SteadyTime now = context_.clock.now();
  const SteadyTime regular = now + context_.rng.jitter(wait, kLookJitter);
  // After an agent's failure, a confirmation may be long due.
  if (followed.agent_failures > 0) return regular;
  return std::min(regular, followed.watch.confirm_at(now).value_or(regular));
}

}  // namespace dynamod::controllers::model
