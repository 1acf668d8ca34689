// First what keeps a canary from the workers, then what its copies say.
#include "controllers/model/planning/canary_plan.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "kinds/model/canary_validation.h"
#include "kinds/model/source_validation.h"
#include "kube/condition.h"
#include "protocol/lora/load_failure.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

using CopyState = CanaryCopy::State;

// What the workers that are to hold the canary have answered.
struct CanaryTally {
  std::vector<std::size_t> asked = {};  // those that answer, of the holders and the spares
  std::int32_t total = 0;
  std::int32_t loaded = 0;
  std::int32_t inherited = 0;  // an earlier process may have loaded it, and the answer is awaited
  std::size_t unknown = 0;
  std::size_t refused = 0;
  std::size_t failed = 0;
  std::string digest = {};
  std::optional<Failure> failure = {};  // the first, after its pod's name
};

const CanaryCopy& copy_on(const CanaryWorker& worker, const CanaryProgress& progress) {
  static const CanaryCopy kNoCopy;
  const auto found = progress.copies.find(worker.id);
  return found == progress.copies.end() ? kNoCopy : found->second;
}

// The workers that answer: first those that have loaded the canary, so that a new worker moves
// nothing, and then in the order in which gateways try them.
std::vector<std::size_t> ranked_workers(const CanaryWorld& world, const CanaryProgress& progress) {
  const std::uint64_t key = placement::rendezvous_key(world.stable->model_name);
  std::vector<std::tuple<bool, std::uint64_t, std::size_t>> ranks;
  for (std::size_t i = 0; i < world.workers.size(); ++i) {
    const CanaryWorker& worker = world.workers[i];
    if (!worker.answers) continue;
    ranks.emplace_back(copy_on(worker, progress).state == CopyState::kLoaded,
                       placement::rendezvous_score(key, placement::rendezvous_key(worker.pod_uid)),
                       i);
  }
  std::ranges::sort(ranks, std::greater());
  std::vector<std::size_t> indexes;
  for (const auto& rank : ranks) indexes.push_back(std::get<2>(rank));
  return indexes;
}

void add_to_tally(CanaryTally& tally, const CanaryWorker& worker, const CanaryCopy& copy) {
  if (copy.state == CopyState::kUnknown) {
    ++tally.unknown;
    tally.inherited += worker.predates_process ? 1 : 0;
  } else if (copy.state == CopyState::kLoaded) {
    ++tally.loaded;
    if (tally.digest.empty()) tally.digest = copy.digest;
  } else if (copy.state != CopyState::kLoading) {
    ++(copy.state == CopyState::kFailed ? tally.failed : tally.refused);
    if (tally.failure) return;
    tally.failure = {copy.failure.reason, worker.pod_name.str() + ": " + copy.failure.message};
  }
}

CanaryTally tally_copies(const CanaryWorld& world, const CanaryProgress& progress) {
  CanaryTally tally;
  const auto ask = [&](std::size_t index) {
    tally.asked.push_back(index);
    add_to_tally(tally, world.workers[index], copy_on(world.workers[index], progress));
  };
  for (std::size_t i = 0; i < world.workers.size(); ++i) {
    if (!world.workers[i].is_holder) continue;
    ++tally.total;
    if (world.workers[i].answers) ask(i);
  }
  // A new canary that fails would fail everywhere. An accepted one may be in other workers' caches.
  const auto needs_spare = [&] {
    return tally.asked.size() == tally.refused + (world.stored ? tally.failed : 0);
  };
  std::size_t spares = 0;
  for (const std::size_t index : ranked_workers(world, progress)) {
    if (spares == kCanarySparesMax || !needs_spare()) break;
    if (world.workers[index].is_holder) continue;
    ++spares;
    ask(index);
  }
  tally.total += spares > 0 ? 1 : 0;
  return tally;
}

std::optional<Obstacle> fleet_obstacle(const CanaryWorld& world, const CanaryProgress& progress,
                                       SteadyTime now) {
  const auto first_that = [&](const auto& test) -> const CanaryWorker* {
    const auto found = std::ranges::find_if(
        world.workers, [&](const CanaryWorker& worker) { return worker.answers && test(worker); });
    return found == world.workers.end() ? nullptr : &*found;
  };
  const auto blame = [](std::string reason, const CanaryWorker& worker, std::string_view cause) {
    return Obstacle{std::move(reason), fmt::format("{} {}", worker.pod_name.view(), cause)};
  };
  if (first_that([](const auto& /*worker*/) { return true; }) == nullptr) return std::nullopt;
  if (const auto* found = first_that([](const auto& worker) { return worker.is_dynamo; })) {
    return blame("CanaryUnsupported", *found,
                 "is a Dynamo worker, which cannot hold two versions of a name: remove "
                 "spec.canary, and test the new version as a DynamoModel with another modelName");
  }
  const bool has_gateway =
      first_that([](const auto& worker) { return worker.traits.has_gateway; }) != nullptr ||
      (world.stored && now < progress.gateway_seen_at + kGatewayAbsenceLimit);
  if (!has_gateway) {
    return Obstacle{"GatewayRequired",
                    fmt::format("A canary needs a gateway, and none is connected to the workers: "
                                "add the annotation {}: \"true\" to the graph, or run `dynamod "
                                "gateway` in front of workers with agents",
                                kinds::kGatewayAnnotation)};
  }
  if (const auto* found = first_that([](const auto& one) { return !one.traits.holds_versions; })) {
    return blame("CanaryUnsupported", *found,
                 "cannot hold two versions of a name: start its agent with --versioned-names");
  }
  const bool needs_terms = needs_enforcement(world.terms) ||
                           kinds::has_agent_only_scheme(world.model->spec.canary->source.uri);
  const auto* outdated = first_that([](const auto& one) { return !one.traits.enforces_terms; });
  if (!needs_terms || outdated == nullptr) return std::nullopt;
  return blame("AgentRequired", *outdated, "needs a newer dynamod agent for this source");
}

CanaryPlan without_traffic(CanaryState state, Obstacle cause) {
  return {.state = state,
          .status = kinds::CanaryStatus(),
          .reason = std::move(cause.reason),
          .message = std::move(cause.message)};
}

// `status` has all but the weight and those fields of the version that follow the spec and policy.
CanaryPlan serving_plan(const CanaryWorld& world, kinds::CanaryStatus status) {
  status.accepted->model_name = world.stable->model_name;
  status.accepted->allowed_prefixes = world.terms.allowed;
  status.weight = world.model->spec.canary->weight;
  std::string message = fmt::format("Gets {} % of the requests; loaded on {} of {} worker(s)",
                                    status.weight, status.ready_endpoints, status.total_endpoints);
  return {.state = CanaryState::kServing,
          .status = std::move(status),
          .is_ready = true,
          .reason = "Loaded",
          .message = std::move(message)};
}

CanaryPlan accepted_plan(const CanaryWorld& world, const CanaryProgress& progress,
                         const CanaryTally& tally) {
  kinds::CanaryStatus status = world.stored ? *world.model->status.canary : kinds::CanaryStatus();
  // A new revision replaces the accepted one when a worker has loaded it.
  if (tally.loaded > 0) {
    status.accepted = {.source_hash = source_hash(world.model->spec.canary->source.uri),
                       .revision = progress.revision,
                       .digest = progress.digest,
                       .secret_name = world.terms.secret,
                       .integrity = lora::integrity_hash(world.terms),
                       .signers_hash = world.signers_hash};
    status.digest = tally.digest;
  }
  status.ready_endpoints =
      std::clamp(status.ready_endpoints, tally.loaded, tally.loaded + tally.inherited);
  status.total_endpoints = tally.total;
  CanaryPlan plan = serving_plan(world, std::move(status));
  if (const auto& failure = tally.failure)
    plan.message += fmt::format("; {} on {}", to_string(failure->reason), failure->message);
  if (progress.failure)
    plan.message += "; the source could not be resolved again: " + progress.failure->message;
  return plan;
}

CanaryPlan failed_plan(const Failure& failure) {
  return without_traffic(CanaryState::kFailed,
                         {std::string(to_string(failure.reason)),
                          "Takes no traffic: " + kinds::with_canary_paths(failure.message)});
}

// A restarted operator keeps a stored failure until it has tried the canary itself.
const kube::Condition* stored_canary_failure(const kinds::DynamoModel& model) {
  const kube::Condition* stored =
      kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition);
  const bool holds = stored != nullptr && lora::is_load_failure(stored->reason) &&
                     stored->observed_generation == model.metadata.generation;
  return holds ? stored : nullptr;
}

CanaryPlan plan_from_copies(const CanaryWorld& world, const CanaryProgress& progress,
                            const CanaryTally& tally) {
  const std::size_t asked = tally.asked.size();
  const bool none_can_load = asked > 0 && asked == tally.failed + tally.refused;
  const bool is_lost = none_can_load && tally.failed > 0;
  if (tally.loaded > 0 || (world.stored && !is_lost)) return accepted_plan(world, progress, tally);
  if (asked == 0) {
    return without_traffic(CanaryState::kWaiting,
                           {"NoReadyEndpoints", "No worker is ready to load the canary"});
  }
  if (progress.failure) return failed_plan(*progress.failure);
  if (none_can_load) return failed_plan(*tally.failure);
  const kube::Condition* stored = stored_canary_failure(*world.model);
  if (stored != nullptr && tally.unknown > 0)
    return without_traffic(CanaryState::kFailed, {stored->reason, stored->message});
  // One message for both states saves a write.
  return without_traffic(
      progress.revision.empty() ? CanaryState::kResolving : CanaryState::kLoading,
      {"Loading", "Takes no traffic until a worker has loaded it"});
}

void plan_canary_calls(const CanaryWorld& world, const CanaryProgress& progress,
                       const CanaryTally& tally, CanaryPlan& plan) {
  if (progress.is_resolving || tally.asked.empty()) return;
  if (progress.is_resolve_due) {
    const std::vector<std::size_t> ranked = ranked_workers(world, progress);
    plan.resolve_on = ranked[progress.failed_resolves % ranked.size()];
    return;
  }
  if (progress.revision.empty() || (progress.failure && !plan.is_ready)) return;
  for (const std::size_t index : tally.asked) {
    const CanaryCopy& copy = copy_on(world.workers[index], progress);
    if (copy.is_due && !copy.is_running) plan.ensure_on.push_back(index);
  }
}

CanaryPlan promoting_plan(const CanaryWorld& world) {
  const kinds::DynamoModelSpec& spec = world.model->spec;
  CanaryPlan plan{.state = CanaryState::kPromoting, .status = world.model->status.canary};
  plan.status->accepted = world.promoted;
  // The condition is about spec.canary if that names the next canary already.
  plan.is_ready = !spec.canary || kinds::is_same_source(*spec.source, spec.canary->source);
  plan.reason = plan.is_ready ? "Promoting" : "Waiting";
  plan.message = plan.is_ready
                     ? fmt::format(
                           "Keeps {} % of the requests until spec.source is rolled out: see the "
                           "condition Ready",
                           plan.status->weight)
                     : "The canary waits until its promoted predecessor is rolled out: see the "
                       "condition Ready";
  return plan;
}

CanaryPlan inactive_plan(const CanaryWorld& world) {
  if (world.promoted) return promoting_plan(world);
  if (!world.model->spec.canary || world.model->metadata.deleting()) return {};
  if (world.rejection) return without_traffic(CanaryState::kRejected, *world.rejection);
  if (!world.stable) {
    return without_traffic(
        CanaryState::kWaiting,
        {"Waiting", "The canary waits for the stable version: see the condition Ready"});
  }
  if (world.stored) return serving_plan(world, *world.model->status.canary);
  return without_traffic(CanaryState::kWaiting, *world.pause);
}

}  // namespace

bool is_canary_active(const CanaryWorld& world) {
  return world.model->spec.canary && world.stable && !world.promoted && !world.rejection &&
         !world.pause;
}

CanaryPlan plan_canary(const CanaryWorld& world, const CanaryProgress& progress, SteadyTime now) {
  if (!is_canary_active(world)) return inactive_plan(world);
  if (auto obstacle = fleet_obstacle(world, progress, now))
    return without_traffic(CanaryState::kRejected, *std::move(obstacle));
  const CanaryTally tally = tally_copies(world, progress);
  CanaryPlan plan = plan_from_copies(world, progress, tally);
  plan.status->total_endpoints = tally.total;
  plan_canary_calls(world, progress, tally, plan);
  DYN_ASSERT(plan.status->accepted.has_value() == (plan.state == CanaryState::kServing));
  return plan;
}

}  // namespace dynamod::controllers::model
