// Implements `dynamod check` for a base model: the checks that precede a pin, without a download.
#pragma once

#include <optional>

#include "cli/adapters/adapter_world.h"
#include "cli/adapters/check_command.h"

namespace dynamod::cli {

// Prints the report, and returns the command's result. Returns nothing if the URI has no base
// model.
[[nodiscard]] Task<std::optional<Result<>>> check_base_model(AdapterDoors* doors,
                                                             const CheckFlags* flags,
                                                             lora::SourceTerms terms);

}  // namespace dynamod::cli
