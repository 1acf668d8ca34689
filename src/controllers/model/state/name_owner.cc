#include "controllers/model/state/name_owner.h"

#include <algorithm>
#include <tuple>

#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"

namespace dynamod::controllers::model {

namespace {

enum class Claim : std::uint8_t { kHolds, kWants, kNone };

auto rank_of(const kinds::DynamoModel& model, const std::string& key, KeyOf key_of) {
  const kube::ObjectMeta& metadata = model.metadata;
  const bool has_key = key_of(model.spec.model_name) == key;
  const std::optional<Applied> applied = applied_of(model);
  // An operator that left no annotation may have loaded the name of the spec.
  const bool holds =
      applied ? std::ranges::count(applied->names, key, key_of) > 0
              : has_key && metadata.deleting() && metadata.has_finalizer(kinds::kFinalizer);
  const bool wants = has_key && !metadata.deleting() && !kinds::is_parked(metadata);
  Claim claim = wants ? Claim::kWants : Claim::kNone;
  if (holds) claim = Claim::kHolds;
  const bool yields = claim == Claim::kNone || kinds::is_folder_model(metadata);
  return std::tuple(yields, claim, metadata.creation_timestamp, metadata.name);
}

}  // namespace

ModelPtr other_owner(const kinds::DynamoModel& model, const std::string& name,
                     const std::vector<ModelPtr>& rivals, KeyOf key_of) {
  ModelPtr owner;
  for (const ModelPtr& rival : rivals) {
    if (rival->metadata.name == model.metadata.name) continue;
    const std::string key = key_of(name);
    const auto rank = rank_of(*rival, key, key_of);
    if (std::get<Claim>(rank) != Claim::kNone &&
        rank < rank_of(owner ? *owner : model, key, key_of))
      owner = rival;
  }
  return owner;
}

}  // namespace dynamod::controllers::model
