// Implements `dynamod check` for a base model: the checks that precede a pin, without a download.
#pragma once

#include "cli/adapters/adapter_world.h"
#include "cli/adapters/check_command.h"

namespace dynamod::cli {

// Returns whether the URI has a base model and no adapter. Fails if it cannot be listed.
[[nodiscard]] Async<bool> has_base_model(AdapterDoors* doors, const CheckFlags* flags);
// Prints the report, and returns the command's result.
[[nodiscard]] Async<> check_base_model(AdapterDoors* doors, const CheckFlags* flags,
                                       lora::SourceTerms terms);

}  // namespace dynamod::cli
