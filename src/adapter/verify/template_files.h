// Finds a chat template in the files that transformers saves with a tokenizer.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "adapter/verify/chat_template.h"
#include "base/system/files.h"

namespace dynamod::adapter {

// Since 4.52, transformers writes the first of these. Earlier versions put the template into the
// second.
inline constexpr std::string_view kTemplateFile = "chat_template.jinja";
inline constexpr std::string_view kTokenizerConfigFile = "tokenizer_config.json";
// A tokenizer_config.json that lists thousands of added tokens has about 1 MiB.
inline constexpr std::size_t kTemplateFileSizeMax = std::size_t{4} << 20;

// `text` is the content of the file `name`. Returns nothing if it has no template or is damaged.
[[nodiscard]] std::optional<ChatTemplate> template_in_file(std::string_view name,
                                                           std::string_view text);

// Returns the template that transformers would load from `directory`, if any. This call blocks.
[[nodiscard]] std::optional<ChatTemplate> read_chat_template(const Files& files,
                                                             const std::string& directory);

}  // namespace dynamod::adapter
