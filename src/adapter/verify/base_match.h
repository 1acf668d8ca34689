// The rules that compare an adapter with the base model that is served, beyond its shapes: the
// model that it was trained on, and the chat template that it was saved with. Pure.
#pragma once

#include "adapter/verify/findings.h"

namespace dynamod::adapter {

// Warns if the names show that the adapter was trained on other weights.
void check_base_name(const AdapterConfig& config, const Expected& expected, Findings& findings);

// Returns the template with which the engine renders all chats, or null if it is not known.
[[nodiscard]] const ChatTemplate* served_template(const Expected& expected);

// Compares `report.chat_template` with that one, if both are known.
void check_chat_template(const Expected& expected, AdapterReport& report);

}  // namespace dynamod::adapter
