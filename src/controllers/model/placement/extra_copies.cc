#include "controllers/model/placement/extra_copies.h"

#include <algorithm>

namespace dynamod::controllers::model {

std::vector<std::size_t> place_extra_copies(std::uint64_t model_key,
                                            std::span<const UncheckedWorker> workers,
                                            std::span<const std::size_t> chosen,
                                            std::set<std::uint64_t> serving) {
  // With this many holders in a role, the loss of one worker leaves the frontend another.
  constexpr std::size_t kHoldersMin = 2;
  std::vector<Candidate> candidates;
  for (const UncheckedWorker& one : workers) {
    Candidate& candidate = candidates.emplace_back(one.candidate);
    candidate.group ^= one.view->generation;
    // A chosen worker that cannot load the model takes no slot, so it must not let the model in.
    candidate.must_stay = (candidate.must_stay && one.view->callable) ||
                          (candidate.is_usable && std::ranges::binary_search(chosen, one.index));
    candidate.is_usable &= one.can_store;
    if (candidate.must_stay) serving.insert(one.view->generation);
  }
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
