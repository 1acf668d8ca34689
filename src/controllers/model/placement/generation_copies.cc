#include "controllers/model/placement/generation_copies.h"

#include <algorithm>
#include <set>

namespace dynamod::controllers::model {

std::vector<std::size_t> place_in_generations(std::uint64_t model_key, std::size_t copies,
                                              std::vector<Candidate> candidates,
                                              std::span<const WorkerView* const> workers,
                                              Coverage coverage) {
  // The decode copies go to generations that can prefill.
  std::set<std::uint64_t> prefilling;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    if (workers[i]->is_prefill && candidates[i].is_usable)
      prefilling.insert(workers[i]->generation);
  }
  for (std::size_t i = 0; i < workers.size(); ++i)
    candidates[i].is_paired = prefilling.contains(workers[i]->generation);

  // The prefill copies follow them.
  std::set<std::uint64_t> decoding;
  for (const std::size_t i : place_copies(model_key, copies, candidates)) {
    if (!workers[i]->is_prefill) decoding.insert(workers[i]->generation);
  }
  for (std::size_t i = 0; i < workers.size(); ++i) {
    if (workers[i]->is_prefill) candidates[i].is_paired = decoding.contains(workers[i]->generation);
  }
  std::vector<std::size_t> chosen = place_copies(model_key, copies, candidates);

  // Each role of each generation is now a group, whose best worker is added if it lacks a copy.
  for (std::size_t i = 0; i < workers.size(); ++i) candidates[i].group ^= workers[i]->generation;
  std::set<std::uint64_t> covered;
  for (const std::size_t i : chosen) covered.insert(candidates[i].group);
  for (const std::size_t i : place_copies(model_key, 1, candidates)) {
    const bool is_needed =
        coverage == Coverage::kEveryGeneration || decoding.contains(workers[i]->generation);
    if (is_needed && workers[i]->group != 0 && candidates[i].is_usable &&
        !covered.contains(candidates[i].group))
      chosen.push_back(i);
  }
  std::ranges::sort(chosen);
  return chosen;
}

}  // namespace dynamod::controllers::model
