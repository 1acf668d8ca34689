// The newest of three records counts: the resolver's, the annotation, and status.accepted.
#include "controllers/model/planning/target.h"

#include <algorithm>

#include "controllers/model/planning/promotion.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

// The stored accepted version, if it is of the spec's URI and was checked under the current terms.
const kinds::AcceptedVersion* matching_accepted(const ModelWorld& world,
                                                const std::string& source) {
  const auto& accepted = world.model->status.accepted;
  if (!accepted || accepted->source_hash != source || accepted->integrity != world.source.integrity)
    return nullptr;
  // Only a resolve shows that a new Secret works before requests depend on it.
  const std::string_view secret =
      world.source.terms ? world.source.terms->secret : std::string_view();
  return is_on_demand(*world.model) && accepted->secret_name != secret ? nullptr : &*accepted;
}

bool has_new_result(const ModelWorld& world) {
  const SourceView& view = world.source;
  if (view.resolution.revision.empty()) return false;
  return tracks_revision(world) || (!view.request.empty() && !view.resolution.failure &&
                                    view.resolution.answered_request == view.request);
}

Target stored_target(const ModelWorld& world) {
  const SourceView& view = world.source;
  const bool tracks = tracks_revision(world);
  const bool is_recorded = world.applied && !world.applied->revision.empty();
  // A promotion rolls out what was tested, unless a request or an interval has found newer content.
  if (const kinds::AcceptedVersion* tested = promoted_version(world)) {
    const bool is_replaced = is_recorded && world.applied->source == tested->source_hash &&
                             world.applied->integrity == view.integrity &&
                             world.applied->revision != tested->revision;
    if (!is_replaced) return {tested->revision, tested->digest};
  }
  if (!tracks && !is_recorded && view.integrity.empty()) return {};

  const std::string source = source_hash(world.model->spec.source->uri);
  const kinds::AcceptedVersion* accepted = matching_accepted(world, source);
  if (is_on_demand(*world.model) && accepted == nullptr) return {};
  Target target;
  if (is_recorded && world.applied->source == source && world.applied->integrity == view.integrity)
    target.revision = world.applied->revision;
  if (accepted == nullptr) return target;
  if (tracks && target.revision.empty()) target.revision = accepted->revision;
  if (!tracks || target.revision == accepted->revision) target.digest = accepted->digest;
  return target;
}

}  // namespace

Target target_of(const ModelWorld& world) {
  Target stored = stored_target(world);
  if (!has_new_result(world)) return stored;
  const Resolution& resolution = world.source.resolution;
  // A resolve may take the source's word for large files, so damaged weights can come as a new
  // revision with the old digest. The revision that is known to be good stays while it can.
  const bool is_same_content =
      !stored.revision.empty() && !stored.digest.empty() && stored.digest == resolution.digest;
  if (is_same_content && resolution.answered_request.empty() &&
      !is_gone_from_source(world, stored.revision))
    return stored;
  return {resolution.revision, resolution.digest};
}

bool is_gone_from_source(const ModelWorld& world, const std::string& revision) {
  return std::ranges::any_of(world.endpoints, [&](const EndpointView& endpoint) {
    const AdapterView& adapter = endpoint.adapter(world.model->spec.model_name);
    const auto& failed = adapter.failed;
    return failed && !adapter.running &&
           failed->failure.reason == lora::EndpointReason::kSourceChanged &&
           failed->operation.terms.revision == revision;
  });
}

bool tracks_revision(const ModelWorld& world) {
  const TermsPtr& terms = world.source.terms;
  return is_on_demand(*world.model) || world.source.interval ||
         (terms && !terms->trust.empty() && terms->digest.empty());
}

bool is_unresolved(const ModelWorld& world) {
  return tracks_revision(world) && target_of(world).revision.empty();
}

std::string rollout_revision(const ModelWorld& world, const Target& target) {
  const bool was_requested =
      !world.source.request.empty() || (world.applied && !world.applied->request.empty());
  const bool is_resolved_once =
      is_on_demand(*world.model) && !world.source.interval && !was_requested;
  return is_resolved_once ? "" : target.revision;
}

bool changes_content(const ModelWorld& world, const Target& target) {
  if (!world.applied || world.applied->unsent) return false;
  const std::string revision = rollout_revision(world, target);
  return world.applied->integrity != world.source.integrity ||
         (!revision.empty() && world.applied->revision != revision);
}

bool is_target(const kinds::AcceptedVersion& accepted, const ModelWorld& world,
               const Target& target) {
  const std::string revision = tracks_revision(world) ? rollout_revision(world, target) : "";
  return accepted.source_hash == source_hash(world.model->spec.source->uri) &&
         accepted.integrity == world.source.integrity &&
         (revision.empty() || accepted.revision == revision);
}

bool is_halted(const ModelWorld& world) {
  return !world.model->metadata.deleting() && (world.model->spec.suspend || world.source.denial);
}

bool keeps_resolution(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  const SourceView& view = world.source;
  const Resolution& resolution = view.resolution;
  if (view.interval || resolution.is_running || !view.request.empty()) return true;
  if (resolution.failure && resolution.generation == model.metadata.generation) return true;
  if (kube::find_condition(model.status.conditions, kinds::kFetchFailedCondition) != nullptr)
    return true;
  if (!tracks_revision(world)) return false;
  const kinds::AcceptedVersion* accepted =
      matching_accepted(world, source_hash(model.spec.source->uri));
  return accepted == nullptr || accepted->revision.empty() ||
         accepted->revision != target_of(world).revision;
}

}  // namespace dynamod::controllers::model
