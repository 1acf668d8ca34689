// Shortens a worker's error for people. Workers start their errors as Dynamo documents it, as in
// "Failed to download LoRA: Download failed: CAUSE", and answers and statuses keep that form.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::lora {

// Returns `message` without those prefixes, wherever it quotes them. A prefix that no cause follows
// stays.
[[nodiscard]] std::string plain_message(std::string_view message);

}  // namespace dynamod::lora
