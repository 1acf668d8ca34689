// A change that has an event is written at once, so the next reconcile does not repeat the event.
#include "controllers/model/status/canary_report.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

// Flux reads this condition and not CanaryReady, and would otherwise call the model current.
constexpr std::string_view kReconcilingCondition = "Reconciling";

std::optional<ModelEvent> canary_event(const kinds::DynamoModel& model, const CanaryResult& plan,
                                       const kinds::DynamoModelStatus& next) {
  const kinds::CanaryStatus before = model.status.canary.value_or(kinds::CanaryStatus());
  const auto& was = before.accepted;
  const auto is_canary = [&](const std::optional<kinds::AcceptedVersion>& stable) {
    return was && stable && has_same_source(from_status(*was), from_status(*stable));
  };
  if (is_canary(next.accepted) && !is_canary(model.status.accepted))
    return ModelEvent{false, "CanaryPromoted", "The canary has become the stable version"};
  if (plan.state == CanaryState::kNone && was && !model.metadata.deleting())
    return ModelEvent{false, "CanaryRemoved", "The stable version gets all requests"};
  if (plan.state == CanaryState::kRejected || plan.state == CanaryState::kFailed) {
    const kube::Condition* stored =
        kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition);
    if (stored != nullptr && stored->reason == plan.reason) return std::nullopt;
    return ModelEvent{true, "CanaryFailed", plan.reason + ": " + plan.message};
  }
  if (plan.state != CanaryState::kServing) return std::nullopt;
  const kinds::CanaryStatus& now = *plan.status;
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

void put_canary_conditions(const kinds::DynamoModel& model, const CanaryResult& plan, WallTime now,
                           std::vector<kube::Condition>& conditions) {
  const auto put = [&](std::string_view type, bool is_true, std::string message) {
    kube::Condition condition;
    condition.type = type;
    condition.status = is_true ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse;
    condition.reason = plan.reason;
    condition.message = std::move(message);
    condition.observed_generation = model.metadata.generation;
    kube::set_condition(conditions, std::move(condition),
                        std::chrono::floor<std::chrono::seconds>(now));
  };
  const bool has_canary = plan.state != CanaryState::kNone;
  const bool is_pending = has_canary && !plan.is_ready;
  if (has_canary) put(kinds::kCanaryReadyCondition, plan.is_ready, plan.message);
  if (is_pending) put(kReconcilingCondition, true, "See the condition CanaryReady");
  std::erase_if(conditions, [&](const kube::Condition& one) {
    return (one.type == kinds::kCanaryReadyCondition && !has_canary) ||
           (one.type == kReconcilingCondition && !is_pending);
  });
}

}  // namespace

void report_canary(const kinds::DynamoModel& model, const CanaryResult& plan, WallTime now,
                   ModelReport& report) {
  report.status.canary = plan.status;
  put_canary_conditions(model, plan, now, report.status.conditions);
  if (report.premature) return;
  report.urgent |= !routes_alike(model.status.canary, plan.status);
  std::optional<ModelEvent> event = canary_event(model, plan, report.status);
  if (!event) return;
  report.events.push_back(*std::move(event));
  report.urgent = true;
  report.just_began = false;
}

bool routes_alike(const std::optional<kinds::CanaryStatus>& a,
                  const std::optional<kinds::CanaryStatus>& b) {
  if (a && b) return a->accepted == b->accepted && a->weight == b->weight;
  return !(a && a->accepted) && !(b && b->accepted);
}

}  // namespace dynamod::controllers::model
