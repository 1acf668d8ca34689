// Which version is the last good one, and which workers get it.
#include "controllers/model/planning/last_good.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "controllers/model/state/witness.h"
#include "controllers/model/state/describe.h"
#include "kinds/model/dynamo_model_validation.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::controllers::model {

namespace {

constexpr unsigned kRetryDoublingsMax = 3;

std::optional<LastGoodVersion> earlier_revision(const ModelWorld& world) {
  const auto& accepted = world.model->status.accepted;
  if (!accepted || accepted->revision.empty() || !world.applied || world.applied->revision.empty())
    return std::nullopt;
  const std::string& uri = world.model->spec.source->uri;
  const std::string revision = rollout_revision(world, target_of(world));
  if (revision.empty() || revision == accepted->revision ||
      accepted->source_hash != source_hash(uri) || accepted->integrity != world.source.integrity)
    return std::nullopt;
  return LastGoodVersion{
      .uri = uri, .revision = accepted->revision, .terms = world.source.terms, .needs_agent = true};
}

std::optional<LastGoodVersion> earlier_source(const ModelWorld& world,
                                              const kinds::ModelSource& source,
                                              const kinds::SourcePolicy& policy) {
  const kinds::DynamoModel& model = *world.model;
  const kinds::ModelSource& wanted = *model.spec.source;
  if (source.uri == wanted.uri && (source.digest.empty() || source.digest == wanted.digest))
    return std::nullopt;
  const kinds::DynamoModel earlier{.metadata = {.ns = model.metadata.ns},
                                   .spec = {.model_name = model.spec.model_name,
                                            .base_model_name = model.spec.base_model_name,
                                            .model_type = kinds::ModelType::kLora,
                                            .source = source}};
  if (!kinds::validate_spec(earlier.spec).problems.empty()) return std::nullopt;
  const SourceView view = describe_source(policy, earlier, std::nullopt);
  if (view.denial) return std::nullopt;
  // Gateways use only copies of the accepted revision.
  const auto& accepted = model.status.accepted;
  const bool is_accepted = accepted && accepted->source_hash == source_hash(source.uri) &&
                           accepted->integrity == view.integrity;
  return LastGoodVersion{.uri = source.uri,
                         .revision = is_accepted ? accepted->revision : "",
                         .terms = view.terms,
                         .needs_agent = view.needs_agent};
}

// Whether a worker that starts skips the new source. It does not once most copies are new, because
// the failure is then likely that of one worker.
bool is_paused(const ModelWorld& world, const ModelPlan& plan) {
  if (world.source.resolution.failure && is_unresolved(world)) return true;
  bool has_failure = false;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i)
    has_failure |= world.endpoints[i].should_hold && plan.verdicts[i].failure;
  return has_failure && std::ranges::count(plan.verdicts, Loaded::kWanted, &Verdict::loaded) <=
                            std::ranges::count(plan.verdicts, Loaded::kOther, &Verdict::loaded);
}

// When a worker last loaded the new source, which is a reason to try again on the others.
SteadyTime last_success(const ModelWorld& world, const ModelPlan& plan, PlanTime now) {
  SteadyTime last = SteadyTime::min();
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    if (!plan.verdicts[i].ready) continue;
    const kinds::ModelEndpoint* seen = find_seen(world.model->status, world.endpoints[i]);
    const WallTime since =
        seen != nullptr && seen->ready ? seen->since.value_or(now.wall) : now.wall;
    last = std::max(last, now.steady - (now.wall - since));
  }
  return last;
}

void delay_disruptive_retries(const ModelWorld& world, ModelPlan& plan, PlanTime now) {
  const SteadyTime success = last_success(world, plan, now);
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    Verdict& verdict = plan.verdicts[i];
    const AdapterView& adapter = world.endpoints[i].adapter(world.model->spec.model_name);
    if (!verdict.failure || verdict.step != Operation::Kind::kReload ||
        !retry_is_disruptive(adapter))
      continue;
    const FailedOperation& failed = *adapter.failed;
    const unsigned factor = 1U << std::min(failed.attempts - 1, kRetryDoublingsMax);
    const Duration wait = std::min(kDisruptiveRetryFirst * factor, kDisruptiveRetryMax);
    verdict.not_before = success > failed.at ? failed.retry_at : failed.at + wait;
    verdict.message += "; the last good version is served";
  }
}

// The assigned copies that are loaded or on their way back, by group.
std::map<std::uint64_t, std::size_t> serving_copies(const ModelWorld& world,
                                                    const ModelPlan& plan) {
  std::map<std::uint64_t, std::size_t> copies;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const auto& running = endpoint.adapter(world.model->spec.model_name).running;
    const bool serves = plan.verdicts[i].loaded != Loaded::kNo || (running && running->falls_back);
    if (endpoint.should_hold && serves) ++copies[endpoint.group];
  }
  return copies;
}

// Whether the stored status tells a later process that a load may run there, and does not claim the
// wanted source, which that process would believe of whatever it finds.
bool status_permits_load(const ModelWorld& world, const EndpointView& endpoint) {
  const kinds::ModelEndpoint* seen = find_seen(world.model->status, endpoint);
  if (seen == nullptr) return !world.placement || admits_load(world.model->status, endpoint);
  return seen->container_id != endpoint.container_id ||
         seen->source != lora::source_text(world.model->spec.source->uri);
}

Operation fallback_load(const ModelWorld& world, const EndpointView& endpoint, const Wanted& good) {
  return {.pod_uid = endpoint.pod_uid,
          .name = good.name,
          .uri = good.uri,
          .source = good.applied.source,
          .terms = {.uid = world.model->metadata.uid,
                    .revision = good.applied.revision,
                    .moves = is_placed(*world.model),
                    .source = good.terms},
          .falls_back = true};
}

}  // namespace

std::optional<LastGoodVersion> last_good_version(const ModelWorld& world,
                                                 const HistoryRecord& record,
                                                 const kinds::SourcePolicy& policy) {
  if (!world.problems.empty() || is_halted(world)) return std::nullopt;
  return record.last_good ? earlier_source(world, *record.last_good, policy)
                          : earlier_revision(world);
}

std::size_t update_id(const ModelWorld& world) {
  if (!world.history.record || !world.applied) return 0;
  return std::hash<std::string>()(world.applied->request) +
         static_cast<std::size_t>(world.history.record->generation);
}

bool retry_is_disruptive(const AdapterView& adapter) {
  return adapter.listed && !adapter.told && adapter.failed && adapter.failed->is_restored;
}

void plan_last_good(const ModelWorld& world, Wanted& wanted, ModelPlan& plan, PlanTime now) {
  const std::optional<LastGoodVersion>& version = world.history.last_good;
  if (!version) return;
  delay_disruptive_retries(world, plan, now);
  Wanted good{wanted.name, version->uri, wanted.applied, version->terms, version->needs_agent};
  good.applied.source = source_hash(version->uri);
  good.applied.revision = version->revision;
  const bool paused = is_paused(world, plan);
  std::map<std::uint64_t, std::size_t> serving = serving_copies(world, plan);
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    Verdict& verdict = plan.verdicts[i];
    const bool has_failed =
        paused || verdict.failure || verdict.reason == lora::EndpointReason::kAgentRequired;
    if (!has_failed || !endpoint.should_hold) continue;
    // A spare stays free to try the new source.
    if (world.placement && serving[endpoint.group] >= world.placement->copies) continue;
    if (judge_endpoint(good, endpoint, *world.model).step != Operation::Kind::kLoad) continue;
    std::optional<std::string>& from = wanted.applied.from;
    if (!from && world.applied) from = world.applied->from;
    if (!from) from = good.applied.source;
    const auto& failed = endpoint.adapter(wanted.name).failed_fallback;
    if (failed && failed->operation.source == good.applied.source &&
        failed->retry_at > now.steady) {
      wake_at(plan, failed->retry_at);
      verdict.message += "; the last good version failed too: ";
      verdict.message += to_string(failed->failure.reason);
      continue;
    }
    // A version that is gone must not keep the worker from trying the new one.
    if (failed && verdict.step && !(verdict.not_before > now.steady)) continue;
    ++serving[endpoint.group];
    verdict.step.reset();
    if (status_permits_load(world, endpoint)) {
      plan.actions.push_back(fallback_load(world, endpoint, good));
    } else {
      plan.awaits_witness = true;
    }
  }
}

}  // namespace dynamod::controllers::model
