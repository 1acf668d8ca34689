// Reads a remote adapter's config, tensor header and added tokens, so that resolving a source can
// reject an unusable adapter without downloading its weights.
#pragma once

#include <optional>

#include "adapter/download/range_reader.h"
#include "adapter/verify/inspector.h"

namespace dynamod::adapter {

// `remote` describes the source; its `file` is ignored. Returns nothing for an archive, a large
// header, or large weights on a server without range requests. Fails with kInvalid if the config is
// too large, and with the errors of read_range().
[[nodiscard]] Async<std::optional<AdapterOutline>> download_outline(RemoteFile remote,
                                                                    Snapshot snapshot);

}  // namespace dynamod::adapter
