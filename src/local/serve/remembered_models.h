// What `dynamod serve` carries from one start to the next: the DynamoModels with their status and
// their history. They keep their UIDs, so the operator and the cache see only new workers. Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "adapter/cache/snapshot_list.h"
#include "adapter/copies/model_record.h"
#include "kinds/model/snapshots.h"
#include "kinds/model/source_history.h"

namespace dynamod::serve {

// `serve` creates the models of its command line as this field manager.
inline constexpr std::string_view kServeManager = "dynamod-serve";

struct RememberedModel {
  kinds::DynamoModel model = {};
  std::vector<kinds::SourceRevision> history = {};  // oldest first
  bool is_from_command_line = false;
  bool is_from_manifest = false;  // `apply` has written it.
  std::string base_path = {};     // It was served on this directory. It is "" if that is unknown.
};

struct RecallFor {
  std::string base_name = {};
  bool publishes = false;
  bool is_fresh = false;
  // These directories hold other base models, although a directory's name is its model's name.
  std::set<std::string> other_base_paths = {};
};

// Each model is in one of the three lists, or is forgotten.
struct Recalled {
  std::vector<RememberedModel> live = {};
  std::vector<RememberedModel> unpublished = {};  // They return with --publish-from.
  std::vector<RememberedModel> of_other_bases = {};
  std::size_t forgotten = 0;  // by --fresh
};

// If two models have one object name, the earlier one is live.
[[nodiscard]] Recalled recall(std::vector<RememberedModel> stored, const RecallFor& start);

// Returns the annotation for a model that release 0.4 has left, from the versions that it names.
// Returns nothing if it has no local source, or if a manifest or the user's digest decides it.
[[nodiscard]] std::optional<kinds::Snapshots> adopted_snapshots(const RememberedModel& remembered);

// Adds what workers have loaded for the model's sources without a digest, which its status or the
// cache's `record` shows. `stamp_of` returns a path's present stamp.
void note_first_loads(const kinds::DynamoModel& model,
                      std::span<const kinds::SourceRevision> history,
                      const adapter::ModelRecord& record,
                      const std::function<std::string(const std::string&)>& stamp_of,
                      kinds::Snapshots& snapshots);

// Returns the sources that the model needs, each with its digest if that is known: the spec's, the
// canary's, and the two that have served last.
[[nodiscard]] std::vector<kinds::ModelSource> needed_sources(
    const kinds::DynamoModel& model, std::span<const kinds::SourceRevision> history);

// Adds those of needed_sources() that are snapshots.
void list_snapshots(const kinds::DynamoModel& model, std::span<const kinds::SourceRevision> history,
                    adapter::SnapshotList& list);

}  // namespace dynamod::serve
