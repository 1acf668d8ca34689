// A load on demand changes no object, so the keeper polls the cache's records for it.
#include "cli/serve/snapshot_keeper.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "adapter/copies/record_files.h"
#include "adapter/revision.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "cli/serve/serve_directory.h"
#include "install/install_names.h"
#include "local/up/instance.h"

namespace dynamod::cli {

namespace {

constexpr Duration kKeeperPeriod = std::chrono::milliseconds(100);
constexpr Duration kKeeperRetryPeriod = std::chrono::seconds(1);
constexpr int kKeeperPauseFactor = 10;  // A review takes at most a tenth of the time.

using KeptModel = runtime::Informer<kinds::DynamoModel>::Object;
using KeptRevision = runtime::Informer<kinds::SourceRevision>::Object;

struct Review {
  std::vector<std::pair<KeptModel, std::string>> annotations = {};
  std::set<std::string> replaced =
      {};  // These models had to take other files than they had served.
  Result<> listed = {};
};

// An agent takes a snapshot only for a model whose record names it. The agent that copies the files
// of a new model on demand does not know for which model it does so.
void record_pin(const kinds::DynamoModel& model, const adapter::ModelRecord& record,
                const std::string& cache_dir) {
  const kinds::ModelSource& source = *model.spec.source;
  const std::string digest = source.digest.substr(source.digest.find(':') + 1);
  adapter::ContentRead read{.source = sha256_hex(source.uri), .digest = digest};
  if (std::ranges::any_of(record.reads, [&read](const adapter::ContentRead& one) {
        return one.source == read.source && one.digest == read.digest;
      }))
    return;
  read.revision = adapter::content_revision(digest);
  (void)adapter::update_record(cache_dir, model.metadata.uid,
                               [&read](adapter::ModelRecord& stored) { add_read(stored, read); });
}

// Blocking.
Review review_models(const std::vector<KeptModel>& models,
                     const std::vector<KeptRevision>& revisions, const std::string& cache_dir) {
  std::map<std::string_view, std::vector<kinds::SourceRevision>> histories;
  for (const KeptRevision& one : revisions)
    histories[one->metadata.label(kinds::kModelUidLabel)].push_back(*one);
  Review review;
  adapter::SnapshotList list;
  for (const KeptModel& model : models) {
    std::vector<kinds::SourceRevision>& history = histories[model->metadata.uid];
    std::ranges::sort(history, {}, &kinds::SourceRevision::revision);
    const std::optional<kinds::Snapshots> stored = kinds::snapshots_of(*model);
    std::optional<kinds::Snapshots> snapshots = stored;
    if (snapshots && model->spec.source) {
      const kinds::ModelSource& source = *model->spec.source;
      const adapter::ModelRecord record = adapter::load_record(cache_dir, model->metadata.uid);
      if (snapshots->has_pinned(source) &&
          model->spec.policy() == kinds::PlacementPolicy::kOnDemand)
        record_pin(*model, record, cache_dir);
      serve::note_first_loads(*model, history, record, adapter::local_stamp, *snapshots);
      const std::string before = stored->digest_of(source);
      if (!before.empty() && before != snapshots->digest_of(source))
        review.replaced.insert(model->metadata.name);
    }
    if (snapshots == stored) {
      serve::list_snapshots(*model, history, list);
      continue;
    }
    kinds::DynamoModel noted = *model;
    noted.metadata.annotations[std::string(kinds::kSnapshotsAnnotation)] =
        review.annotations.emplace_back(model, kinds::encode_snapshots(*snapshots)).second;
    serve::list_snapshots(noted, history, list);
  }
  review.listed = adapter::write_snapshot_list(cache_dir, kLiveSnapshots, list);
  return review;
}

}  // namespace

SnapshotKeeper::SnapshotKeeper(MachineDoors& doors, client::KubeClient& client,
                               std::string cache_dir)
    : doors_(doors),
      client_(client),
      cache_dir_(std::move(cache_dir)),
      models_({doors.context(), client}, {.ns = std::string(kDefaultNamespace)}),
      revisions_({doors.context(), client},
                 {.ns = std::string(kDefaultNamespace),
                  .label_selector = std::string(kinds::kModelUidLabel)}) {
  const auto note_change = [this](const auto& /*before*/, const auto& /*now*/) {
    has_changed_ = true;
  };
  models_.on_change(note_change);
  revisions_.on_change(note_change);
}

Async<> SnapshotKeeper::run() {
  models_.start();
  revisions_.start();
  co_await models_.wait_synced();
  co_await revisions_.wait_synced();
  Clock& clock = *doors_.clock;
  WallTime reviewed_records;
  for (;;) {
    const SteadyTime started = clock.now();
    auto read_time = [root = cache_dir_] { return adapter::records_changed_at(root); };
    const WallTime records = co_await offload(*doors_.offload, std::move(read_time));
    bool is_written = true;
    if (std::exchange(has_changed_, false) || records != reviewed_records)
      is_written = co_await review();
    reviewed_records = records;
    has_changed_ |= !is_written;
    const Duration period = is_written ? kKeeperPeriod : kKeeperRetryPeriod;
    co_await clock.sleep_for(std::max(period, kKeeperPauseFactor * (clock.now() - started)));
  }
}

Task<bool> SnapshotKeeper::review() {
  auto job = [models = models_.all(), revisions = revisions_.all(), root = cache_dir_] {
    return review_models(models, revisions, root);
  };
  const Review found = co_await offload(*doors_.offload, std::move(job));
  bool is_written = found.listed.has_value();
  for (const auto& [model, text] : found.annotations) {
    json::object patch;
    make_object(make_object(patch, "metadata"), "annotations")[kinds::kSnapshotsAnnotation] = text;
    const client::PatchOptions options{.resource_version = model->metadata.resource_version};
    const Result<json::value> patched = co_await client_.merge_patch(
        kinds::DynamoModel::kType, model->metadata.key(), std::move(patch), options);
    if (patched && found.replaced.contains(model->metadata.name))
      report_lost_snapshot(doors_, model->metadata.key());
    // After a conflict, the newer model causes another review.
    is_written &= patched || patched.error().kind == Error::Kind::kConflict;
  }
  co_return is_written;
}

Task<> SnapshotKeeper::stop() {
  co_await models_.stop();
  co_await revisions_.stop();
}

}  // namespace dynamod::cli
