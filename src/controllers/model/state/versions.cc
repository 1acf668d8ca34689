#include "controllers/model/state/versions.h"

#include <algorithm>

#include "kube/condition.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::controllers::model {

namespace {

bool tracks_revision(const ModelWorld& world) {
  const TermsPtr& terms = world.source.version.terms;
  return is_on_demand(*world.model) || world.source.interval ||
         !world.source.expected_digest.empty() ||
         (terms && !terms->trust.empty() && terms->digest.empty());
}

std::string recorded_revision(const ModelWorld& world) {
  if (!world.applied) return "";
  const ModelVersion recorded{.source = world.applied->source,
                              .integrity = world.applied->integrity};
  return has_same_source(recorded, world.source.version) ? world.applied->revision : "";
}

// Returns true if no worker has the revision or can get it, so only the source's current files
// remain.
bool is_lost(const ModelWorld& world, const std::string& revision) {
  const auto may_have_it = [&](const EndpointView& endpoint) {
    return std::ranges::any_of(endpoint.adapters, [](const auto& entry) {
      return entry.second.listed || entry.second.running;
    });
  };
  const auto is_untried = [&](const EndpointView& endpoint) {
    return endpoint.should_hold && endpoint.worker->is_reachable() &&
           !endpoint.adapter(world.name()).failed;
  };
  return is_gone_from_source(world, revision) && listed_digest(world.demand, revision).empty() &&
         std::ranges::none_of(world.endpoints, may_have_it) &&
         std::ranges::none_of(world.endpoints, is_untried);
}

// A change of name or placement must not release files that were overwritten since they were read.
std::string inherited_revision(const ModelWorld& world, const Versions& versions) {
  const kinds::DynamoModel& model = *world.model;
  if (const std::string& accepted = versions.accepted->revision; !accepted.empty())
    return !versions.tracks_revision && is_lost(world, accepted) ? "" : accepted;

  const bool may_move = is_placed(model) || !model.status.selector.empty() ||
                        model.status.accepted->model_name != model.spec.model_name;
  if (!world.is_edited() || !may_move || world.source.interval || !world.applied ||
      world.applied->from)
    return "";
  // The revision of a directory can differ from node to node.
  const bool adds_workers = !model.status.selector.empty() && !is_on_demand(model);
  if (adds_workers && versions.wanted.uri.starts_with("file:")) return "";
  return served_revision(model.status, versions.wanted.uri);
}

// Returns whether the revision is the accepted one, which a resolve replaces only on purpose.
bool take_stored_revision(const ModelWorld& world, Versions& versions) {
  ModelVersion& wanted = versions.wanted;
  const std::string recorded = recorded_revision(world);
  // A promotion rolls out what was tested, unless a request or an interval has found newer content.
  if (versions.promoted && (recorded.empty() || recorded == versions.promoted->revision)) {
    wanted = *versions.promoted;
    return true;
  }
  const std::optional<ModelVersion>& accepted = versions.accepted;
  if (!accepted || !has_same_source(*accepted, wanted)) {
    if (!is_on_demand(*world.model)) wanted.revision = recorded;
    return false;
  }
  const bool is_accepted = recorded.empty() || recorded == accepted->revision;
  wanted.revision = recorded.empty() ? inherited_revision(world, versions) : recorded;
  versions.inherits_revision = !versions.tracks_revision && recorded.empty();
  if (is_accepted || !versions.tracks_revision) wanted.digest = accepted->digest;
  return is_accepted;
}

// Returns whether the resolver's result replaces the stored revision. An accepted revision normally
// changes only on request or by polling, so that overwriting a source does not change what serves.
bool takes_resolution(const ModelWorld& world, const Versions& versions, bool is_settled) {
  const SourceView& view = world.source;
  const Resolution& resolution = view.resolution;
  const ModelVersion& stored = versions.wanted;
  if (resolution.revision.empty()) return false;
  if (!view.request.empty() && resolution.answered_request == view.request && !resolution.failure)
    return true;
  if (!versions.tracks_revision) return false;
  if (stored.revision.empty()) return true;

  // A resolve may take the source's word for large files, so damaged weights can come as a new
  // revision with the old digest. The revision that is known to be good stays while it can.
  if (!stored.digest.empty() && stored.digest == resolution.digest)
    return !resolution.answered_request.empty() || is_gone_from_source(world, stored.revision);
  return !is_settled || view.interval || (!stored.integrity.empty() && stored.digest.empty());
}

// Returns whether an agent can test a new Secret. While no worker has answered, it assumes that one
// will.
bool can_try_secret(const ModelWorld& world) {
  return is_on_demand(*world.model) || world.source.has_resolver ||
         std::ranges::none_of(world.endpoints, [](const EndpointView& endpoint) {
           return endpoint.worker->listed_once && !endpoint.worker->traits.has_agent;
         });
}

}  // namespace

Versions read_versions(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  const SourceView& view = world.source;
  Versions versions{.wanted = view.version, .tracks_revision = tracks_revision(world)};
  if (model.status.accepted) versions.accepted = from_status(*model.status.accepted);
  if (!view.denial) versions.promoted = as_accepted_canary(model, view.version);

  ModelVersion& wanted = versions.wanted;
  const bool is_settled = take_stored_revision(world, versions);
  if (takes_resolution(world, versions, is_settled)) {
    wanted.revision = view.resolution.revision;
    wanted.digest = wanted.integrity.empty() ? "" : view.resolution.digest;
    versions.inherits_revision = false;
  }
  versions.awaits_secret =
      changes_secret(world) && view.resolution.revision.empty() && can_try_secret(world);
  if (versions.awaits_secret) wanted = with_secret(wanted, model.status.accepted->secret_name);

  const bool was_requested =
      !view.request.empty() || (world.applied && !world.applied->request.empty());
  const bool is_resolved_once = is_on_demand(model) && !view.interval && !was_requested;
  if (!is_resolved_once && !versions.inherits_revision) versions.rollout_revision = wanted.revision;

  // Gateways take any revision of a source that is not tracked.
  const ModelVersion required{
      .source = wanted.source,
      .integrity = wanted.integrity,
      .revision = versions.tracks_revision ? versions.rollout_revision : ""};
  versions.is_update = versions.accepted && compare(*versions.accepted, required) != Match::kSame;
  return versions;
}

std::string served_revision(const kinds::DynamoModelStatus& status, const std::string& uri) {
  const std::string text = lora::source_text(uri);
  const Text* revision = nullptr;
  for (const kinds::ModelEndpoint& endpoint : status.endpoints) {
    if (endpoint.source != text) continue;
    if (revision != nullptr && *revision != endpoint.revision) return "";
    revision = &endpoint.revision;
  }
  return revision == nullptr ? "" : revision->str();
}

bool is_gone_from_source(const ModelWorld& world, const std::string& revision) {
  return std::ranges::any_of(world.endpoints, [&](const EndpointView& endpoint) {
    const AdapterView& adapter = endpoint.adapter(world.name());
    const auto& failed = adapter.failed;
    return failed && !adapter.running &&
           failed->failure.reason == lora::EndpointReason::kSourceChanged &&
           failed->operation.terms.revision == revision;
  });
}

bool changes_content(const ModelWorld& world, const Versions& versions) {
  if (!world.applied || world.applied->unsent) return false;
  const std::string& revision = versions.rollout_revision;
  return world.applied->integrity != versions.wanted.integrity ||
         (!revision.empty() && world.applied->revision != revision);
}

bool changes_secret(const ModelWorld& world) {
  const auto& accepted = world.model->status.accepted;
  const ModelVersion& spec = world.source.version;
  return accepted && accepted->secret_name != spec.secret() && !world.source.denial &&
         has_same_source(from_status(*accepted), spec);
}

Mode mode_of(const ModelWorld& world) {
  if (world.model->metadata.deleting()) return Mode::kDeleting;
  if (world.discovery_failure || !world.problems.empty()) return Mode::kIdle;
  if (!world.is_lora()) return Mode::kTracked;
  if (world.conflict_owner) return Mode::kConflict;
  return is_halted(world) ? Mode::kHalted : Mode::kActive;
}

bool is_halted(const ModelWorld& world) {
  return !world.model->metadata.deleting() && (world.model->spec.suspend || world.source.denial);
}

bool keeps_resolution(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  const SourceView& view = world.source;
  const Resolution& resolution = view.resolution;
  if (!resolution.since && !view.interval) return false;
  if (view.interval || resolution.is_running || !view.request.empty() || changes_secret(world))
    return true;
  if (resolution.failure && resolution.generation == model.metadata.generation) return true;
  if (kube::find_condition(model.status.conditions, kinds::kFetchFailedCondition) != nullptr)
    return !resolution.failure || resolution.generation == model.metadata.generation;
  if (!tracks_revision(world)) return false;
  const Versions versions = read_versions(world);
  return !versions.accepted || versions.is_unresolved() ||
         compare(*versions.accepted, versions.wanted) != Match::kSame;
}

}  // namespace dynamod::controllers::model
