// The memory of each canary, and the calls to agents.
#include "controllers/model/calls/canaries.h"

#include <algorithm>
#include <set>
#include <utility>

#include "controllers/model/status/canary_report.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kCanaryCallsPerWorker = 4;  // its agent also serves requests
// A long load is asked for again after this time, so that it does not keep other calls waiting.
constexpr Duration kEnsureHold = std::chrono::seconds(10);
// Bounds the calls to an agent that answers "loading" without holding the request.
constexpr Duration kEnsurePause = std::chrono::milliseconds(250);

// Brings the progress up to date with the workers and the time.
void advance_progress(CanaryProgress& progress, const CanaryWorld& canary, SteadyTime now) {
  std::set<std::string_view> ids;
  bool has_answer = false;
  bool has_gateway = false;
  for (const CanaryWorker& worker : canary.workers) {
    ids.insert(worker.id);
    has_answer |= worker.answers;
    has_gateway |= worker.answers && worker.traits.has_gateway;
  }
  std::erase_if(progress.copies, [&](const auto& entry) { return !ids.contains(entry.first); });
  if (has_gateway || !has_answer) progress.gateway_seen_at = now;
  if (progress.next_round_at <= now) begin_round(progress, canary.stored.has_value(), now);
}

}  // namespace

Canaries::Canaries(Services services, Enqueue enqueue)
    : services_(services), enqueue_(std::move(enqueue)), tasks_(services.executor) {}

void Canaries::reconcile(const ModelWorld& world, ModelReport& report) {
  const kinds::DynamoModel& model = *world.model;
  if (!model.spec.canary && !runs_.empty()) forget(model.metadata.key());
  if (!model.spec.canary && !model.status.canary) return;
  const SteadyTime now = services_.clock.now();
  CanaryWorld canary = describe_canary(world, services_.policy.policy(), report.status.accepted);
  if (!is_canary_active(canary)) {
    forget(model.metadata.key());
    report_canary(model, plan_canary(canary, {}, now), services_.clock.wall(), report);
    return;
  }
  const std::vector<const Member*> members = observe_workers(world, canary);
  const RunPtr run = current_run(canary);
  run->generation = model.metadata.generation;
  CanaryProgress& progress = run->progress;
  if (std::exchange(run->request, world.source.request) != world.source.request &&
      !run->request.empty()) {
    progress.is_resolve_due = true;
    progress.next_round_at = now;
  }
  advance_progress(progress, canary, now);
  const CanaryPlan plan = plan_canary(canary, progress, now);
  start_calls(run, canary, plan, members);
  report_canary(model, plan, services_.clock.wall(), report);
  report.recheck_at =
      std::min(report.recheck_at.value_or(SteadyTime::max()), progress.next_round_at);
}

std::vector<const Member*> Canaries::observe_workers(const ModelWorld& world, CanaryWorld& canary) {
  std::set<std::string_view> holders;
  for (const EndpointView& endpoint : world.endpoints) {
    if (endpoint.should_hold) holders.insert(endpoint.pod_uid.view());
  }
  const kinds::DynamoModel& model = *world.model;
  std::vector<const Member*> members;
  for (const Member& member :
       services_.observer.members(model.metadata.ns, model.spec.base_model_name).all) {
    if (!member.is_endpoint) continue;
    const WorkerIdentity& identity = member.identity;
    EndpointView view;
    services_.pool.show(identity.pod_uid, view, {});
    canary.workers.push_back({.id = identity.pod_uid.str() + "/" + identity.incarnation.str(),
                              .pod_name = identity.pod_name,
                              .pod_uid = identity.pod_uid,
                              .traits = view.traits,
                              .is_holder = holders.contains(identity.pod_uid.view()),
                              .answers = identity.callable && view.listed_once && !view.contact,
                              .is_dynamo = view.is_dynamo,
                              .predates_process = view.predates_process});
    members.push_back(&member);
  }
  return members;
}

// A new run continues with the revision that the status has accepted, if there is one.
Canaries::RunPtr Canaries::current_run(const CanaryWorld& canary) {
  const kinds::DynamoModel& model = *canary.model;
  const std::string& uri = model.spec.canary->source.uri;
  RunPtr& run = runs_[model.metadata.key()];
  // Each edit is a fresh attempt for a canary that has not been accepted.
  if (run && run->uid == model.metadata.uid && run->uri == uri && run->terms == canary.terms &&
      (canary.stored || run->generation == model.metadata.generation))
    return run;
  run = std::make_shared<Run>(Run{
      .model = model.metadata.key(), .uid = model.metadata.uid, .uri = uri, .terms = canary.terms});
  run->progress.gateway_seen_at = services_.clock.now();
  if (canary.stored) {
    run->progress.revision = canary.stored->revision;
    run->progress.digest = canary.stored->digest;
    run->progress.is_resolve_due = false;
  }
  return run;
}

void Canaries::start_calls(const RunPtr& run, const CanaryWorld& canary, const CanaryPlan& plan,
                           const std::vector<const Member*>& members) {
  CanaryProgress& progress = run->progress;
  const auto call_to = [&](std::size_t index) {
    const CanaryWorker& worker = canary.workers[index];
    return Call{.run = run,
                .worker = members[index]->identity,
                .worker_id = worker.id,
                .terms = worker.traits.enforces_terms ? run->terms : lora::SourceTerms()};
  };
  if (plan.resolve_on) {
    progress.is_resolve_due = false;
    progress.is_resolving = true;
    submit(call_to(*plan.resolve_on));
  }
  for (const std::size_t index : plan.ensure_on) {
    Call call = call_to(index);
    call.ensure = {.name = canary.stable->model_name,
                   .uid = run->uid,
                   .uri = run->uri,
                   .revision = progress.revision,
                   .terms = std::exchange(call.terms, {}),
                   .hold = kEnsureHold};
    call.ensure->terms.trust.clear();
    call.ensure->terms.digest = progress.digest;
    CanaryCopy& copy = progress.copies[call.worker_id];
    copy.is_due = false;
    copy.is_running = true;
    submit(std::move(call));
  }
}

void Canaries::submit(Call call) {
  const Text pod_uid = call.worker.pod_uid;
  Queue& queue = queues_[pod_uid];
  queue.waiting.push_back(std::move(call));
  if (queue.running == kCanaryCallsPerWorker) return;
  ++queue.running;
  tasks_.spawn("load a canary", drain(pod_uid));
}

Async<> Canaries::drain(Text pod_uid) {
  while (!queues_.at(pod_uid).waiting.empty()) {
    Call call = std::move(queues_.at(pod_uid).waiting.front());
    queues_.at(pod_uid).waiting.pop_front();
    const RunPtr run = call.run.lock();
    // A call in flight keeps a run alive that has been replaced or forgotten.
    const auto current = run ? runs_.find(run->model) : runs_.end();
    if (current == runs_.end() || current->second != run) continue;
    if (!services_.pool.contains(pod_uid)) {
      // Another pod may have its address by now.
      if (!call.ensure) {
        run->progress.is_resolving = false;
        run->progress.is_resolve_due = true;
      }
      enqueue_(run->model);
    } else if (call.ensure) {
      co_await ensure(run, std::move(call));
    } else {
      co_await resolve(run, std::move(call));
    }
  }
  if (--queues_.at(pod_uid).running == 0) queues_.erase(pod_uid);
  co_return Result<>{};
}

Task<> Canaries::resolve(RunPtr run, Call call) {
  const worker::WorkerAddress address = call.worker.worker_address();
  const worker::ResolveOutcome outcome =
      co_await services_.client.resolve(address, run->uri, call.terms);
  if (outcome.failure) log_failure(*run, call, {outcome.failure->reason, outcome.failure->message});
  record_resolve(run->progress, outcome);
  enqueue_(run->model);
}

Task<> Canaries::ensure(RunPtr run, Call call) {
  using Answered = worker::EnsureOutcome::Kind;
  const worker::WorkerAddress address = call.worker.worker_address();
  const worker::EnsureRequest request = *call.ensure;
  const worker::EnsureOutcome outcome = co_await services_.client.ensure(address, request);
  if (outcome.kind == Answered::kLoading) co_await services_.clock.sleep_for(kEnsurePause);
  if (outcome.kind == Answered::kFailed || outcome.kind == Answered::kRefused)
    log_failure(*run, call, {outcome.reason, outcome.message});
  CanaryProgress& progress = run->progress;
  const auto found = progress.copies.find(call.worker_id);
  if (found == progress.copies.end() || progress.revision != request.revision ||
      progress.digest != request.terms.digest)
    co_return;
  const bool is_news =
      found->second.state != CanaryCopy::State::kLoaded || outcome.kind != Answered::kLoaded;
  record_ensure(found->second, outcome);
  if (is_news) enqueue_(run->model);
}

void Canaries::log_failure(const Run& run, const Call& call, const Failure& failure) {
  services_.log.error("Failed to load a canary",
                      {{"model", run.model.text()},
                       {"pod", call.worker.pod_name.str()},
                       {"reason", std::string(to_string(failure.reason))},
                       {"error", failure.message}});
}

}  // namespace dynamod::controllers::model
