#include "controllers/model/state/loaded_content.h"

#include <optional>
#include <string>
#include <string_view>

#include "controllers/model/state/witness.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::controllers::model {

namespace {

// Keeps the oldest of the copies that may be the version.
class OldestCopy {
 public:
  explicit OldestCopy(const ModelVersion& version) : version_(version) {}

  void offer(std::string_view revision, std::string_view digest, WallTime since = WallTime::max()) {
    const bool fits = version_.digest.empty()
                          ? version_.revision.empty() || version_.revision == revision
                          : version_.digest == digest;
    if (!fits || digest.empty() || (found_ && since_ <= since)) return;
    found_ = ModelVersion{.revision = std::string(revision), .digest = std::string(digest)};
    since_ = since;
  }

  [[nodiscard]] const std::optional<ModelVersion>& found() const { return found_; }

 private:
  const ModelVersion& version_;
  std::optional<ModelVersion> found_;
  WallTime since_;
};

// The load of a copy may have required its digest. That looks like a pin which the spec has since
// lost, so such a copy counts only outside a rollout, or if this process has amended it.
bool was_loaded_as(const ModelWorld& world, const ModelVersion& version,
                   const AdapterView& adapter) {
  const worker::AdapterReport& told = *adapter.told;
  if (!version.digest.empty() || told.integrity == version.integrity) return true;
  const std::optional<Applied>& applied = world.applied;
  const bool is_settled = applied && !applied->from && applied->integrity == version.integrity;
  const bool is_amended = adapter.amended && adapter.amended->digest == told.digest;
  return (is_settled || is_amended) && told.integrity == integrity_with(version, told.digest);
}

void offer_kept_copies(const ModelWorld& world, const ModelVersion& version, OldestCopy& oldest) {
  for (const EndpointView& endpoint : world.endpoints) {
    for (const auto& [name, adapter] : endpoint.adapters) {
      if (!adapter.listed || !adapter.told || (adapter.running && !adapter.running->amends))
        continue;
      const worker::AdapterReport& told = *adapter.told;
      const bool has_source =
          told.source.empty() ? adapter.source == version.source : told.source == version.source;
      const bool is_ours = told.uid.empty() || told.uid == world.model->metadata.uid;
      if (!has_source || !is_ours || !was_loaded_as(world, version, adapter)) continue;
      const kinds::ModelEndpoint* seen = find_seen(world.status(), *endpoint.worker);
      const bool was_ready = seen != nullptr && seen->ready && seen->since;
      oldest.offer(told.revision, told.digest, was_ready ? *seen->since : WallTime::max());
    }
  }
}

// The workers that an earlier operator saw may have gone, or may not have answered yet.
void offer_stored_copies(const ModelWorld& world, const ModelVersion& version, OldestCopy& oldest) {
  const kinds::DynamoModelStatus& status = world.status();
  if (!status.accepted || !has_same_source(from_status(*status.accepted), version) ||
      !has_same_source(world.source.version, version) || status.outdated_endpoints > 0)
    return;
  const std::string text = lora::source_text(world.source.version.uri);
  for (const kinds::ModelEndpoint& one : status.endpoints) {
    if (one.ready && one.source == text)
      oldest.offer(one.revision.view(), one.digest.view(), one.since.value_or(WallTime::max()));
  }
}

// These copies report no integrity, so they cannot show that a pin or a signature was met.
void offer_demand_copies(const ModelWorld& world, const ModelVersion& version, OldestCopy& oldest) {
  if (!version.names_content() || (version.digest.empty() && !version.integrity.empty())) return;
  for (const auto& [track, progress] : world.trials) {
    if (track == Track::kCanary || !has_same_source(progress.version, version)) continue;
    for (const auto& [pod_uid, copy] : progress.copies) {
      if (copy.state == TrialCopy::State::kLoaded)
        oldest.offer(progress.version.revision, copy.digest);
    }
  }
  for (const DemandReport& report : world.demand) {
    if (report.source == version.source) oldest.offer(report.revision, report.digest);
  }
}

}  // namespace

ModelVersion with_loaded_content(const ModelWorld& world, ModelVersion version) {
  const bool takes_revision =
      is_on_demand(*world.model) ||
      (version.digest.empty() ? !version.is_pinned() : version.integrity.empty());
  if (!version.digest.empty() && (!version.revision.empty() || !takes_revision)) return version;
  OldestCopy oldest(version);
  offer_kept_copies(world, version, oldest);
  if (!world.status().endpoints.empty()) offer_stored_copies(world, version, oldest);
  offer_demand_copies(world, version, oldest);
  if (const std::optional<ModelVersion>& found = oldest.found()) {
    version.digest = found->digest;
    if (takes_revision) version.revision = found->revision;
  }
  return version;
}

bool is_mislabelled(const ModelVersion& version, const WorkerView& worker,
                    const AdapterView& adapter) {
  const auto& told = adapter.told;
  if (!adapter.listed || !told || !worker.traits.has_agent || version.digest.empty() ||
      told->digest != version.digest)
    return false;
  const bool is_amended = adapter.amended && !adapter.running &&
                          adapter.amended->revision == version.revision &&
                          (version.is_pinned() || adapter.amended->digest == version.digest);
  return !is_amended && ((told->integrity.empty() && !worker.traits.finds_digests) ||
                         (!version.revision.empty() && told->revision != version.revision));
}

}  // namespace dynamod::controllers::model
