// What `dynamod serve` carries from one start to the next: the DynamoModels with their status and
// their history. They keep their UIDs, so the operator and the cache see only new workers. Pure.
#pragma once

#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "adapter/copies/model_record.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/folder.h"
#include "kinds/model/source_history.h"

namespace dynamod::serve {

// `serve` creates the models of its command line as this field manager.
inline constexpr std::string_view kServeManager = "dynamod-serve";

struct RememberedModel {
  kinds::DynamoModel model = {};
  std::vector<kinds::SourceRevision> history = {};  // oldest first
  bool is_from_command_line = false;
  std::string base_path = {};  // It was served on this directory. It is "" if that is unknown.
};

struct RecallFor {
  std::string base_name = {};
  bool publishes = false;
  bool is_fresh = false;
  std::vector<kinds::Folder> folders = {};
  WallTime now = {};
  // These directories hold other base models, although a directory's name is its model's name.
  std::set<std::string> other_base_paths = {};
};

// Each model is in one of the three lists.
struct Recalled {
  std::vector<RememberedModel> live = {};  // The API server shows these, parked or not.
  std::vector<RememberedModel> of_other_bases = {};
  std::vector<std::string> deleted = {};  // The cache must erase the files of these UIDs.
  std::size_t forgotten = 0;              // --fresh has deleted this many.
};

// Parks a published model unless the start publishes, and a folder's model unless the start has its
// folder. If two models have one object name, the earlier one is live.
[[nodiscard]] Recalled recall(std::vector<RememberedModel> stored, const RecallFor& start);

// A parked model does not serve, but keeps its versions and their files.
void park(kinds::DynamoModel& model, WallTime now);
void unpark(kinds::DynamoModel& model);

[[nodiscard]] bool is_published(const kinds::DynamoModel& model);

// Returns the digest of the accepted version, or "" if there is none or it was never loaded.
[[nodiscard]] std::string accepted_digest(const kinds::DynamoModel& model);

// A run may end between a version's first load and the status that reports it. This takes the
// digest from the cache's record of that load.
void adopt_first_load(kinds::DynamoModel& model, const adapter::ModelRecord& record);

// Returns the sources that the engine must have room for, each with its digest if that is known.
// The spec's comes first, and then the previous version, a proposed one and the canary.
[[nodiscard]] std::vector<kinds::ModelSource> needed_sources(
    const kinds::DynamoModel& model, std::span<const kinds::SourceRevision> history);

}  // namespace dynamod::serve
