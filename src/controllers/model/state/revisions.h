// Which ControllerRevisions to create and delete when a source is replaced. Pure.
#pragma once

#include <string>
#include <vector>

#include "kinds/model/dynamo_model.h"
#include "kinds/model/source_history.h"

namespace dynamod::controllers::model {

struct RevisionChanges {
  std::vector<kinds::SourceRevision> create = {};
  std::vector<kube::ObjectKey> remove = {};  // These are removed after the creation.
};

// Makes `replaced` the latest revision, and the only one of its content. The latest that has served
// is always among the kSourceRevisionsMax that stay. Revisions that `model` does not own are
// ignored. Planning again after any prefix of the changes gives the rest of them.
[[nodiscard]] RevisionChanges plan_revisions(const kinds::DynamoModel& model,
                                             const kinds::PastSource& replaced,
                                             std::vector<kinds::SourceRevision> existing);

// Returns the digests of the revisions that have served and remain after `changes`, newest first.
[[nodiscard]] std::vector<std::string> served_digests(std::vector<kinds::SourceRevision> existing,
                                                      const RevisionChanges& changes);

// A backup restores revisions without their owner, and the model with a new UID. Replaces those
// that were this model's with copies that it owns.
[[nodiscard]] RevisionChanges plan_restore(const kube::ObjectMeta& model,
                                           const std::vector<kinds::SourceRevision>& existing);

}  // namespace dynamod::controllers::model
