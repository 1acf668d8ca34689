// A Fleet is an immutable snapshot of one base model's workers, which all its models share.
// assign_copies() chooses among them for one model. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "controllers/model/placement/copies.h"
#include "controllers/model/placement/ledger.h"
#include "controllers/model/state/placement_view.h"
#include "controllers/model/workers/members.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::controllers::model {

class Fleet {
 public:
  // `workers` are sorted by pod name. Each one that would let the base model answer for a missing
  // adapter gets `needs_every_copy`, because a frontend can always send it a request too late.
  explicit Fleet(std::vector<WorkerView> workers = {});

  [[nodiscard]] const std::vector<WorkerView>& workers() const { return *workers_; }

  [[nodiscard]] const auto& shared() const { return workers_; }

  // The number of endpoints in each group that has any.
  [[nodiscard]] const std::map<std::uint64_t, std::size_t>& groups() const { return groups_; }

  // Returns whether some group has workers of several generations.
  [[nodiscard]] bool has_generations() const { return has_generations_; }

  // The indexes of the workers in service that an update stops next.
  [[nodiscard]] const std::vector<std::size_t>& next_to_stop() const { return next_to_stop_; }

  // Returns whether an edit or a restart is replacing workers, with or without a new generation.
  [[nodiscard]] bool is_updating() const {
    return has_generations_ || has_mixed_sources_ || !next_to_stop_.empty();
  }

  [[nodiscard]] std::optional<std::size_t> index_of(const Text& pod_uid) const;

 private:
  std::shared_ptr<const std::vector<WorkerView>> workers_;
  std::map<Text, std::size_t> indexes_;
  std::map<std::uint64_t, std::size_t> groups_;
  std::vector<std::size_t> next_to_stop_;
  bool has_generations_ = false;
  bool has_mixed_sources_ = false;
};

// A fleet and what uses its slots. Kept copies take no slot on a worker for which
// WorkerView::falls_back_unchecked() holds. It must hold them all, and accepts any number: its
// engine reads an adapter again if it had to drop it.
struct Occupancy {
  const Fleet& fleet;
  const Ledger& ledger;
  SlotDemand demand;

  // Divides the worker's host slots. A worker that cannot load on demand reserves none for
  // requests.
  [[nodiscard]] SlotShares shares(const WorkerView& worker) const;
  // Counts the slots that neither All models nor kept copies take, and that requests can thus use.
  [[nodiscard]] std::size_t free_slots(const WorkerView& worker) const;
  // Returns whether the worker has a slot for one more kept copy.
  [[nodiscard]] bool has_room(const WorkerView& worker) const;
  // Returns whether each worker can keep every model of the ledger. Every new worker then loads
  // them all during an update, so the answer is no for more than 64 models.
  [[nodiscard]] bool fits_everywhere() const;
  // Returns whether some model has copies only on workers that are next to stop, in a group whose
  // other workers have some free slots, but too few for all copies of those workers.
  [[nodiscard]] bool rations_slots() const;
};

struct CopiesWanted {
  std::uint64_t model_key = 0;
  std::size_t copies = 0;                     // Each group should have this many.
  std::size_t spares = 0;                     // These are added where there is room.
  std::vector<std::size_t> own = {};          // sorted indexes of workers with a copy or a slot
  bool needs_agent = false;                   // see ModelVersion
  std::set<Text> avoided = {};                // pods whose engines fail this model's requests
  std::set<Text> unable_to_store = {};        // These pods get substitutes if they are chosen.
  bool accepts_fewer = false;                 // A group with too few workers may have fewer copies.
  std::span<const std::size_t> offered = {};  // These workers are treated as usable.
};

struct Assignment {
  std::vector<std::size_t> workers = {};  // sorted indexes
  std::vector<std::size_t> full = {};     // endpoints that were passed over for lack of room
  std::optional<Obstacle> shortage = {};
};

// Chooses the workers for one model, and says why if there are too few.
// - Each group gets the wanted copies, on workers that have room or already have a slot for the
//   model. See place_copies() and place_in_generations() for the order.
// - A worker that is next to stop is chosen only for a copy that no other worker can take.
// - Besides, a copy stays on a worker that is next to stop, and during an update of Dynamo without
//   a gateway if all models fit on each worker. A worker with `needs_every_copy` always gets one.
// - While Occupancy::rations_slots() holds, only the first copy in each group takes a new slot. The
//   workers of the postponed copies are listed in `full`, and cause no shortage.
[[nodiscard]] Assignment assign_copies(const Occupancy& occupancy, const CopiesWanted& wanted);

// Whether one of the workers `offered`, if usable and with room, would get a copy of the model. The
// cost depends on the copies and the offer, not on the size of the fleet, unless it has
// generations or workers that are next to stop.
[[nodiscard]] bool would_move(const Occupancy& occupancy, const LedgerEntry& entry,
                              std::span<const std::size_t> offered);

}  // namespace dynamod::controllers::model
