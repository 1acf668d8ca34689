#include "controllers/model/placement/extra_copies.h"

#include <algorithm>
#include <map>
#include <string_view>

namespace dynamod::controllers::model {

namespace {

// An update stops every old worker in the end, so a model must reach the new generation before
// that. This returns the generations of its best workers in each role in which it has a holder. The
// models thus follow the new workers gradually, and all have arrived when one old worker is left.
std::set<std::uint64_t> generations_to_enter(std::uint64_t model_key,
                                             std::span<const UncheckedWorker> workers) {
  std::set<std::uint64_t> held_roles;
  std::map<std::string_view, std::set<std::uint64_t>> roles;      // The key is a graph.
  std::map<std::uint64_t, std::set<std::uint64_t>> usable_roles;  // The key is a generation.
  for (const UncheckedWorker& one : workers) {
    if (one.is_own && one.view->callable) held_roles.insert(one.view->group);
    roles[one.view->graph].insert(one.view->group);
    if (one.candidate.is_usable && one.can_store)
      usable_roles[one.view->generation].insert(one.view->group);
  }
  std::vector<Candidate> candidates;
  for (const UncheckedWorker& one : workers) {
    Candidate& candidate = candidates.emplace_back(one.candidate);
    candidate.must_stay = false;
    // A frontend uses a generation for an adapter only if each of its roles has a copy.
    candidate.is_usable &= one.can_store && held_roles.contains(one.view->group) &&
                           usable_roles[one.view->generation] == roles[one.view->graph];
  }
  std::set<std::uint64_t> generations;
  for (const std::size_t i : place_copies(model_key, kHoldersMin, candidates)) {
    if (candidates[i].is_usable) generations.insert(workers[i].view->generation);
  }
  return generations;
}

}  // namespace

std::vector<std::size_t> place_extra_copies(std::uint64_t model_key,
                                            std::span<const UncheckedWorker> workers,
                                            std::span<const std::size_t> chosen,
                                            std::set<std::uint64_t> serving) {
  std::vector<Candidate> candidates;
  for (const UncheckedWorker& one : workers) {
    Candidate& candidate = candidates.emplace_back(one.candidate);
    candidate.group ^= one.view->generation;
    // A chosen worker that cannot load the model takes no slot, so it must not let the model in.
    candidate.must_stay = (one.is_own && one.view->callable) ||
                          (candidate.is_usable && std::ranges::binary_search(chosen, one.index));
    candidate.is_usable &= one.can_store;
    if (candidate.must_stay) serving.insert(one.view->generation);
  }
  serving.merge(generations_to_enter(model_key, workers));
  const std::vector<std::size_t> holders = place_copies(model_key, kHoldersMin, candidates);
  std::vector<std::size_t> extra;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    const WorkerView& worker = *workers[i].view;
    const bool gets_any_request = worker.needs_every_copy && worker.callable && !serving.empty();
    const bool is_holder = serving.contains(worker.generation) && candidates[i].is_usable &&
                           std::ranges::binary_search(holders, i);
    if ((candidates[i].must_stay || gets_any_request || is_holder) &&
        !std::ranges::binary_search(chosen, workers[i].index))
      extra.push_back(workers[i].index);
  }
  return extra;
}

}  // namespace dynamod::controllers::model
