#include <algorithm>

#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/trial_round.h"
#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

// The time between checks while only single workers fail, which the model's status does not show.
constexpr Duration kIdleCheckPeriod = std::chrono::minutes(2);
// Limits both the suspected workers that a check asks and the workers that failing_engines() names.
constexpr std::size_t kSuspectsMax = 3;

bool is_reported(const kinds::DynamoModelStatus& status) {
  const kube::Condition* stored =
      kube::find_condition(status.conditions, kinds::kDegradedCondition);
  return stored != nullptr && stored->reason != kinds::Reason::kUpdateFailed;
}

// A worker that cannot read or store its kept copy, if requests therefore depend on loads on
// demand.
const kinds::ModelEndpoint* failed_keeper(const kinds::DynamoModel& model) {
  const kinds::DynamoModelStatus& status = model.status;
  if (!kinds::is_served_on_demand(model.spec, status.accepted) ||
      status.ready_endpoints + status.outdated_endpoints > 0)
    return nullptr;
  const auto found = std::ranges::find_if(status.endpoints, [&](const kinds::ModelEndpoint& one) {
    const bool is_unreadable = kinds::find_reason(one.reason.view()).link == kinds::Link::kSource;
    return kinds::is_storage_fault(one.reason.view()) ||
           (is_unreadable && !kinds::accepts_other_source(model, status));
  });
  return found == status.endpoints.end() ? nullptr : &*found;
}

// The accepted version with its URI, which the status does not have.
std::optional<ModelVersion> version_to_check(const ModelWorld& world,
                                             const kinds::AcceptedVersion& accepted) {
  const auto& stored = world.status().accepted;
  if (!stored || accepted.loads_denied) return std::nullopt;
  ModelVersion version = from_status(accepted);
  if (compare(from_status(*stored), version) != Match::kSame) return std::nullopt;
  const auto& record = world.history.record;
  if (version.source == world.source.version.source) {
    version.uri = world.source.version.uri;
  } else if (record && record->last_good && source_hash(record->last_good->uri) == version.source) {
    version.uri = record->last_good->uri;
  }
  return version.uri.empty() ? std::nullopt : std::optional(std::move(version));
}

std::set<Text> suspects(const ModelWorld& world, const ModelVersion& version,
                        const TrialProgress& progress) {
  std::set<Text> pods;
  const auto add = [&](const Text& pod_uid) {
    const auto worker = std::ranges::find(*world.workers, pod_uid, &WorkerView::pod_uid);
    if (pods.size() < kSuspectsMax && worker != world.workers->end() && worker->is_usable())
      pods.insert(pod_uid);
  };
  for (const auto& [pod_uid, copy] : progress.copies) {
    if (copy.has_failed()) add(pod_uid);
  }
  for (const DemandReport& report : world.demand) {
    if (report.failure && report.source == version.source && report.revision == version.revision)
      add(report.pod_uid);
  }
  if (const kinds::ModelEndpoint* keeper = failed_keeper(*world.model)) add(keeper->pod_uid);
  return pods;
}

// The workers that keep the version. Only they get requests, unless it is loaded on demand.
std::set<Text> keepers(const ModelWorld& world, const std::string& name,
                       const ModelVersion& version) {
  std::set<Text> pods;
  for (const EndpointView& endpoint : world.endpoints) {
    const AdapterView& adapter = endpoint.adapter(name);
    if (endpoint.is_endpoint && adapter.listed && adapter.source == version.source &&
        !endpoint.worker->traits.is_sick)
      pods.insert(endpoint.worker->pod_uid);
  }
  return pods;
}

CheckResult conclude(const TrialTally& tally, bool is_on_demand) {
  using State = CheckResult::State;
  if (tally.failed == 0) return {tally.loaded > 0 ? State::kPassing : State::kUnknown};
  if (tally.loaded > 0) {
    const kinds::Link link = kinds::find_reason(to_string(tally.failure->reason)).link;
    if (!is_on_demand || link != kinds::Link::kSource) return {};
    return {State::kSomeLoadsFailing, *tally.failure};
  }
  if (!tally.none_can_load()) return {State::kUnknown};
  if (tally.has_no_output) return {State::kRequestsFailing, *tally.failure};
  // The endpoints report the loads of kept copies.
  return is_on_demand ? CheckResult{State::kLoadsFailing, *tally.failure} : CheckResult{};
}

// Whether agents, an earlier check or the stored status say that the accepted version may fail.
bool is_suspected(const ModelWorld& world) {
  return world.trials.contains(Track::kAccepted) || is_reported(world.status()) ||
         failed_keeper(*world.model) != nullptr ||
         std::ranges::any_of(world.demand,
                             [](const DemandReport& report) { return report.failure.has_value(); });
}

}  // namespace

std::set<Text> failing_engines(const ModelWorld& world) {
  std::set<Text> pods;
  const auto check = world.trials.find(Track::kAccepted);
  if (check == world.trials.end()) return pods;
  for (const auto& [pod_uid, copy] : check->second.copies) {
    if (copy.state == TrialCopy::State::kNoOutput && pods.size() < kSuspectsMax)
      pods.insert(pod_uid);
  }
  return pods;
}

CheckResult plan_check(const ModelWorld& world,
                       const std::optional<kinds::AcceptedVersion>& accepted, SteadyTime now,
                       Agenda& agenda) {
  const bool is_on_demand = kinds::is_served_on_demand(world.model->spec, accepted);
  const bool is_requested = is_on_demand && kinds::has_pending_retry(*world.model);
  if (!accepted || (!is_requested && !is_suspected(world))) return {};
  if (world.discovery_failure) return {CheckResult::State::kUnknown};
  const std::optional<ModelVersion> version = version_to_check(world, *accepted);
  if (!version) return {};

  TrialRound round(world, Track::kAccepted, *version, accepted->model_name, now);
  const std::set<Text> suspected = suspects(world, *version, round.progress());
  if (suspected.empty() && !is_requested && !is_reported(world.status())) return {};
  round.ask(suspected);
  if (is_on_demand) {
    round.ask_spares(true);
  } else {
    const std::set<Text> kept = keepers(world, accepted->model_name, *version);
    if (kept.empty()) return {};
    for (const Text& pod_uid : kept) {
      const TrialTally& tally = round.tally();
      if (tally.asked > tally.failed + tally.refused ||
          tally.asked >= kSuspectsMax + kTrialSparesMax)
        break;
      if (!suspected.contains(pod_uid)) round.ask(std::set<Text>{pod_uid});
    }
  }

  CheckResult result = conclude(round.tally(), is_on_demand);
  result.is_answered = round.tally().loaded > 0 || round.tally().none_can_load();
  const bool is_passing = result.state == CheckResult::State::kPassing;
  round.finish(agenda, [&](const WorkerView& worker, const TrialCopy& copy) {
    const bool may_fail = !copy.has_failed() && suspected.contains(worker.pod_uid);
    return !is_passing || may_fail ? kCheckPeriod : kIdleCheckPeriod;
  });
  return result;
}

}  // namespace dynamod::controllers::model
