#include "controllers/model/placement/fleet.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/placement/generation_copies.h"
#include "kinds/model/reasons.h"

namespace dynamod::controllers::model {

namespace {

// An adapter that fits on no disk should not take a slot on every worker.
constexpr std::size_t kSubstitutesMax = 2;

Candidate candidate_of(const WorkerView& worker, bool is_usable) {
  return {.key = worker.key,
          .node = worker.node,
          .group = worker.group,
          .is_usable = is_usable,
          .is_next_to_stop = worker.is_next_to_stop};
}

// A holder keeps its copy while its first answer is awaited, so a restarted operator moves nothing.
bool stays_usable(const WorkerView& worker) {
  return worker.is_in_service && worker.is_reachable() && !worker.traits.is_sick;
}

bool lacks_agent(const WorkerView& worker, bool needs_agent) {
  return needs_agent && worker.answers() && !worker.traits.has_agent;
}

Obstacle capacity_exceeded(const Occupancy& occupancy, const WorkerView& full, std::size_t placed,
                           std::size_t wanted) {
  const SlotShares shares = occupancy.shares(full);
  return {word_of(kinds::Reason::kCapacityExceeded),
          fmt::format("{} of {} copies are placed, because the other workers are full. Of a "
                      "worker's {} host slots, All models take {}, {} are reserved for OnDemand "
                      "models, and {} are for kept copies: add workers, raise their host slots, or "
                      "keep fewer copies",
                      placed, wanted, full.host_slots, shares.all, shares.reserved, shares.kept)};
}

std::optional<Obstacle> find_shortage(const Occupancy& occupancy, const Assignment& assignment,
                                      std::size_t wanted, bool accepts_fewer) {
  const std::vector<WorkerView>& workers = occupancy.fleet.workers();
  for (const std::size_t index : assignment.full) {
    const WorkerView& worker = workers[index];
    if (!worker.needs_every_copy) continue;
    return Obstacle{word_of(kinds::Reason::kCapacityExceeded),
                    fmt::format("Every prefill worker needs a copy, and {} is full: raise its host "
                                "slots, use the router mode kv, or add a gateway",
                                worker.pod_name.view())};
  }
  for (const auto& [group, endpoints] : occupancy.fleet.groups()) {
    const auto is_in_group = [&](std::size_t index) { return workers[index].group == group; };
    const auto placed =
        static_cast<std::size_t>(std::ranges::count_if(assignment.workers, is_in_group));
    if (placed >= wanted) continue;
    const auto full = std::ranges::find_if(assignment.full, is_in_group);
    if (full != assignment.full.end())
      return capacity_exceeded(occupancy, workers[*full], placed, wanted);
    if (accepts_fewer) continue;
    const bool is_alone = occupancy.fleet.groups().size() == 1;
    return Obstacle{
        word_of(kinds::Reason::kNotEnoughWorkers),
        fmt::format("{} copies are wanted, but {} has {} worker(s): add workers, or "
                    "lower spec.placement.replicas",
                    wanted, is_alone ? "the base model" : "a graph or a role", endpoints)};
  }
  return std::nullopt;
}

// Adds the next workers in the model's order to each group that lacks copies because chosen workers
// cannot store the files. `place(n)` chooses n workers in every group. The result stays sorted.
void add_substitutes(const CopiesWanted& wanted, std::span<const WorkerView* const> workers,
                     const auto& place, std::vector<std::size_t>& chosen) {
  const std::size_t copies = wanted.copies + wanted.spares;
  for (std::size_t extra = 1; extra <= kSubstitutesMax; ++extra) {
    std::set<std::uint64_t> lacking;
    std::map<std::uint64_t, std::size_t> able;
    for (const std::size_t i : chosen) {
      if (wanted.unable_to_store.contains(workers[i]->pod_uid)) {
        lacking.insert(workers[i]->group);
      } else {
        ++able[workers[i]->group];
      }
    }
    std::erase_if(lacking, [&](std::uint64_t group) { return able[group] >= copies; });
    if (lacking.empty()) return;
    for (const std::size_t i : place(copies + extra)) {
      const auto at = std::ranges::lower_bound(chosen, i);
      if (lacking.contains(workers[i]->group) && (at == chosen.end() || *at != i))
        chosen.insert(at, i);
    }
  }
}

// Each step of an update changes the best workers. An unload can fail a request that only a gateway
// would repeat, so without one, holders keep their copies until the update has ended.
bool keeps_copy(const WorkerView& holder, bool update_has_room) {
  return holder.is_next_to_stop ||
         (update_has_room && holder.is_dynamo && !holder.traits.has_gateway);
}

// Returns whether an active model on this worker has no other holder in the group that stays.
bool has_last_copy(const Occupancy& occupancy, const WorkerView& worker) {
  const auto stays = [&](const KeptCopy& copy) {
    const auto index = occupancy.fleet.index_of(copy.pod_uid);
    if (!index || !copy.is_assigned || !copy.takes_slot) return false;
    const WorkerView& holder = occupancy.fleet.workers()[*index];
    return holder.group == worker.group && !holder.is_next_to_stop;
  };
  return std::ranges::any_of(occupancy.ledger.models_on(worker.pod_uid), [&](const auto& model) {
    const LedgerEntry& entry = occupancy.ledger.find(model);
    return entry.wanted > 0 && std::ranges::none_of(entry.copies, stays);
  });
}

}  // namespace

Fleet::Fleet(std::vector<WorkerView> workers) {
  std::map<std::uint64_t, std::uint64_t> generation_of_group;
  std::map<std::uint64_t, std::uint64_t> source_of_component;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    WorkerView& worker = workers[i];
    worker.needs_every_copy |= worker.falls_back_unchecked();
    indexes_.emplace(worker.pod_uid, i);
    if (!worker.is_in_service) continue;
    ++groups_[worker.group];
    if (worker.is_next_to_stop) next_to_stop_.push_back(i);
    const auto first = generation_of_group.emplace(worker.group, worker.generation).first;
    has_generations_ |= worker.group != 0 && first->second != worker.generation;
    const auto sibling = source_of_component.emplace(worker.component, worker.source).first;
    has_mixed_sources_ |= sibling->second != worker.source;
  }
  workers_ = std::make_shared<const std::vector<WorkerView>>(std::move(workers));
}

std::optional<std::size_t> Fleet::index_of(const Text& pod_uid) const {
  const auto found = indexes_.find(pod_uid);
  return found == indexes_.end() ? std::nullopt : std::optional(found->second);
}

SlotShares Occupancy::shares(const WorkerView& worker) const {
  return share_slots(worker.host_slots,
                     {.all_models = demand.all_models,
                      .has_on_demand = demand.has_on_demand && worker.traits.has_agent});
}

std::size_t Occupancy::free_slots(const WorkerView& worker) const {
  if (worker.host_slots == 0) return std::numeric_limits<std::size_t>::max();
  const std::size_t kept = worker.falls_back_unchecked() ? 0 : ledger.slots_taken(worker.pod_uid);
  const std::size_t taken = demand.all_models + kept;
  return worker.host_slots - std::min<std::size_t>(worker.host_slots, taken);
}

bool Occupancy::has_room(const WorkerView& worker) const {
  return worker.host_slots == 0 || worker.falls_back_unchecked() ||
         ledger.slots_taken(worker.pod_uid) < shares(worker).kept;
}

bool Occupancy::fits_everywhere() const {
  constexpr std::size_t kModelsMax = 64;
  const std::size_t models = ledger.entries().size();
  const auto fits = [&](const WorkerView& worker) {
    return worker.falls_back_unchecked() || shares(worker).kept >= models;
  };
  return models <= kModelsMax && std::ranges::all_of(fleet.workers(), fits);
}

bool Occupancy::rations_slots() const {
  return std::ranges::any_of(fleet.next_to_stop(), [&](std::size_t index) {
    const WorkerView& leaving = fleet.workers()[index];
    std::size_t free = 0;
    std::size_t moving = 0;
    for (const WorkerView& worker : fleet.workers()) {
      if (worker.group != leaving.group || !worker.is_usable()) continue;
      if (worker.is_next_to_stop) {
        moving += ledger.slots_taken(worker.pod_uid);
      } else if (worker.host_slots == 0 || worker.falls_back_unchecked()) {
        return false;
      } else if (has_room(worker)) {
        free += shares(worker).kept - ledger.slots_taken(worker.pod_uid);
      }
    }
    return free > 0 && free < moving && has_last_copy(*this, leaving);
  });
}

Assignment assign_copies(const Occupancy& occupancy, const CopiesWanted& wanted) {
  Assignment assignment;
  if (wanted.copies == 0) return assignment;
  const Fleet& fleet = occupancy.fleet;
  const std::vector<WorkerView>& workers = fleet.workers();
  const bool is_rationed = occupancy.rations_slots();
  std::vector<Candidate> candidates;
  std::vector<const WorkerView*> views;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    const WorkerView& worker = workers[i];
    const bool is_offered = std::ranges::count(wanted.offered, i) > 0;
    if (!worker.is_in_service && !is_offered) continue;
    const bool is_own = std::ranges::binary_search(wanted.own, i);
    if (!is_own && !occupancy.has_room(worker)) {
      assignment.full.push_back(i);
      continue;
    }
    const bool is_suitable =
        !lacks_agent(worker, wanted.needs_agent) && !wanted.avoided.contains(worker.pod_uid);
    const bool is_usable = is_offered || (is_own ? stays_usable(worker) : worker.is_usable());
    candidates.push_back(candidate_of(worker, is_suitable && is_usable));
    candidates.back().takes_scarce_slot = is_rationed && !is_own;
    views.push_back(&worker);
  }
  const bool update_has_room = fleet.is_updating() && occupancy.fits_everywhere();
  const Coverage coverage =
      update_has_room ? Coverage::kEveryGeneration : Coverage::kSomeGeneration;
  const auto place = [&](std::size_t copies) {
    return fleet.has_generations()
               ? place_in_generations(wanted.model_key, copies, candidates, views, coverage)
               : place_copies(wanted.model_key, copies, candidates);
  };
  std::vector<std::size_t> chosen = place(wanted.copies + wanted.spares);
  if (!wanted.unable_to_store.empty()) add_substitutes(wanted, views, place, chosen);
  const std::vector<std::size_t> first = is_rationed ? place(1) : std::vector<std::size_t>();
  std::vector<std::size_t> postponed;
  for (std::size_t i = 0; i < views.size(); ++i) {
    const WorkerView& worker = *views[i];
    const auto index = static_cast<std::size_t>(&worker - workers.data());
    const bool stays = candidates[i].is_usable && keeps_copy(worker, update_has_room) &&
                       std::ranges::binary_search(wanted.own, index);
    const bool is_needed = stays || (worker.needs_every_copy && worker.callable) ||
                           std::ranges::binary_search(first, i);
    if (!is_needed && !std::ranges::binary_search(chosen, i)) continue;
    assignment.workers.push_back(index);
    if (!is_needed && candidates[i].takes_scarce_slot) postponed.push_back(index);
  }
  assignment.shortage = find_shortage(occupancy, assignment, wanted.copies, wanted.accepts_fewer);
  for (const std::size_t index : postponed) {
    std::erase(assignment.workers, index);
    assignment.full.push_back(index);
  }
  return assignment;
}

bool would_move(const Occupancy& occupancy, const LedgerEntry& entry,
                std::span<const std::size_t> offered) {
  const Fleet& fleet = occupancy.fleet;
  CopiesWanted wanted{.model_key = entry.model_key,
                      .copies = entry.wanted,
                      .needs_agent = entry.needs_agent,
                      .offered = offered};
  std::vector<Candidate> candidates;
  for (const KeptCopy& copy : entry.copies) {
    const auto index = copy.is_assigned ? fleet.index_of(copy.pod_uid) : std::nullopt;
    if (!index) continue;
    const WorkerView& worker = fleet.workers()[*index];
    const bool is_usable = stays_usable(worker) && !lacks_agent(worker, entry.needs_agent);
    candidates.push_back(candidate_of(worker, is_usable));
    wanted.own.push_back(*index);
  }
  std::ranges::sort(wanted.own);
  if (fleet.has_generations() || !fleet.next_to_stop().empty()) {
    const Assignment next = assign_copies(occupancy, wanted);
    return std::ranges::find_first_of(next.workers, offered) != next.workers.end();
  }
  for (const std::size_t index : offered) {
    if (std::ranges::binary_search(wanted.own, index)) continue;
    if (fleet.workers()[index].needs_every_copy) return entry.wanted > 0;
    candidates.push_back(candidate_of(fleet.workers()[index], /*is_usable=*/true));
  }
  const std::vector<std::size_t> chosen = place_copies(entry.model_key, entry.wanted, candidates);
  return !chosen.empty() && chosen.back() >= wanted.own.size();
}

}  // namespace dynamod::controllers::model
