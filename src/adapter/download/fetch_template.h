// Reads an adapter's chat template from its source. Engines do not read chat_template.jinja, so it
// is not among the adapter's files, and is no part of its digest.
#pragma once

#include <optional>

#include "adapter/download/range_reader.h"
#include "adapter/verify/chat_template.h"

namespace dynamod::adapter {

// Reads `file`, which is Snapshot::chat_template or a tokenizer_config.json. The template serves
// only a warning, so this returns nothing on any error, and after a few seconds.
[[nodiscard]] Task<std::optional<ChatTemplate>> fetch_template(RemoteFile remote,
                                                               std::optional<SourceFile> file);

}  // namespace dynamod::adapter
