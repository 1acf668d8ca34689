#include "controllers/model/planning/tracking.h"

#include <algorithm>
#include <utility>

#include "controllers/model/state/describe.h"
#include "controllers/model/state/loaded_content.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/model/reasons.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::controllers::model {

namespace {

using kinds::DynamoModel;
using kinds::ModelSource;

// An invalid source may be larger than an annotation can be.
std::optional<ModelSource> valid_source(const ModelWorld& world) {
  const bool is_invalid = std::ranges::any_of(world.problems, [](const kube::Problem& problem) {
    return problem.path.starts_with("spec.source");
  });
  return is_invalid ? std::nullopt : world.model->spec.source;
}

bool is_accepted_on_demand(const DynamoModel& model, const ModelSource& source) {
  const auto& accepted = model.status.accepted;
  return accepted && !accepted->revision.empty() &&
         accepted->policy.value_or(model.spec.policy()) == kinds::PlacementPolicy::kOnDemand &&
         accepted->source_hash == source_hash(source.uri);
}

bool status_shows_copy(const DynamoModel& model, const ModelSource& source) {
  const std::string text = lora::source_text(source.uri);
  return model.status.outdated_endpoints == 0 &&
         std::ranges::any_of(model.status.endpoints, [&](const kinds::ModelEndpoint& endpoint) {
           return endpoint.source == text;
         });
}

// The status follows the workers with a delay.
bool worker_holds_copy(const ModelWorld& world, const ModelSource& source) {
  if (!world.applied || world.applied->from || world.applied->names.empty()) return false;
  return world.applied->source == source_hash(source.uri) &&
         world.is_listed(world.applied->names.front());
}

// Without a last good source no earlier one has served, so any copy is evidence for this one.
bool has_served(const ModelWorld& world, const HistoryRecord& record) {
  if (record.served || record.last_good || !record.source) return record.served;
  return worker_holds_copy(world, *record.source) ||
         is_accepted_on_demand(*world.model, *record.source) ||
         status_shows_copy(*world.model, *record.source);
}

// Gateways switch before the rollout ends. Once the spec has moved on, a gateway that starts finds
// the URI only as the last good source. With one URI, the status does not say which pin it
// accepted.
bool have_gateways_switched(const ModelWorld& world, const HistoryRecord& record) {
  if (!record.last_good || record.last_good->uri == record.source->uri) return false;
  const auto& accepted = world.status().accepted;
  return is_accepted_on_demand(*world.model, *record.source) ||
         (accepted && accepted->source_hash == source_hash(record.source->uri) &&
          std::ranges::any_of(world.endpoints, [](const EndpointView& endpoint) {
            return endpoint.worker->traits.has_gateway;
          }));
}

// Returns "" if no agent has reported one.
std::string served_digest(const ModelWorld& world, const ModelSource& source) {
  const kinds::DynamoModelStatus& status = world.status();
  if (!source.digest.empty()) return source.digest;
  if (status.accepted && status.accepted->source_hash == source_hash(source.uri)) {
    const ModelVersion accepted = with_loaded_content(world, from_status(*status.accepted));
    if (!accepted.digest.empty()) return accepted.digest;
  }
  const std::string text = lora::source_text(source.uri);
  for (const kinds::ModelEndpoint& endpoint : status.endpoints) {
    if (endpoint.source == text && !endpoint.digest.empty()) return endpoint.digest.str();
  }
  return "";
}

// An OnDemand version is accepted before its first load, which may then refuse the files.
bool has_only_failed(const DynamoModel& model, const kinds::PastSource& past) {
  return past.digest.empty() && is_accepted_on_demand(model, past.source) &&
         std::ranges::any_of(model.status.conditions, [](const kube::Condition& condition) {
           return condition.reason == kinds::Reason::kLoadsFailing;
         });
}

void forget_last_good(HistoryRecord& record) {
  record.last_good.reset();
  record.last_good_digest.clear();
}

void replace_source(HistoryRecord& record, std::optional<ModelSource> source,
                    std::int64_t generation) {
  if (record.served) record.last_good = std::move(record.source);
  record.source = std::move(source);
  record.generation = generation;
  record.served =
      record.source && record.last_good && record.source->has_content_of(*record.last_good);
  if (record.served) forget_last_good(record);
}

std::optional<ModelVersion> earlier_content(const ModelWorld& world) {
  if (!world.applied || (world.applied->revision.empty() && world.applied->digest.empty()))
    return std::nullopt;
  const Versions versions = read_versions(world);
  const std::optional<ModelVersion>& accepted = versions.accepted;
  if (!accepted || compare(*accepted, versions.wanted) != Match::kOtherContent) return std::nullopt;
  ModelVersion version = versions.wanted;
  version.revision = accepted->revision;
  version.digest = accepted->digest;
  version.needs_agent = true;
  return version;
}

std::optional<ModelVersion> earlier_source(const ModelWorld& world, const HistoryRecord& record,
                                           const kinds::SourcePolicy& policy) {
  const kinds::DynamoModel& model = *world.model;
  const kinds::ModelSource& source = *record.last_good;
  const kinds::ModelSource& wanted = *model.spec.source;
  const std::string& digest = source.digest.empty() ? record.last_good_digest : source.digest;
  if (source.uri == wanted.uri && (digest.empty() || digest == wanted.digest)) return std::nullopt;

  const kinds::DynamoModelSpec earlier{.model_name = model.spec.model_name,
                                       .base_model_name = model.spec.base_model_name,
                                       .model_type = kinds::ModelType::kLora,
                                       .source = source};
  if (!kinds::validate_spec(earlier).problems.empty()) return std::nullopt;
  Result<ModelVersion> version = describe_version(policy, model.metadata.ns, source);
  if (!version) return std::nullopt;
  if (source.digest.empty() && lora::is_content_digest(digest)) version->digest = digest;
  if (source.uri == wanted.uri) version->needs_agent = true;
  const auto& accepted = model.status.accepted;
  if (!accepted || !has_same_source(from_status(*accepted), *version)) return *std::move(version);
  // Gateways use only copies of the accepted revision, and only the accepted Secret has worked.
  version->revision = accepted->revision;
  if (!accepted->digest.empty()) version->digest = accepted->digest;
  return with_secret(*std::move(version), accepted->secret_name);
}

// Whether the next status will no longer show that the source has served.
bool loses_evidence(const ModelWorld& world, const ModelPlan& plan) {
  if (plan.is_rolled_out || world.discovery_failure || world.awaits_worker()) return false;
  const auto& source = world.history.record->source;
  const bool stays_on_demand = is_on_demand(*world.model) && !world.conflict_owner;
  if (source && stays_on_demand && is_accepted_on_demand(*world.model, *source)) return false;
  const auto has = [&](Loaded loaded) {
    return std::ranges::any_of(plan.endpoints, [&](const EndpointPlan& one) {
      return one.view.is_endpoint && one.remaining() == loaded;
    });
  };
  return !has(Loaded::kWanted) || has(Loaded::kOther);
}

}  // namespace

HistoryView describe_history(const ModelWorld& world, const kinds::SourcePolicy& policy,
                             const std::optional<HistoryRecord>& unstored) {
  const DynamoModel& model = *world.model;
  HistoryView view;
  if (model.spec.model_type != kinds::ModelType::kLora || model.metadata.deleting()) return view;
  view.stored = history_of(model);
  std::optional<ModelSource> source = valid_source(world);
  view.record = view.stored ? view.stored : unstored;
  if (!view.record) {
    view.record = HistoryRecord{
        .uid = model.metadata.uid, .source = source, .generation = model.metadata.generation};
    view.record->digests.emplace();
  }
  HistoryRecord& record = *view.record;
  record.served = has_served(world, record);
  if (record.source && source && record.source->has_content_of(*source)) {
    record.source = std::move(source);
  } else if (record.source != source) {
    if (record.source) {
      record.served = record.served || have_gateways_switched(world, record);
      view.replaced = kinds::PastSource{.source = *record.source, .served = record.served};
      if (record.served)
        record.last_good_digest = view.replaced->digest = served_digest(world, *record.source);
      if (has_only_failed(model, *view.replaced)) view.replaced->served = false;
    }
    replace_source(record, std::move(source), model.metadata.generation);
  }
  view.last_good = last_good_version(world, record, policy);
  return view;
}

std::optional<ModelVersion> last_good_version(const ModelWorld& world, const HistoryRecord& record,
                                              const kinds::SourcePolicy& policy) {
  if (!world.problems.empty() || is_halted(world)) return std::nullopt;
  return record.last_good ? earlier_source(world, record, policy) : earlier_content(world);
}

std::optional<kinds::PastSource> replaced_version(const ModelWorld& world,
                                                  const Versions& versions) {
  if (world.history.replaced) return world.history.replaced;
  // A version that was never loaded leaves nothing to go back to.
  if (!versions.begins_update || !versions.keeps_source() || !versions.is_update ||
      versions.accepted->digest.empty())
    return std::nullopt;
  return kinds::PastSource{*world.model->spec.source, versions.accepted->digest, true};
}

std::optional<HistoryRecord> plan_history(const ModelWorld& world, const ModelPlan& plan,
                                          SteadyTime now, Agenda& agenda) {
  const HistoryView& view = world.history;
  if (!view.record) return std::nullopt;
  HistoryRecord next = *view.record;
  if (plan.is_rolled_out) {
    next.served = true;
    forget_last_good(next);
  }
  if (view.stored == next) return std::nullopt;
  bool writes = plan.write_applied || plan.finalizer == FinalizerChange::kAdd || view.replaced;
  if (view.stored) {
    writes = writes || view.stored->source != next.source ||
             view.stored->last_good != next.last_good || loses_evidence(world, plan);
  } else if (view.adopt_at) {
    writes = writes || *view.adopt_at <= now;
    if (!writes) wake_at(agenda.recheck_at, view.adopt_at);
  }
  return writes ? std::optional(std::move(next)) : std::nullopt;
}

}  // namespace dynamod::controllers::model
