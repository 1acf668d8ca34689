// Finds the module of the base model to which an engine applies a LoRA pair. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "adapter/verify/architectures.h"
#include "adapter/verify/tensor_names.h"

namespace dynamod::adapter {

struct ModuleMatch {
  enum class Fate : std::uint8_t {
    kApplied,      // This is also assumed when too little is known to say otherwise.
    kUnmatched,    // the engine loads it, and no module has this path
    kPoolingOnly,  // it lacks "model.", which vLLM tolerates only for a pooling model
    kTower,        // it belongs to a vision or audio encoder, or to its projector
    kNoSuchModule,
    kNoSuchLayer,
    kNoSuchExpert,
  };

  Fate fate = Fate::kApplied;
  Widths widths = {};
};

// `model` is null if the base model is not known.
[[nodiscard]] ModuleMatch match_module(std::string_view path, const Architecture* model,
                                       Loader loader);

// SGLang stacks k and v under q, and up under gate. Returns the name of that first module if the
// adapter lacks it, else "".
[[nodiscard]] std::string_view missing_stack_head(std::string_view path,
                                                  const SortedTensors& tensors,
                                                  const Architecture* model);

// Whether a multimodal model has the module in an encoder or a projector.
[[nodiscard]] bool is_tower(std::string_view path);

// Whether transformers has a module of this name in a common architecture.
[[nodiscard]] bool is_module_of_some_model(std::string_view name);

// The part of `path` that a wrapper such as torch.compile or FSDP has left, or "".
[[nodiscard]] std::string_view trainer_residue(std::string_view path);

}  // namespace dynamod::adapter
