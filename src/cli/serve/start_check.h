// Finds out before any download how the engines of `dynamod serve` will start on this machine. The
// node decides again at each start, with the same function.
#pragma once

#include <optional>

#include "adapter/verify/adapter_config.h"
#include "base/async.h"
#include "base/system/env.h"
#include "cli/serve/base_model.h"
#include "local/runtimes/catalog.h"
#include "local/serve/serve_manifests.h"
#include "local/up/runtime_tools.h"
#include "local/up/worker_starts.h"

namespace dynamod::cli {

struct StartCheck {
  RuntimeTools* tools = nullptr;  // It has looked for GPUs.
  ModelHub* hub = nullptr;
  const Env* env = nullptr;
  const serve::ServePlan* plan = nullptr;
  std::optional<adapter::BaseModel> base = {};
  local::Device device = local::Device::kCpu;
};

// Adds the settings of the file that --config names, if that can be read.
void read_engine_config(RuntimeTools& tools, serve::EngineFlags& flags);

[[nodiscard]] Task<WorkerStarts> check_engine_starts(StartCheck check);

}  // namespace dynamod::cli
