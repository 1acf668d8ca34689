#include "controllers/model/placement/generation_copies.h"

#include <algorithm>
#include <map>
#include <set>

namespace dynamod::controllers::model {

namespace {

// The generations in which one role can hold the model, as the other role's workers see them.
class Partners {
 public:
  void add(const WorkerView& partner) {
    has_staying_[partner.generation] |= !partner.is_next_to_stop;
  }

  [[nodiscard]] Pairing pairing_of(const WorkerView& worker) const {
    const auto found = has_staying_.find(worker.generation);
    if (found == has_staying_.end()) return Pairing::kNone;
    return found->second && !worker.is_next_to_stop ? Pairing::kLasting : Pairing::kEnding;
  }

 private:
  std::map<std::uint64_t, bool> has_staying_;  // The key is a generation.
};

}  // namespace

std::vector<std::size_t> place_in_generations(std::uint64_t model_key, std::size_t copies,
                                              std::vector<Candidate> candidates,
                                              std::span<const WorkerView* const> workers,
                                              Coverage coverage) {
  // The decode copies go to generations that can prefill.
  Partners prefilling;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    if (workers[i]->is_prefill && candidates[i].is_usable) prefilling.add(*workers[i]);
  }
  for (std::size_t i = 0; i < workers.size(); ++i)
    candidates[i].pairing = prefilling.pairing_of(*workers[i]);

  // The prefill copies follow them.
  Partners decoding;
  for (const std::size_t i : place_copies(model_key, copies, candidates)) {
    if (!workers[i]->is_prefill) decoding.add(*workers[i]);
  }
  for (std::size_t i = 0; i < workers.size(); ++i) {
    if (workers[i]->is_prefill) candidates[i].pairing = decoding.pairing_of(*workers[i]);
  }
  std::vector<std::size_t> chosen = place_copies(model_key, copies, candidates);

  // Each role of each generation is now a group, whose best worker is added if it lacks a copy.
  for (std::size_t i = 0; i < workers.size(); ++i) candidates[i].group ^= workers[i]->generation;
  std::set<std::uint64_t> covered;
  for (const std::size_t i : chosen) covered.insert(candidates[i].group);
  for (const std::size_t i : place_copies(model_key, 1, candidates)) {
    const bool is_needed =
        (coverage == Coverage::kEveryGeneration && !workers[i]->is_next_to_stop) ||
        decoding.pairing_of(*workers[i]) != Pairing::kNone;
    if (is_needed && workers[i]->group != 0 && candidates[i].is_usable &&
        !covered.contains(candidates[i].group))
      chosen.push_back(i);
  }
  std::ranges::sort(chosen);
  return chosen;
}

}  // namespace dynamod::controllers::model
