// Reads the parts of a remote adapter that describe it, without its weights.
#pragma once

#include <optional>

#include "adapter/download/range_reader.h"
#include "adapter/verify/inspector.h"

namespace dynamod::adapter {

// `remote` stands for the source; its `file` is ignored. Returns nothing for an archive, a large
// header, or a server without range requests. Errors: those of read_range().
[[nodiscard]] Async<std::optional<AdapterOutline>> download_outline(RemoteFile remote,
                                                                    Snapshot snapshot);

}  // namespace dynamod::adapter
