// Reads an adapter's chat template from its source. Engines do not read chat_template.jinja, so it
// is not among the adapter's files, and is no part of its digest.
#pragma once

#include <optional>

#include "adapter/download/range_reader.h"
#include "adapter/verify/chat_template.h"

namespace dynamod::adapter {

// Reads `file`, which is Snapshot::chat_template or a tokenizer_config.json. Returns nothing if it
// has no template or is too large. Errors: those of read_range(), and a timeout after a few
// seconds.
[[nodiscard]] Async<std::optional<ChatTemplate>> fetch_template(RemoteFile remote, SourceFile file);

}  // namespace dynamod::adapter
