// The share of its GPUs' memory with which vLLM starts, and whether its weights fit into it. Pure.
#pragma once

#include "base/result.h"
#include "local/up/start_draft.h"

namespace dynamod::cli {

// Needs `draft.gpus`. Error kUnavailable if the engine is certain to run out of memory.
[[nodiscard]] Result<> fit_gpu_memory(StartDraft& draft);

}  // namespace dynamod::cli
