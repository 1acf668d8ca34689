// The kernels with which vLLM starts on a machine that lacks a recent nvcc. Pure.
#pragma once

#include "local/up/start_draft.h"

namespace dynamod::cli {

// Needs `draft.gpus`. It warns where no setting avoids the compiler.
void fit_compiler(StartDraft& draft);

}  // namespace dynamod::cli
