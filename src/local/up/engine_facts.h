// Measures what plan_engine_start() decides from: the machine as one engine will find it, and the
// size of its model.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapter/verify/adapter_config.h"
#include "base/async.h"
#include "base/result.h"
#include "base/system/files.h"
#include "base/system/folders.h"
#include "base/system/processes.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"
#include "local/up/gpus.h"

namespace dynamod::cli {

struct MachineProbes {
  Processes* processes = nullptr;
  const Files* files = nullptr;
  const Folders* folders = nullptr;
};

struct EnginePlace {
  local::Device device = local::Device::kCpu;
  Gpus gpus = {};                  // as the engine's CUDA_VISIBLE_DEVICES selects them
  EngineVariables variables = {};  // the engine's
  std::string shm_directory = "/dev/shm";
};

// What cannot be measured is left unknown.
[[nodiscard]] Task<EngineMachine> measure_engine_machine(MachineProbes probes, EnginePlace place);

// Reads the config of an engine or a model. Error kNotFound unless it is a small regular file.
[[nodiscard]] Result<std::string> read_config_file(const Folders& folders, const std::string& path);

// Returns the size of the weights in a model's directory, or 0 if it has none.
[[nodiscard]] std::uint64_t checkpoint_bytes(const std::string& directory);

// `file_bytes` is the size of all weight files, and is empty if those cannot be listed.
[[nodiscard]] EngineModel describe_engine_model(const adapter::BaseModel& base,
                                                std::optional<std::uint64_t> file_bytes);

}  // namespace dynamod::cli
