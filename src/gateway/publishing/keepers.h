// Predicts which workers will keep a published version, and decides whether enough of them do. A
// Keeper describes a worker that could keep it. Prefill and decode workers count separately. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "gateway/workers/base_workers.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::gateway {

using Keeper = BaseWorkers::Keeper;

// A trainer deletes its files, so a version must outlive the loss of one worker.
inline constexpr std::int32_t kPublishedCopies = 2;

// Returns whether `copies` available workers of each role keep the version. In a role with fewer
// available workers, all of them must keep it, and there must be at least one.
[[nodiscard]] bool is_kept(std::span<const Keeper> keepers, std::int32_t copies);

// Returns whether a role has workers that have failed to load the version, and no other available
// worker that has it or is loading it.
[[nodiscard]] bool is_hopeless(std::span<const Keeper> keepers,
                               std::span<const kinds::ModelEndpoint> endpoints);

// Marks the workers whose load has failed as unavailable.
[[nodiscard]] std::vector<Keeper> without_failed(std::vector<Keeper> keepers,
                                                 std::span<const kinds::ModelEndpoint> endpoints);

// Returns up to kPublishedCopies available workers of each role: those that the operator is most
// likely to choose for a model of this name.
[[nodiscard]] std::vector<WorkerPtr> likely_keepers(std::span<const Keeper> keepers,
                                                    std::string_view name);

}  // namespace dynamod::gateway
