// Decides which Kubernetes events a model gets. Each state is announced once, and a wait only after
// it has lasted.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/status/report.h"
#include "kinds/model/reasons.h"
#include "kinds/model/warnings.h"
#include "protocol/lora/load_failure.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

using kube::ConditionStatus;
using enum lora::EndpointReason;

// Returns when the first unready endpoint will have waited too long, or `now` if one has failed.
WallTime first_warning(const std::vector<kinds::ModelEndpoint>& endpoints, WallTime now) {
  WallTime first = WallTime::max();
  for (const kinds::ModelEndpoint& endpoint : endpoints) {
    if (endpoint.ready || endpoint.lora_fallback_covered) continue;
    const auto reason = lora::parse_endpoint_reason(endpoint.reason);
    if (reason != kLoading && reason != kReloading && reason != kWorkerStarting &&
        reason != kPodNotReady)
      return now;
    first = std::min(first, endpoint.since.value_or(now) + kBenignFor);
  }
  return first == WallTime::max() ? now : first;
}

// An older CRD drops the reasons. An unready endpoint without one most likely has failed.
bool shows_failed_load(const kinds::ModelEndpoint& endpoint) {
  if (endpoint.ready || endpoint.lora_fallback_covered) return false;
  const auto reason = lora::parse_endpoint_reason(endpoint.reason);
  const bool is_untried = reason == kLoraDisabled || reason == kNameConflict ||
                          reason == kAgentRequired || reason == kSuspended;
  return !reason || (lora::is_load_failure(endpoint.reason) && !is_untried);
}

// Returns the condition's key in Announced::problems, or "" if it has no Warning of its own.
std::string problem_of(const kube::Condition& condition) {
  const std::string& type = condition.type;
  if (type == kinds::kDegradedCondition) return condition.reason;
  if (type == kinds::kReadyCondition && condition.reason == kinds::Reason::kSourceGone)
    return condition.reason;
  const bool has_warning = type == kinds::kStalledCondition || type == kinds::kFetchFailedCondition;
  return has_warning ? type : "";
}

std::optional<ModelEvent> canary_event(const kinds::DynamoModel& model, const CanaryResult& plan,
                                       const kinds::DynamoModelStatus& next) {
  const kinds::CanaryStatus before = model.status.canary.value_or(kinds::CanaryStatus());
  const auto& was = before.accepted;
  const auto is_canary = [&](const std::optional<kinds::AcceptedVersion>& stable) {
    return was && stable && compare(from_status(*was), from_status(*stable)) == Match::kSame;
  };
  if (is_canary(next.accepted) && !is_canary(model.status.accepted))
    return ModelEvent{false, "CanaryPromoted", "The canary has become the stable version"};
  if (plan.state == CanaryState::kNone && was)
    return ModelEvent{false, "CanaryRemoved", "The stable version gets all requests"};
  if (plan.state == CanaryState::kRejected || plan.state == CanaryState::kFailed) {
    const kube::Condition* stored =
        kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition);
    const kube::Condition& now =
        *kube::find_condition(next.conditions, kinds::kCanaryReadyCondition);
    if (stored != nullptr && stored->reason == now.reason) return std::nullopt;
    return ModelEvent{true, "CanaryFailed", now.reason + ": " + now.message};
  }
  if (plan.state != CanaryState::kServing) return std::nullopt;
  const kinds::CanaryStatus& now = plan.status;
  if (!was || compare(from_status(*was), from_status(*now.accepted)) != Match::kSame) {
    return ModelEvent{false, "CanaryReady",
                      fmt::format("The canary is loaded, and gets {} % of the requests{}{}",
                                  now.weight, now.digest.empty() ? "" : ": ", now.digest)};
  }
  if (before.weight == now.weight) return std::nullopt;
  return ModelEvent{false, "CanaryWeightChanged",
                    fmt::format("The canary gets {} % of the requests instead of {} %", now.weight,
                                before.weight)};
}

class Announcer {
 public:
  Announcer(const ModelWorld& world, const ModelPlan& plan, const Readiness& ready, PlanTime now,
            ModelReport& report)
      : world_(world), plan_(plan), ready_(ready), now_(now), report_(report) {}

  void announce_problems() {
    const std::set<std::string> before = std::exchange(announced_.problems, {});
    const auto is_new = [&](const std::string& problem) {
      return announced_.problems.insert(problem).second && !before.contains(problem);
    };
    for (const kube::Condition& one : report_.status.conditions) {
      const std::string problem = problem_of(one);
      // Unready endpoints have their own warnings, so Degraded adds none then.
      const bool is_hidden =
          one.type == kinds::kDegradedCondition && ready_.status != ConditionStatus::kTrue;
      if (!problem.empty() && is_new(problem) && !is_hidden)
        warn(one.type == kinds::kStalledCondition ? one.reason : problem, one.message);
    }
    if (world_.same_name_elsewhere && is_new("NameOnAnotherBase")) {
      warn(
          "NameOnAnotherBase",
          fmt::format("DynamoModel {} has the modelName \"{}\" on another base model: clients that "
                      "ask for it may get either",
                      *world_.same_name_elsewhere, world_.name()));
    }
    if (world_.shares_batch_slot && is_new("OneBatchSlot")) {
      warn("OneBatchSlot",
           fmt::format("Base model {} has several adapters, but its engine runs one per batch, so "
                       "their requests wait for each other: raise --max-loras (vLLM, default 1) or "
                       "--max-loras-per-batch (SGLang)",
                       world_.model->spec.base_model_name));
    }
  }

  // New warnings are written at once, so the next reconcile does not repeat their events.
  void announce_warnings() {
    const std::vector<std::string> before = kinds::warnings_of(world_.status());
    for (std::string& text : kinds::warnings_of(report_.status)) {
      if (std::ranges::count(before, text) > 0) continue;
      warn("AnswerWarning", std::move(text));
      report_.just_began = false;
    }
  }

  void announce_revision() {
    const Versions& versions = plan_.goal.versions;
    if (versions.begins_update && world_.source.interval && !versions.wanted.revision.empty())
      report_.events.push_back(
          {false, "NewRevision",
           "Rolling out revision " + lora::worker_text(versions.wanted.revision)});
  }

  // There may be thousands of OnDemand models, so they get no event for becoming ready, nor for a
  // problem that affects them all.
  void announce_readiness() {
    if (plan_.goal.mode == Mode::kParked || report_.status.gone) return;
    const bool on_demand = is_on_demand(*world_.model);
    if (on_demand && (world_.discovery_failure || world_.placement->groups.empty())) return;
    if (ready_.status == ConditionStatus::kTrue) {
      announced_.partial_failure = false;
      if (on_demand && ready_.scope != Scope::kEndpoints) return announced_.endpoints.clear();
      announce_ready();
    } else if (ready_.scope == Scope::kModel) {
      once(word_of(kinds::Reason::kNotReady), true);
    } else if (ready_.scope != Scope::kEndpoints) {
      if (ready_.scope == Scope::kBase && !on_demand)
        announce_lasting(word_of(kinds::Reason::kNotReady));
    } else if (world_.discovery_failure) {
      once(word_of(kinds::Reason::kEndpointDiscoveryFailed), true);
    } else if (ready_.cause.reason == kinds::Reason::kNoEndpoints) {
      if (world_.idle != kinds::IdleState::kIdle && world_.idle != kinds::IdleState::kWaking)
        announce_lasting("NoEndpointsFound");
    } else if (!stall(world_)) {
      announce_unready();
    }
  }

  void announce_deletion() {
    if (plan_.deletion.gave_up) {
      std::string pods;
      for (const Debt& debt : plan_.deletion.debts)
        pods += (pods.empty() ? "" : ", ") + debt.pod_name.str();
      if (pods.empty() && world_.placement) pods = unrevoked_text(world_);
      const auto& failure = world_.discovery_failure;
      warn("LoRAUnloadFailed",
           failure ? fmt::format("Failed to unload LoRA: {}; last seen on: {}", failure->message,
                                 pods.empty() ? "no pod" : pods)
                   : "Failed to unload LoRA from some endpoints, which keep it until they answer "
                     "again: " +
                         pods);
    } else if (plan_.deletion.is_over && !world_.owned_names.empty() &&
               !is_on_demand(*world_.model)) {
      // A placed model's last reconcile no longer sees the workers that it has left.
      const auto reached = std::ranges::count_if(
          plan_.endpoints, [](const auto& one) { return surely_absent(one.worker, one.adapter); });
      report_.events.push_back({false, "LoRAUnloaded",
                                world_.placement
                                    ? "Unloaded LoRA from every worker that kept it"
                                    : fmt::format("Unloaded LoRA from {} endpoint(s)", reached)});
    }
  }

 private:
  void warn(std::string reason, std::string message) {
    report_.events.push_back({true, std::move(reason), std::move(message)});
  }

  void once(const std::string& reason, bool is_warning) {
    const std::int64_t generation = world_.model->metadata.generation;
    if (announced_.endpoints == reason && announced_.generation == generation) return;
    announced_.endpoints = reason;
    announced_.generation = generation;
    announced_.message = ready_.cause.message;
    announced_.next_message.clear();
    report_.events.push_back({is_warning, reason, ready_.cause.message});
  }

  // Returns whether no time is left. Otherwise it schedules a reconcile for the end of the wait.
  bool has_passed(Duration left) {
    if (left > Duration::zero()) report_.recheck_at = now_.steady + left;
    return left <= Duration::zero();
  }

  void announce_ready() {
    const std::string& message = ready_.cause.message;
    once("EndpointsReady", false);
    if (announced_.message == message) return announced_.next_message.clear();
    if (std::exchange(announced_.next_message, message) != message)
      announced_.next_since = now_.steady;
    if (!has_passed(announced_.next_since + kCountQuietFor - now_.steady)) return;
    announced_.endpoints.clear();
    once("EndpointsReady", false);
  }

  void announce_lasting(const std::string& reason) {
    const WallTime since =
        kube::find_condition(report_.status.conditions, kinds::kEndpointsReadyCondition)
            ->last_transition_time;
    if (!announced_.endpoints.empty() || has_passed(since + kNoEndpointsQuietFor - now_.wall))
      once(reason, true);
  }

  void announce_unready() {
    std::vector<Failure> failures;
    for (const EndpointPlan& one : plan_.endpoints) {
      if (announced_.partial_failure || !one.view.is_endpoint || one.is_covered()) continue;
      if (auto failure = failure_of(one)) failures.push_back(*std::move(failure));
    }
    if (!failures.empty()) {
      warn("PartialEndpointFailure",
           "Some endpoints failed to load LoRA: " + failures_text(failures));
      announced_.partial_failure = true;
    }
    if (has_passed(first_warning(report_.status.endpoints, now_.wall) - now_.wall))
      once(word_of(kinds::Reason::kNotReady), true);
  }

  const ModelWorld& world_;
  const ModelPlan& plan_;
  const Readiness& ready_;
  PlanTime now_;
  ModelReport& report_;
  Announced& announced_ = report_.announced;
};

}  // namespace

Announced Announced::from_status(const kinds::DynamoModel& model, WallTime now) {
  Announced announced;
  for (const kube::Condition& condition : model.status.conditions) {
    if (const std::string problem = problem_of(condition); !problem.empty())
      announced.problems.insert(problem);
  }
  const auto* ready =
      kube::find_condition(model.status.conditions, kinds::kEndpointsReadyCondition);
  if (ready == nullptr) return announced;
  if (ready->status == ConditionStatus::kTrue) {
    announced.endpoints = "EndpointsReady";
  } else if (ready->reason == kinds::Reason::kNoEndpoints) {
    announced.endpoints = "NoEndpointsFound";
  } else if (ready->reason == kinds::Reason::kEndpointDiscoveryFailed) {
    announced.endpoints = ready->reason;
  } else {
    announced.partial_failure = std::ranges::any_of(model.status.endpoints, shows_failed_load);
    if (first_warning(model.status.endpoints, now) > now) return announced;
    announced.endpoints = word_of(kinds::Reason::kNotReady);
  }
  announced.generation = ready->observed_generation;
  announced.message = ready->message;
  return announced;
}

void announce(const ModelWorld& world, const ModelPlan& plan, const Readiness& ready, PlanTime now,
              ModelReport& report) {
  Announcer announcer(world, plan, ready, now, report);
  if (plan.goal.mode == Mode::kDeleting) return announcer.announce_deletion();
  announcer.announce_problems();
  announcer.announce_warnings();
  announcer.announce_revision();
  announcer.announce_readiness();
  if (!world.model->spec.canary && !world.status().canary) return;
  // A change that has an event is written at once, so the next reconcile does not repeat the event.
  if (std::optional<ModelEvent> event = canary_event(*world.model, plan.canary, report.status)) {
    report.events.push_back(*std::move(event));
    report.urgent = true;
    report.just_began = false;
  }
}

}  // namespace dynamod::controllers::model
