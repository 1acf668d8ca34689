// Puts cpu_lora/dynamod_cpu_lora.py where the Python of the CPU runtime imports it at its start.
// Without it, that vLLM gives the base model an adapter's weights
// (protocol/engines/cpu_lora.h).
#pragma once

#include <string>
#include <vector>

#include "base/system/files.h"
#include "base/system/folders.h"
#include "local/node/image_map.h"

namespace dynamod::local {

// Adds it to a virtual environment, and writes nothing if this release's is there. Several
// processes may call it at once.
[[nodiscard]] Result<> add_cpu_correction(Files& files, Folders& folders,
                                          const std::string& environment);

// Handles an environment that cannot be written: puts the correction into `directory`, and adds
// that to the PYTHONPATH of the images that use the environment. A container that sets that
// variable itself runs without the correction.
[[nodiscard]] Result<> add_cpu_correction_to_images(Folders& folders,
                                                    const std::string& environment,
                                                    const std::string& directory,
                                                    std::vector<node::ImageMapping>& images);

}  // namespace dynamod::local
