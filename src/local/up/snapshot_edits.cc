#include "local/up/snapshot_edits.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/document/json_fields.h"
#include "kinds/model/assessment.h"
#include "kinds/model/snapshots.h"
#include "kinds/names.h"
#include "kube/decode.h"

namespace dynamod::cli {

namespace {

std::string_view annotation_in(const json::object& object, std::string_view name) {
  return text_in(object_at(object, "metadata.annotations"), name);
}

kinds::DynamoModelSpec model_spec_in(const json::object& object) {
  std::vector<kube::Problem> ignored;  // Validation reports them.
  return kube::from_json<kinds::DynamoModelSpec>(object_in(object, "spec"), ignored);
}

bool has_stale_digest(const kinds::Snapshots& snapshots, const kinds::ModelSource& before,
                      const kinds::ModelSource& now) {
  if (!snapshots.has_pinned(before) || now.digest != before.digest) return false;
  return !snapshots.has_pinned(now) || !kinds::takes_snapshots(now);
}

}  // namespace

void complete_snapshots(const ReadLocalContent& read, json::object& object,
                        const json::object* old) {
  auto snapshots = kinds::parse_snapshots(annotation_in(object, kinds::kSnapshotsAnnotation));
  if (old == nullptr || !snapshots) return;
  const kinds::DynamoModelSpec before = model_spec_in(*old);
  const kinds::DynamoModelSpec now = model_spec_in(object);
  if (!before.source || !now.source) return;
  if (before.canary && now.canary &&
      has_stale_digest(*snapshots, before.canary->source, now.canary->source))
    make_object(make_object(make_object(object, "spec"), "canary"), "source").erase("digest");
  json::object& source = make_object(make_object(object, "spec"), "source");
  if (has_stale_digest(*snapshots, *before.source, *now.source)) {
    source.erase("digest");
    return;
  }
  const std::string_view request = annotation_in(object, kinds::kReconcileAnnotation);
  const bool is_requested =
      !request.empty() && request != annotation_in(*old, kinds::kReconcileAnnotation);
  const bool is_ours = now.source->digest.empty() ? !snapshots->digest_of(*now.source).empty()
                                                  : snapshots->has_pinned(*now.source);
  if (!is_requested || !is_ours || !now.source->has_content_of(*before.source)) return;
  std::optional<adapter::LocalContent> content = read(kinds::local_path(now.source->uri));
  // The workers then report what is wrong with the files, or unpack the archive.
  if (!content) {
    source.erase("digest");
    return;
  }
  source["digest"] = content->digest;
  snapshots->note_seen({now.source->uri, std::move(content->stamp), std::move(content->digest)},
                       now);
  make_object(make_object(object, "metadata"), "annotations")[kinds::kSnapshotsAnnotation] =
      kinds::encode_snapshots(*snapshots);
}

// A rollback to lost files must fail instead, and so only the accepted version counts.
bool has_lost_snapshot(const kinds::DynamoModel& model) {
  const auto snapshots = kinds::snapshots_of(model);
  const auto& source = model.spec.source;
  if (!snapshots || !source || !snapshots->has_pinned(*source) || model.spec.suspend) return false;
  const kinds::DynamoModelStatus& status = model.status;
  const kinds::Assessment found = kinds::assess(model);
  const auto lacks_files = [](const kinds::ModelEndpoint& endpoint) {
    return endpoint.reason == to_string(kinds::Reason::kDigestMismatch);
  };
  return status.observed_generation == model.metadata.generation &&
         found.reason == kinds::Reason::kDigestMismatch &&
         found.condition != kinds::kCanaryReadyCondition &&
         std::ranges::all_of(status.endpoints, lacks_files) &&
         (!status.accepted || status.accepted->digest == source->digest);
}

}  // namespace dynamod::cli
