// Which container images a runtime stands in for, and the environment that its pods get.
#pragma once

#include <vector>

#include "local/node/image_map.h"
#include "local/runtimes/runtime_store.h"

namespace dynamod::local {

// GPUs that a node offers in name only, when engines run on its CPUs: two workers and room for a
// rolling update.
inline constexpr int kVirtualGpus = 4;

struct Hardware {
  unsigned cpus = 1;
  int gpus = 0;

  [[nodiscard]] Device device() const { return gpus > 0 ? Device::kCuda : Device::kCpu; }
};

// How this machine reaches the hub and where it keeps models, without tokens.
[[nodiscard]] std::map<std::string, std::string> inherited_hub_variables(const Env& env);

// The entries for `dynamod up`. Each applies from the moment its runtime is installed, and until
// then names the command that installs it.
[[nodiscard]] std::vector<node::ImageMapping> runtime_images(const RuntimeStore& store,
                                                             const Env& env, Hardware hardware);

}  // namespace dynamod::local
