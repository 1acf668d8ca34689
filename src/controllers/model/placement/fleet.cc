#include "controllers/model/placement/fleet.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/placement/extra_copies.h"
#include "controllers/model/placement/generation_copies.h"
#include "kinds/model/reasons.h"

namespace dynamod::controllers::model {

namespace {

// An adapter that fits on no disk should not take a slot on every worker.
constexpr std::size_t kSubstitutesMax = 2;

// Dynamo withdraws and unloads an adapter in one call, so a request can still arrive afterwards. If
// the base model would answer it, a copy stays where it is and a new worker gets no share.
Candidate candidate_of(const WorkerView& worker, bool is_usable, bool is_own) {
  return {.key = worker.key,
          .node = worker.node,
          .group = worker.group,
          .is_usable = is_usable,
          .must_stay = is_own && worker.falls_back_unchecked()};
}

// While Dynamo is upgraded, the newer workers need their share. So they rank equal with the old
// holders, which keep an extra copy if they lose the slot. `workers` has each candidate's view.
void admit_newer_workers(std::span<Candidate> candidates,
                         std::span<const WorkerView* const> workers) {
  std::set<std::uint64_t> groups;
  for (const Candidate& one : candidates) {
    if (one.must_stay) groups.insert(one.group);
  }
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    if (!workers[i]->falls_back_unchecked() && groups.contains(candidates[i].group))
      candidates[i].must_stay = true;
  }
}

// A holder keeps its copy while its first answer is awaited, so a restarted operator moves nothing.
bool stays_usable(const WorkerView& worker) {
  return worker.is_in_service && worker.is_reachable() && !worker.traits.is_sick;
}

bool lacks_agent(const WorkerView& worker, lora::Enforcement needs) {
  return worker.answers() && worker.traits.enforces < needs;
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
    if (!worker.needs_every_copy || !worker.is_prefill || worker.falls_back_unchecked()) continue;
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

// Extra copies do not end a shortage, because nothing brings them back once a model without a slot
// has lost them all.
void add_extra_copies(const Fleet& fleet, std::uint64_t model_key,
                      std::span<const UncheckedWorker> unchecked, Assignment& assignment) {
  if (unchecked.empty()) return;
  std::set<std::uint64_t> serving;
  for (const std::size_t index : assignment.workers) {
    const WorkerView& worker = fleet.workers()[index];
    if (!worker.falls_back_unchecked() && worker.is_usable()) serving.insert(worker.generation);
  }
  const std::vector<std::size_t> extra =
      place_extra_copies(model_key, unchecked, assignment.workers, std::move(serving));
  assignment.workers.insert(assignment.workers.end(), extra.begin(), extra.end());
  std::ranges::sort(assignment.workers);
  for (const UncheckedWorker& one : unchecked) {
    if (std::ranges::binary_search(extra, one.index)) assignment.extra.insert(one.view->pod_uid);
  }
  if (assignment.shortage && !assignment.full.empty() && !extra.empty())
    assignment.shortage->message += ". Its extra copies have no slots, and are not counted";
}

Coverage coverage_for(const Occupancy& occupancy) {
  return occupancy.fits_everywhere(occupancy.ledger.entries().size(), occupancy.fleet.workers())
             ? Coverage::kEveryGeneration
             : Coverage::kSomeGeneration;
}

}  // namespace

Fleet::Fleet(std::vector<WorkerView> workers)
    : workers_(std::make_shared<const std::vector<WorkerView>>(std::move(workers))) {
  std::map<std::uint64_t, std::uint64_t> generation_of_group;
  for (const WorkerView& worker : *workers_) {
    indexes_.emplace(worker.pod_uid, indexes_.size());
    if (!worker.is_in_service) continue;
    ++groups_[worker.group];
    const auto first = generation_of_group.emplace(worker.group, worker.generation).first;
    has_generations_ |= worker.group != 0 && first->second != worker.generation;
  }
}

std::optional<std::size_t> Fleet::index_of(const Text& pod_uid) const {
  const auto found = indexes_.find(pod_uid);
  return found == indexes_.end() ? std::nullopt : std::optional(found->second);
}

SlotShares Occupancy::shares(const WorkerView& worker) const {
  return share_slots(worker.host_slots,
                     {.all_models = demand.all_models,
                      .has_on_demand = demand.has_on_demand && worker.traits.loads_on_demand});
}

std::size_t Occupancy::free_slots(const WorkerView& worker) const {
  if (worker.host_slots == 0) return std::numeric_limits<std::size_t>::max();
  const std::size_t taken = demand.all_models + ledger.slots_taken(worker.pod_uid);
  return worker.host_slots - std::min<std::size_t>(worker.host_slots, taken);
}

bool Occupancy::has_room(const WorkerView& worker) const {
  return worker.host_slots == 0 || ledger.slots_taken(worker.pod_uid) < shares(worker).kept;
}

bool Occupancy::fits_everywhere(std::size_t models, std::span<const WorkerView> workers) const {
  constexpr std::size_t kModelsMax = 64;
  const auto fits = [&](const WorkerView& worker) { return shares(worker).kept >= models; };
  return models <= kModelsMax && std::ranges::all_of(workers, fits);
}

Assignment assign_copies(const Occupancy& occupancy, const CopiesWanted& wanted) {
  // A copy that is not assigned again, as on an unready worker, must not gain a slot by that.
  Assignment assignment{.extra = wanted.extra};
  if (wanted.copies == 0) return assignment;
  const std::vector<WorkerView>& workers = occupancy.fleet.workers();
  std::vector<Candidate> candidates;
  std::vector<const WorkerView*> views;
  std::vector<UncheckedWorker> unchecked;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    const WorkerView& worker = workers[i];
    const bool is_offered = std::ranges::count(wanted.offered, i) > 0;
    if (!worker.is_in_service && !is_offered) continue;
    const bool is_own = std::ranges::binary_search(wanted.own, i);
    const bool is_suitable =
        !lacks_agent(worker, wanted.needs) && !wanted.avoided.contains(worker.pod_uid);
    const bool is_usable = is_offered || (is_own ? stays_usable(worker) : worker.is_usable());
    const Candidate candidate = candidate_of(worker, is_suitable && is_usable, is_own);
    if (worker.falls_back_unchecked()) {
      const bool gets_substitute = wanted.unable_to_store.size() <= kSubstitutesMax &&
                                   wanted.unable_to_store.contains(worker.pod_uid);
      unchecked.push_back({i, &worker, candidate, is_own, !gets_substitute});
    }
    const bool has_slot = is_own && !wanted.extra.contains(worker.pod_uid);
    if (!has_slot && !occupancy.has_room(worker)) {
      assignment.full.push_back(i);
      continue;
    }
    candidates.push_back(candidate);
    views.push_back(&worker);
  }
  admit_newer_workers(candidates, views);
  const bool has_generations = occupancy.fleet.has_generations();
  const Coverage coverage = has_generations ? coverage_for(occupancy) : Coverage::kSomeGeneration;
  const auto place = [&](std::size_t copies) {
    return has_generations
               ? place_in_generations(wanted.model_key, copies, candidates, views, coverage)
               : place_copies(wanted.model_key, copies, candidates);
  };
  std::vector<std::size_t> chosen = place(wanted.copies + wanted.spares);
  if (!wanted.unable_to_store.empty()) add_substitutes(wanted, views, place, chosen);
  for (std::size_t i = 0; i < views.size(); ++i) {
    const WorkerView& worker = *views[i];
    const auto index = static_cast<std::size_t>(&worker - workers.data());
    // Each step of an update changes the best workers. An unload can fail a request that only a
    // gateway would repeat, so without one, holders keep their copies until the update has ended.
    const bool stays = coverage == Coverage::kEveryGeneration && worker.is_dynamo &&
                       !worker.traits.has_gateway && candidates[i].is_usable &&
                       std::ranges::binary_search(wanted.own, index);
    const bool is_needed = stays || (worker.needs_every_copy && worker.callable);
    if (std::ranges::binary_search(chosen, i) || (is_needed && !worker.falls_back_unchecked()))
      assignment.workers.push_back(index);
  }
  for (const std::size_t index : assignment.workers) assignment.extra.erase(workers[index].pod_uid);
  assignment.shortage = find_shortage(occupancy, assignment, wanted.copies, wanted.accepts_fewer);
  add_extra_copies(occupancy.fleet, wanted.model_key, unchecked, assignment);
  return assignment;
}

bool would_move(const Occupancy& occupancy, const LedgerEntry& entry,
                std::span<const std::size_t> offered) {
  const Fleet& fleet = occupancy.fleet;
  CopiesWanted wanted{.model_key = entry.model_key,
                      .copies = entry.wanted,
                      .needs = entry.needs,
                      .offered = offered};
  std::vector<Candidate> candidates;
  for (const KeptCopy& copy : entry.copies) {
    const auto index = copy.is_assigned ? fleet.index_of(copy.pod_uid) : std::nullopt;
    if (!index) continue;
    const WorkerView& worker = fleet.workers()[*index];
    const bool is_usable = stays_usable(worker) && !lacks_agent(worker, entry.needs);
    candidates.push_back(candidate_of(worker, is_usable, /*is_own=*/true));
    wanted.own.push_back(*index);
    if (copy.is_extra) wanted.extra.insert(copy.pod_uid);
  }
  std::ranges::sort(wanted.own);
  const auto depends_on_others = [&](std::size_t i) {
    const WorkerView& worker = fleet.workers()[i];
    const auto is_old_holder = [&](const Candidate& one) {
      return one.must_stay && one.group == worker.group;
    };
    if (!worker.falls_back_unchecked()) return std::ranges::any_of(candidates, is_old_holder);
    const auto is_newer_holder = [&](const Candidate& one) {
      return !one.must_stay && one.group == worker.group;
    };
    if (std::ranges::any_of(candidates, is_newer_holder)) return true;
    const auto holders = std::ranges::count_if(
        candidates, [&](const Candidate& one) { return is_old_holder(one) && one.is_usable; });
    return !worker.needs_every_copy && (entry.is_short || std::cmp_less(holders, kHoldersMin));
  };
  const bool may_get_slot = entry.is_short && !wanted.extra.empty();
  if (fleet.has_generations() || may_get_slot || std::ranges::any_of(offered, depends_on_others)) {
    const Assignment next = assign_copies(occupancy, wanted);
    return std::ranges::find_first_of(next.workers, offered) != next.workers.end();
  }
  for (const std::size_t index : offered) {
    if (std::ranges::binary_search(wanted.own, index)) continue;
    if (fleet.workers()[index].needs_every_copy) return entry.wanted > 0;
    candidates.push_back(
        candidate_of(fleet.workers()[index], /*is_usable=*/true, /*is_own=*/false));
  }
  const std::vector<std::size_t> chosen = place_copies(entry.model_key, entry.wanted, candidates);
  return !chosen.empty() && chosen.back() >= wanted.own.size();
}

}  // namespace dynamod::controllers::model
