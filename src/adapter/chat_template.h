// Compares the chat template that an adapter was saved with to its base model's. Engines prompt
// every adapter with the latter.
#pragma once

#include <optional>
#include <string>

namespace dynamod::adapter {

// A note if both directories have a template, in chat_template.jinja or tokenizer_config.json, and
// the two differ. `base` may also be a file in its directory. Blocking.
[[nodiscard]] std::optional<std::string> chat_template_note(const std::string& adapter,
                                                            const std::string& base);

}  // namespace dynamod::adapter
