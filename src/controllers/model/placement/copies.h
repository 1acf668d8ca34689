// Which workers keep a model's copies, and how many copies a worker has room for. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace dynamod::controllers::model {

// Whether a copy on a worker would have a partner of the other role in its generation. The best
// value comes first.
enum class Pairing : std::uint8_t {
  kLasting,
  kEnding,  // The worker itself, or each possible partner, is next to stop.
  kNone,
};

// A worker that has room for the model, or already has its copy. The last four fields rank
// candidates in the order in which they stand here, and count for more than the spread over nodes.
struct Candidate {
  std::uint64_t key = 0;  // placement::rendezvous_key() of the pod's UID
  std::uint64_t node = 0;
  std::uint64_t group = 0;  // each group gets the full number of copies
  bool is_usable = true;    // others are chosen last, so that the status can say what they lack
  Pairing pairing = Pairing::kLasting;
  bool is_next_to_stop = false;
  bool takes_scarce_slot = false;  // It lacks the copy, and other models need the free slots.
};

// Returns indexes into `candidates`, ascending. Within a group, workers are taken in the model's
// rendezvous order, and no node gets another copy while a node with fewer has a candidate left. The
// result does not depend on the order of the candidates, and removing one that was not chosen does
// not change it.
[[nodiscard]] std::vector<std::size_t> place_copies(std::uint64_t model_key, std::size_t copies,
                                                    std::span<const Candidate> candidates);

// The models of a base model that need host slots besides the placed copies.
struct SlotDemand {
  std::size_t all_models = 0;
  bool has_on_demand = false;
};

struct SlotShares {
  std::size_t all = 0;  // These slots are for the admitted All models; see newcomers.h.
  std::size_t reserved = 0;
  std::size_t kept = 0;

  friend bool operator==(const SlotShares&, const SlotShares&) = default;
};

// Divides a worker's host slots. All models come first. If there are OnDemand models, a quarter of
// the host slots, rounded up, is reserved for requests, as far as the All models leave room.
// A `host_slots` of 0 means no limit.
[[nodiscard]] SlotShares share_slots(std::uint32_t host_slots, SlotDemand demand);

}  // namespace dynamod::controllers::model
