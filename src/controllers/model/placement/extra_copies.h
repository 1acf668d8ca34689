// Chooses the copies that keep the base model from answering for an adapter. Pure.
//
// Before 1.5, dynamo.vllm answers an unknown name with the base model, and only a gateway can catch
// that. The frontend sends a request to a worker without the adapter for a moment after an unload,
// and when it has lost the last holder. Extra copies prevent both. They do not count against the
// host slots, so they never keep another model out. These versions accept any number of adapters,
// and the engine reads an adapter again if it had to drop it.
//
// Extra copies do not make a model ready, because they end with an upgrade of Dynamo. A restarted
// operator cannot tell which copies were extra, and may then admit a few more models than fit.
// During an update a model has one holder until its lost copy is replaced, and a failure, a
// scale-down or a further edit can take that one too. So can an edit that removes the gateway or
// goes back from 1.5.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "controllers/model/placement/copies.h"
#include "controllers/model/state/worker_view.h"

namespace dynamod::controllers::model {

// With this many holders in a role, the loss of one worker leaves the frontend another.
inline constexpr std::size_t kHoldersMin = 2;

// A worker for which WorkerView::falls_back_unchecked() holds, whether or not it has room.
struct UncheckedWorker {
  std::size_t index = 0;
  const WorkerView* view = nullptr;
  Candidate candidate = {};
  bool is_own = false;    // It has the model's copy, or a slot for it.
  bool can_store = true;  // A worker whose disk fails does not count as a holder.
};

// Returns the fleet indexes of the workers that keep a copy besides the `chosen` ones:
// - A holder keeps its copy.
// - Each role of a generation that has the model gets kHoldersMin copies. `serving` names the
//   generations that have it on other workers than these.
// - During an update, the model enters the new generation, at the latest when one old worker is
//   left. This needs old holders among `workers`, and the same roles in both generations.
// - Once the model is anywhere, every callable worker with `needs_every_copy` gets it. All of these
//   workers have that flag while Occupancy::fits_everywhere() holds for the Replicas models.
// The spans and the result are sorted by index.
[[nodiscard]] std::vector<std::size_t> place_extra_copies(std::uint64_t model_key,
                                                          std::span<const UncheckedWorker> workers,
                                                          std::span<const std::size_t> chosen,
                                                          std::set<std::uint64_t> serving);

}  // namespace dynamod::controllers::model
