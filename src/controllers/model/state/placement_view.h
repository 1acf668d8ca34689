// What a reconcile of a Replicas or OnDemand model knows beyond the workers that have its copies.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "controllers/model/state/operation.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/names.h"

namespace dynamod::controllers::model {

// Whether the operator chooses the workers: the policy is Replicas or OnDemand.
[[nodiscard]] inline bool is_placed(const kinds::DynamoModel& model) {
  return model.spec.policy() != kinds::PlacementPolicy::kAll;
}

// Returns whether a trainer publishes the model's versions. It waits for each, so latency matters.
[[nodiscard]] inline bool is_published(const kinds::DynamoModel& model) {
  return !model.metadata.annotation(kinds::kPublisherAnnotation).empty();
}

[[nodiscard]] inline bool is_on_demand(const kinds::DynamoModel& model) {
  return model.spec.policy() == kinds::PlacementPolicy::kOnDemand;
}

// Why a model is not ready, as its conditions report it.
struct Obstacle {
  std::string reason = {};
  std::string message = {};

  friend bool operator==(const Obstacle&, const Obstacle&) = default;
};

// Whether requests find an adapter that only some workers hold.
enum class Routing : std::uint8_t {
  kUnknown,  // no worker has answered yet, or the frontends are not listed yet
  kMissing,
  kAssumed,  // the workers are Dynamo's, and their frontend is not visible
  kPresent,
};

struct PlacementView {
  std::size_t copies = 0;  // Each group should keep this many.
  // Lists the groups that have workers; see WorkerView::group.
  std::vector<std::uint64_t> groups = {};
  Routing routing = Routing::kUnknown;
  std::optional<Obstacle> obstacle = {};  // shared by the base model's models of this policy
  std::optional<Obstacle> shortage = {};  // why fewer copies are assigned
  bool is_provisional = false;            // answers that are on their way may change the obstacle
  bool replaces_in_place = false;         // every worker can hold two versions side by side
  bool is_everywhere = false;             // each worker is a group, because Dynamo is too old
  bool replaces_workers = false;          // see Fleet::is_updating()
  // The sizes of the groups with fewer workers than `copies`. It is filled only for a published
  // model, which needs no more copies than there are workers.
  std::map<std::uint64_t, std::size_t> small_groups = {};
  bool wants_substitutes = false;  // Further workers should stand in for assigned ones that fail.
  std::optional<SteadyTime> recheck_at = {};  // A load that still runs then gets a substitute.
  // For a deleted model, this is set until every agent has confirmed the deletion. It names the
  // first few pods whose agents fail to confirm.
  std::optional<std::vector<Text>> unrevoked = {};
};

}  // namespace dynamod::controllers::model
