// Places a model's copies while a graph has workers of several generations. A frontend serves an
// adapter only from a generation in which every role holds it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "controllers/model/placement/copies.h"
#include "controllers/model/state/worker_view.h"

namespace dynamod::controllers::model {

enum class Coverage : std::uint8_t {
  kSomeGeneration,   // The copies take about as many slots as they do outside an update.
  kEveryGeneration,  // Each role of each generation gets one, so a leaving pod never has the last.
};

// Works like place_copies(), and gives each generation with a decode copy a prefill copy too.
// It prefers a generation in which both roles have a worker that is not next to stop.
// `workers` has the view of each candidate.
[[nodiscard]] std::vector<std::size_t> place_in_generations(
    std::uint64_t model_key, std::size_t copies, std::vector<Candidate> candidates,
    std::span<const WorkerView* const> workers, Coverage coverage);

}  // namespace dynamod::controllers::model
