// Which workers read and keep a published version. Pure.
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

// Whether, in each role, `copies` available workers keep the version, or all of them and at least
// one.
[[nodiscard]] bool is_kept(std::span<const Keeper> keepers, std::int32_t copies);

// Returns whether a role has workers that have failed to load the version, and no other available
// worker that has it or is loading it.
[[nodiscard]] bool is_hopeless(std::span<const Keeper> keepers,
                               std::span<const kinds::ModelEndpoint> endpoints);

// Marks the workers whose load has failed as unavailable.
[[nodiscard]] std::vector<Keeper> without_failed(std::vector<Keeper> keepers,
                                                 std::span<const kinds::ModelEndpoint> endpoints);

// The available workers that the operator is likeliest to choose for a model of this name.
[[nodiscard]] std::vector<WorkerPtr> likely_keepers(std::span<const Keeper> keepers,
                                                    std::string_view name);

}  // namespace dynamod::gateway
