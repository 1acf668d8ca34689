#include "controllers/model/state/versions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "controllers/model/state/loaded_content.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

bool is_applied_source(const ModelWorld& world) {
  return world.applied && world.applied->source == world.source.version.source &&
         world.applied->integrity == world.source.version.integrity;
}

// Returns whether an agent can test a new Secret. While no worker has answered, it assumes that one
// will.
bool can_try_secret(const ModelWorld& world) {
  return is_on_demand(*world.model) || world.source.has_resolver ||
         std::ranges::none_of(world.endpoints, [](const EndpointView& endpoint) {
           return endpoint.worker->listed_once && !endpoint.worker->traits.has_agent;
         });
}

// The follower waits for a rollback's outcome. If it overtook the rollback, the history would still
// offer the version that was rolled back.
bool is_rolling_back(const kinds::DynamoModel& model) {
  return kinds::proposal_of(model).kind == kinds::Proposal::Kind::kVersion &&
         kinds::is_update_pending(model) &&
         !kube::is_condition_true(model.status.conditions, kinds::kDegradedCondition);
}

class VersionReader {
 public:
  explicit VersionReader(const ModelWorld& world)
      : world_(world), view_(world.source), versions_{.wanted = view_.version} {}

  Versions read() && {
    const kinds::DynamoModel& model = *world_.model;
    if (model.status.accepted)
      versions_.accepted = with_loaded_content(world_, from_status(*model.status.accepted));
    if (!view_.denial) canary_ = as_accepted_canary(model, view_.version);
    take_stored();
    complete();
    if (mode_of(world_) == Mode::kActive && !view_.lacks_agents) take_update();

    versions_.awaits_secret =
        changes_secret(world_) && view_.resolution.revision.empty() && can_try_secret(world_);
    if (versions_.awaits_secret) wanted_ = with_secret(wanted_, model.status.accepted->secret_name);
    versions_.is_update =
        versions_.accepted && compare(*versions_.accepted, wanted_) != Match::kSame;
    return std::move(versions_);
  }

 private:
  void want(const std::string& revision, const std::string& digest) {
    wanted_.revision = revision;
    wanted_.digest = digest;
  }

  // The user's pin leaves nothing to choose, and stock workers can require no content.
  [[nodiscard]] bool can_choose() const { return !wanted_.is_pinned() && !view_.lacks_agents; }

  [[nodiscard]] bool has_new_uri() const {
    return !view_.denial && versions_.accepted && versions_.accepted->source != wanted_.source;
  }

  void take_stored() {
    if (versions_.keeps_source()) {
      want(versions_.accepted->revision, versions_.accepted->digest);
    } else if (canary_) {
      want(canary_->revision, canary_->digest);
    } else if (const auto tested = with_canary_files(*world_.model, wanted_);
               tested && has_new_uri() && can_choose()) {
      // A promotion with another Secret or other signers still releases the files that were tested.
      want(tested->revision, tested->digest);
      versions_.is_recorded = true;
    }
    if (!is_applied_source(world_) || !can_choose()) return;
    const Applied& applied = *world_.applied;
    // A revision alone cannot show which files were signed.
    versions_.is_recorded =
        !applied.digest.empty() || (!applied.revision.empty() && wanted_.integrity.empty());
    if (!applied.digest.empty() || (versions_.is_recorded && applied.revision != wanted_.revision))
      want(applied.revision, applied.digest);
  }

  // Copies are labelled with the revision, so content that serves keeps the one that it has.
  bool take_known_revision() {
    if (wanted_.digest.empty()) return false;
    const bool is_accepted =
        versions_.keeps_source() && versions_.accepted->digest == wanted_.digest;
    const std::optional<ModelVersion>& known = is_accepted ? versions_.accepted : canary_;
    if (!known || known->digest != wanted_.digest) return false;
    if (!known->revision.empty()) wanted_.revision = known->revision;
    return true;
  }

  // Adds what the agents know about the chosen content.
  void complete() {
    const bool on_demand = is_on_demand(*world_.model);
    const bool is_canary =
        canary_ && (!versions_.keeps_source() ||
                    (!wanted_.digest.empty() && canary_->digest == wanted_.digest));
    versions_.promoted = is_canary ? canary_ : std::nullopt;
    const auto lacks_revision = [&] {
      return on_demand && wanted_.revision.empty() &&
             (wanted_.digest.empty() || wanted_.is_pinned());
    };
    const Resolution& resolution = view_.resolution;
    if (on_demand && !resolution.revision.empty() && (versions_.is_open() || lacks_revision()))
      want(resolution.revision, resolution.digest);
    wanted_ = with_loaded_content(world_, std::move(wanted_));
    const bool is_known = take_known_revision();
    versions_.needs_resolve = lacks_revision();

    versions_.needs_lookup = false;
    if (wanted_.digest.empty() || !can_choose()) return;
    const bool is_found = view_.lookup.has_found(wanted_.digest);
    if (is_found && wanted_.revision.empty()) wanted_.revision = view_.lookup.revision;
    const bool is_proven = is_known || is_found || !versions_.is_recorded ||
                           wanted_.integrity.empty() || view_.read.digest == wanted_.digest;
    versions_.needs_lookup = !is_proven || (wanted_.revision.empty() &&
                                            (on_demand || (versions_.is_recorded && !is_known)));
  }

  // Returns whether the source was named just now, so that nothing of it has been read yet.
  [[nodiscard]] bool is_new_source() const {
    return !is_applied_source(world_) && !versions_.keeps_source();
  }

  [[nodiscard]] kinds::SeenFiles last_files() const {
    return versions_.seen.value_or(
        kinds::SeenFiles{wanted_.source, wanted_.revision, wanted_.digest});
  }

  void take_update() {
    std::optional<kinds::SeenFiles>& seen = versions_.seen;
    const std::vector<kinds::SeenFiles> stored = kinds::seen_of(*world_.model);
    const auto entry = std::ranges::find(stored, wanted_.source, &kinds::SeenFiles::source);
    const bool goes_back = view_.proposal.kind == kinds::Proposal::Kind::kVersion;
    if (entry != stored.end() && (goes_back || !is_new_source())) seen = *entry;
    if (seen && seen->revision.empty()) seen->revision = view_.look.revision;
    note_canary_files();

    const ModelVersion before = wanted_;
    if (!view_.proposal.digest.empty() && can_choose()) {
      take_digest(view_.proposal.digest);
    } else {
      take_read();
    }
    if (wanted_.revision != before.revision || wanted_.digest != before.digest) {
      versions_.is_recorded = true;
      complete();
      versions_.begins_update = compare(before, wanted_) != Match::kSame;
    }
    if (seen && !seen->revision.empty() && seen->revision == wanted_.revision &&
        (seen->digest.empty() || seen->digest == wanted_.digest))
      seen.reset();
  }

  // The files of a canary must not become the stable version by following, not even after an abort.
  void note_canary_files() {
    const CanaryView& canary = world_.canary;
    if (!canary.request.empty() && canary.version.source == wanted_.source &&
        !wanted_.digest.empty() && canary.resolution.has_found(canary.request))
      versions_.seen = {wanted_.source, canary.resolution.revision, canary.resolution.digest};
  }

  void take_digest(const std::string& digest) {
    std::optional<kinds::SeenFiles>& seen = versions_.seen;
    if (view_.proposal.kind == kinds::Proposal::Kind::kFiles) seen.reset();
    if (digest == wanted_.digest) return;
    if (view_.proposal.kind == kinds::Proposal::Kind::kVersion) {
      if (wanted_.names_content()) seen = last_files();
      // The source may have files that nobody has seen yet, which must not undo the rollback. If it
      // cannot be listed now, the next files that it shows may be newer than the rollback.
      const bool is_listable = !view_.look.failure && !world_.status().gone;
      if (view_.interval && (is_new_source() || is_listable))
        seen = {wanted_.source, "", last_files().digest};
    }
    want("", digest);
  }

  // A first load or the resolve of an open version reads the present files in any case.
  [[nodiscard]] bool has_proposed_files() const {
    using enum kinds::Proposal::Kind;
    if (view_.request.empty() || !world_.applied || !can_choose() ||
        (view_.proposal.kind != kAllFiles && view_.proposal.kind != kFiles))
      return false;
    if (versions_.is_open() && (is_new_source() || is_on_demand(*world_.model))) return false;
    return wanted_.names_content() || view_.has_resolver || world_.awaits_worker();
  }

  void take_read() {
    const Resolution& read = view_.read;
    const kinds::SeenFiles last = last_files();
    const std::string& listed = view_.look.revision;
    // A copy that an early agent has loaded has a digest, but no revision.
    const bool can_compare = !last.revision.empty() ||
                             (!versions_.seen && !last.digest.empty() && !versions_.needs_lookup);
    if (has_proposed_files()) {
      versions_.read_request = view_.request;
      if (read.has_found(view_.request)) take_files({});
    } else if (can_choose() && can_compare && !listed.empty() && listed != last.revision) {
      if (is_rolling_back(*world_.model)) return;
      versions_.read_request = followed_request(world_);
      // With another revision, the upload is still going on.
      if (read.has_found(versions_.read_request) && read.revision == listed) take_files(last);
    } else if (versions_.keeps_source() && compare(*versions_.accepted, wanted_) == Match::kSame &&
               read.since && read.has_found(lost_request(*versions_.accepted))) {
      const std::string accepted = wanted_.digest;
      take_files(accepted.empty() ? kinds::SeenFiles() : last);
      versions_.replaces_lost = !accepted.empty() && wanted_.digest != accepted;
    }
  }

  // Takes the files that were read, unless they are the `declined` ones.
  void take_files(const kinds::SeenFiles& declined) {
    const Resolution& read = view_.read;
    const bool is_declined =
        read.digest.empty() ? read.revision == declined.revision : read.digest == declined.digest;
    const bool is_wanted =
        read.digest.empty() ? read.revision == wanted_.revision : read.digest == wanted_.digest;
    versions_.seen = {wanted_.source, read.revision, is_declined ? declined.digest : read.digest};
    if (!is_declined && (!is_wanted || versions_.needs_lookup)) want(read.revision, read.digest);
  }

  const ModelWorld& world_;
  const SourceView& view_;
  Versions versions_;
  ModelVersion& wanted_ = versions_.wanted;
  std::optional<ModelVersion> canary_;  // It is the accepted canary, if that has the spec's source.
};

}  // namespace

Versions read_versions(const ModelWorld& world) {
  return VersionReader(world).read();
}

const Resolution& awaited_resolution(const ModelWorld& world, const Versions& versions) {
  static const Resolution kNotAsked;
  const SourceView& view = world.source;
  if (!versions.needs_lookup) return view.resolution;
  return view.lookup.asked_request == versions.wanted.digest ? view.lookup : kNotAsked;
}

std::string followed_request(const ModelWorld& world) {
  return "follow " + world.source.look.revision;
}

std::string lost_request(const ModelVersion& accepted) {
  return "lost " + accepted.revision + " " + accepted.digest;
}

bool changes_content(const ModelWorld& world, const Versions& versions) {
  return world.applied && !world.applied->unsent &&
         (world.applied->integrity != versions.wanted.integrity || versions.begins_update);
}

bool changes_secret(const ModelWorld& world) {
  const auto& accepted = world.model->status.accepted;
  const ModelVersion& spec = world.source.version;
  return accepted && accepted->secret_name != spec.secret() && !world.source.denial &&
         has_same_source(from_status(*accepted), spec);
}

}  // namespace dynamod::controllers::model
