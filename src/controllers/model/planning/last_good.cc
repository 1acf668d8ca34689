// Which version is the last good one, and which workers get it.
#include "controllers/model/planning/last_good.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "controllers/model/planning/handover.h"
#include "controllers/model/planning/peers.h"
#include "controllers/model/planning/terms.h"
#include "controllers/model/state/describe.h"
#include "controllers/model/state/witness.h"
#include "kinds/model/dynamo_model_validation.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::controllers::model {

namespace {

constexpr unsigned kRetryDoublingsMax = 3;

std::optional<ModelVersion> earlier_revision(const ModelWorld& world) {
  if (!world.applied || world.applied->revision.empty()) return std::nullopt;
  const Versions versions = read_versions(world);
  const std::optional<ModelVersion>& accepted = versions.accepted;
  if (!accepted || accepted->revision.empty() || versions.rollout_revision.empty() ||
      compare(*accepted, versions.wanted) != Match::kOtherRevision)
    return std::nullopt;
  ModelVersion version = versions.wanted;
  version.revision = accepted->revision;
  version.digest = accepted->digest;
  version.needs_agent = true;
  return version;
}

std::optional<ModelVersion> earlier_source(const ModelWorld& world,
                                           const kinds::ModelSource& source,
                                           const kinds::SourcePolicy& policy) {
  const kinds::DynamoModel& model = *world.model;
  const kinds::ModelSource& wanted = *model.spec.source;
  if (source.uri == wanted.uri && (source.digest.empty() || source.digest == wanted.digest))
    return std::nullopt;

  const kinds::DynamoModelSpec earlier{.model_name = model.spec.model_name,
                                       .base_model_name = model.spec.base_model_name,
                                       .model_type = kinds::ModelType::kLora,
                                       .source = source};
  if (!kinds::validate_spec(earlier).problems.empty()) return std::nullopt;
  Result<ModelVersion> version = describe_version(policy, model.metadata.ns, source);
  if (!version) return std::nullopt;
  const auto& accepted = model.status.accepted;
  if (!accepted || !has_same_source(from_status(*accepted), *version)) return *std::move(version);
  // Gateways use only copies of the accepted revision, and only the accepted Secret has worked.
  version->revision = accepted->revision;
  version->digest = accepted->digest;
  return with_secret(*std::move(version), accepted->secret_name);
}

// Whether a worker that starts skips the new source. It does not once most copies are new, because
// the failure is then likely that of one worker.
bool is_paused(const ModelWorld& world, const ModelPlan& plan) {
  if (world.source.resolution.failure && plan.versions.is_unresolved()) return true;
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
std::map<std::uint64_t, std::size_t> serving_copies(const ModelWorld& world, const ModelPlan& plan,
                                                    const std::string& name) {
  std::map<std::uint64_t, std::size_t> copies;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const AdapterView& adapter = endpoint.adapter(name);
    const bool is_loaded = name == world.model->spec.model_name
                               ? plan.verdicts[i].loaded != Loaded::kNo
                               : adapter.listed && !endpoint.contact;
    const bool serves = is_loaded || (adapter.running && adapter.running->falls_back);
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
          .uri = good.version.uri,
          .source = good.version.source,
          .terms = copy_terms(world, good.version, endpoint),
          .falls_back = true};
}

}  // namespace

std::optional<ModelVersion> last_good_version(const ModelWorld& world, const HistoryRecord& record,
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
  const std::optional<ModelVersion>& version = world.history.last_good;
  if (!version) return;
  delay_disruptive_retries(world, plan, now);
  // Clients know it by the accepted name.
  const auto& accepted = world.model->status.accepted;
  const bool keeps_name = accepted && accepted->model_name != wanted.name &&
                          serves_until_renamed(world, accepted->model_name) &&
                          std::ranges::count(world.owned_names, accepted->model_name) > 0;
  Wanted good{keeps_name ? accepted->model_name : wanted.name, *version, wanted.applied};
  good.applied.source = version->source;
  good.applied.revision = version->revision;
  const bool paused = is_paused(world, plan);
  const bool has_peer = !holders_of(world, *version).agents.empty();
  std::map<std::uint64_t, std::size_t> serving = serving_copies(world, plan, good.name);
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    Verdict& verdict = plan.verdicts[i];
    const bool has_failed =
        paused || verdict.failure || verdict.reason == lora::EndpointReason::kAgentRequired;
    // A copy from a peer is quick, and the update may take longer than the old workers stay.
    const bool copies_first = plan.versions.is_update && endpoint.traits.uses_peers && has_peer &&
                              !endpoint.adapter(good.name).failed_fallback;
    if (!(has_failed || copies_first) || !endpoint.should_hold ||
        endpoint.adapter(good.name).running)
      continue;
    // A spare stays free to try the new source.
    if (world.placement && serving[endpoint.group] >= world.placement->copies) continue;
    if (judge_endpoint(good, endpoint, *world.model).step != Operation::Kind::kLoad) continue;
    std::optional<std::string>& from = wanted.applied.from;
    if (!from && world.applied) from = world.applied->from;
    if (!from) from = good.applied.source;
    const auto& failed = endpoint.adapter(good.name).failed_fallback;
    if (failed && failed->operation.source == good.applied.source &&
        failed->retry_at > now.steady) {
      wake_at(plan, failed->retry_at);
      verdict.message += "; the last good version failed too: ";
      verdict.message += to_string(failed->failure.reason);
      continue;
    }
    // A version that is gone must not keep the worker from trying the new one.
    if (!keeps_name && failed && verdict.step && !(verdict.not_before > now.steady)) continue;
    ++serving[endpoint.group];
    if (!keeps_name) verdict.step.reset();
    if (status_permits_load(world, endpoint)) {
      plan.actions.push_back(fallback_load(world, endpoint, good));
    } else {
      plan.awaits_witness = true;
    }
  }
}

}  // namespace dynamod::controllers::model
