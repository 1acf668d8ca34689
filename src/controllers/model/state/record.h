// The annotation dynamod.dev/history: the source that the operator saw last, so that it can record
// that source once it is replaced, and the last good one while an update is unfinished. A model's
// author can edit it, so its sources are no more trusted than a spec.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/state/version.h"
#include "kinds/model/source_history.h"

namespace dynamod::controllers::model {

inline constexpr std::int32_t kHistoryFormat = 1;

struct HistoryRecord {
  std::int32_t format = kHistoryFormat;
  // The record names its model, because a copied manifest brings its annotations along.
  std::string uid = {};
  std::optional<kinds::ModelSource> source = {};  // absent while spec.source is invalid
  std::int64_t generation = 0;                    // That source was first seen in this generation.
  // Its rollout has completed. For a source without `last_good`, this is stored only once the
  // status no longer shows it, so that a new model costs no write for it.
  bool served = false;
  std::optional<kinds::ModelSource> last_good = {};  // absent once `source` is served
  std::string last_good_digest = {};
  // The digests of the ControllerRevisions that have served, newest first. They are absent until a
  // record of release 0.5.0 has been completed.
  std::optional<std::vector<std::string>> digests = {};

  static constexpr void fields(auto&& field) {
    field("format", &HistoryRecord::format, kube::kRequired);
    field("uid", &HistoryRecord::uid);
    field("source", &HistoryRecord::source);
    field("generation", &HistoryRecord::generation);
    field("served", &HistoryRecord::served);
    field("lastGood", &HistoryRecord::last_good);
    field("lastGoodDigest", &HistoryRecord::last_good_digest);
    field("digests", &HistoryRecord::digests);
  }

  friend bool operator==(const HistoryRecord&, const HistoryRecord&) = default;
};

// What a reconcile knows about the model's earlier sources.
struct HistoryView {
  std::optional<HistoryRecord> stored = {};
  // `stored`, advanced to the current spec. Absent for a model that is deleted or is no lora.
  std::optional<HistoryRecord> record = {};
  // The source that the current spec has replaced, until it is recorded.
  std::optional<kinds::PastSource> replaced = {};
  // The version to fall back to during an update. It has passed validation and the current policy.
  std::optional<ModelVersion> last_good = {};
  // When a model of an older operator gets its annotation, unless another write comes first.
  std::optional<SteadyTime> adopt_at = {};
};

[[nodiscard]] std::string encode_history(const HistoryRecord& record);

// Returns nothing if the annotation is absent or malformed, or has another format.
[[nodiscard]] std::optional<HistoryRecord> annotated_history(const kinds::DynamoModel& model);
// Like annotated_history(), but also returns nothing if the annotation names another model's UID.
[[nodiscard]] std::optional<HistoryRecord> history_of(const kinds::DynamoModel& model);

}  // namespace dynamod::controllers::model
